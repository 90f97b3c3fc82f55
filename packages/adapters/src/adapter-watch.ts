/* A watch for an adapter. A framework cannot be told that its watch has failed, so the process warns, and the watch begins again. */
import { defer, hasCode, isError, sleep } from "@holdfast/environment/internal";
import type { WatchEvent } from "@holdfast/item-store";
import { nodeClock } from "@holdfast/platform-node";
import type { OwnItems } from "./own-items.ts";

const PAUSE_MS = 1000;

/** The key prefix to watch, and a callback for each start of the watch. */
export interface Watching {
  readonly prefix: string;
  /** Runs each time that the watch has begun, before its first change. Earlier changes may have been missed. */
  readonly onBegun?: () => Promise<void>;
}

/** Passes each change to a listener, until {@link AdapterWatch.close} or until its database closes. */
export class AdapterWatch<T> {
  readonly #ending: AbortController = new AbortController();
  readonly #begun: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #ended: Promise<void>;

  constructor(items: OwnItems<T>, watching: Watching, listener: (event: WatchEvent<string, T>) => void) {
    this.#ended = this.#run(items, watching, listener);
  }

  /** Resolves when later writes will be seen, or the first attempt has failed. */
  get ready(): Promise<void> {
    return this.#begun.promise;
  }

  close(): Promise<void> {
    this.#ending.abort();
    return this.#ended;
  }

  async #run(
    items: OwnItems<T>,
    { prefix, onBegun }: Watching,
    listener: (event: WatchEvent<string, T>) => void,
  ): Promise<void> {
    const { signal } = this.#ending;
    while (!signal.aborted) {
      try {
        const watcher = await items.use(async (dataset) => dataset.watch({ prefix, signal }));
        using _ = defer(() => watcher.close());
        await watcher.ready;
        await onBegun?.();
        this.#begun.resolve();
        // The listener runs detached, so its exception is an unhandled rejection of the program and does not fail the
        // watch.
        for await (const event of watcher) void Promise.resolve(event).then(listener);
        return;
      } catch (error) {
        this.#begun.resolve();
        if (signal.aborted || hasCode(error, "ERR_HOLDFAST_CLOSED")) return;
        // A database that has ended says so itself, and may go on later.
        if (!hasCode(error, "ERR_HOLDFAST_SUPERSEDED"))
          process.emitWarning(isError(error) ? error : String(error));
        // A watch that has fallen behind restarts at once, because a pause would make it miss even more.
        if (!hasCode(error, "ERR_HOLDFAST_WATCH_EXPIRED"))
          await Promise.allSettled([sleep(nodeClock, PAUSE_MS, signal)]);
      }
    }
  }
}
