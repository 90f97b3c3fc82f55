/* The loop of a watch, over any source of pages: a log, or a member behind a socket. */
import {
  asCursor,
  cancellable,
  checkLive,
  checkSignal,
  defer,
  type OptionChecks,
  optionsOf,
  ownBytes,
} from "@holdfast/environment/internal";
import { KeyTooLongError } from "../errors/store-errors.ts";
import { USER_KEY_BYTES_MAX } from "../keys/user-key.ts";
import { parsePosition } from "./position.ts";
import { ABORT_OPTIONS, hasEndedAtSignal } from "./when-aborted.ts";
import type { Watcher, WatchEvent, WatchOptions } from "../types/watch.ts";

/** The next changes, perhaps none, and the position after them. */
export interface WatchPage {
  readonly events: readonly WatchEvent[];
  readonly position: string;
  /** The approximate size of all changes that the page covers, including those of unwatched keys. It is set only on a member. */
  readonly passedBytes?: number;
}

/** Which pages of changes a watch needs: "all", or with "own" only those that have a change of its watched keys. */
export type WantedPages = "all" | "own";

/** A watch that has begun. */
export interface WatchSource {
  readonly start: string;
  /** Waits for the next page. By default no page is skipped. */
  next(wanted?: WantedPages): Promise<WatchPage>;
  /**
   * The position in the dataset's changes up to which a pending `next` has skipped pages without watched keys, if it
   * has skipped any.
   */
  passed?(): string | undefined;
  /** Called when the watch ends, possibly while `next` is pending. */
  stop?(): void;
}

/** The checked options of a watch. */
export interface WatchWish {
  readonly prefix: Uint8Array;
  readonly from: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Options with which scans and other databases select keys. They are rejected, because ignoring one would watch everything. */
const FOREIGN_OPTIONS = ["key", "keys", "to", "gt", "gte", "lt", "lte", "start", "end"];

const WATCH_OPTIONS: OptionChecks<WatchOptions> = {
  prefix: (name, value) => void ownBytes(name, value),
  from: asCursor((name, value) => void parsePosition(name, value)),
  signal: checkSignal,
  ...ABORT_OPTIONS,
};

const WHAT = "the watch";

/** A watcher that holds one page at a time. */
export class PagedWatcher implements Watcher {
  readonly ready: Promise<string>;
  readonly #source: Promise<WatchSource>;
  readonly #loop: AsyncGenerator<WatchEvent, void, void> = this.#events();
  readonly #onClose: () => void;
  #begun: WatchSource | undefined;
  /** Empty until the options have passed their checks, so that an aborted signal does not hide the error for an invalid option. */
  #options: WatchOptions = {};
  #position: string | undefined;
  #hasLoop = false;
  #isClosed = false;
  #endWait: () => void = () => {};

  /** @param onClose - Called by {@link close}, also if no loop has begun. */
  constructor(
    options: WatchOptions | undefined,
    begin: (wish: WatchWish) => Promise<WatchSource>,
    onClose: () => void = () => {},
  ) {
    this.#onClose = onClose;
    this.#source = this.#begin(options, begin);
    this.ready = this.#source.then(
      (source) => {
        this.#begun = source;
        return (this.#position = source.start);
      },
      (error: unknown) => {
        if (!hasEndedAtSignal(this.#options)) throw error;
        this.close();
        return this.#options.from ?? "";
      },
    );
    // Prevents an unhandled rejection. The loop gets the same error, so the caller need not await `ready`.
    this.ready.catch(() => {});
  }

  get position(): string | undefined {
    const { passed } = this;
    // The watch's position is the later of the last delivered change and the point up to which the source has skipped.
    // Positions in one change log can be compared as strings.
    return passed !== undefined && passed > (this.#position ?? "") ? passed : this.#position;
  }

  /** The position up to which the source has skipped pages. All watched changes before it have been delivered. */
  get passed(): string | undefined {
    return this.#begun?.passed?.();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<WatchEvent, void>> {
    return this.#loop.next();
  }

  return(): Promise<IteratorResult<WatchEvent, void>> {
    this.close();
    return this.#loop.return();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async *pages(): AsyncGenerator<readonly WatchEvent[], void, void> {
    for await (const { events } of this.steps("own")) if (events.length > 0) yield events;
  }

  /** Like {@link pages}, but includes empty pages that only advance the position. */
  async *steps(wanted: WantedPages = "all"): AsyncGenerator<WatchPage, void, void> {
    for await (const page of this.#pages(wanted)) {
      this.#position = page.position;
      yield page;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#endWait();
    this.#onClose();
  }

  async #begin(
    given: WatchOptions | undefined,
    begin: (wish: WatchWish) => Promise<WatchSource>,
  ): Promise<WatchSource> {
    const foreign = FOREIGN_OPTIONS.find((name) => Reflect.get(Object(given), name) !== undefined);
    if (foreign !== undefined)
      throw new TypeError(`options has no "${foreign}": a watch selects keys by "prefix"`);
    const options = optionsOf(given, WATCH_OPTIONS);
    const prefix = ownBytes("prefix", options.prefix ?? "");
    if (prefix.length > USER_KEY_BYTES_MAX) throw new KeyTooLongError(prefix.length, USER_KEY_BYTES_MAX);
    this.#options = options;
    checkLive(options.signal, WHAT);
    return await this.#unlessCancelled(begin({ prefix, from: options.from, signal: options.signal }));
  }

  async *#events(): AsyncGenerator<WatchEvent, void, void> {
    for await (const { events } of this.#pages("own")) {
      for (const event of events) {
        if (this.#isClosed || hasEndedAtSignal(this.#options)) return;
        checkLive(this.#options.signal, WHAT);
        this.#position = event.position;
        yield event;
      }
    }
  }

  async *#pages(wanted: WantedPages): AsyncGenerator<WatchPage, void, void> {
    if (this.#hasLoop)
      throw new TypeError("a watcher can be iterated only once: watch again from its position");
    this.#hasLoop = true;
    const source = await this.#unlessClosed(() => this.#source);
    if (source === undefined) return;
    using _ = defer(() => source.stop?.());
    for (;;) {
      const page = await this.#unlessClosed(() => source.next(wanted));
      if (page === undefined) return;
      yield page;
      this.#position = page.position;
    }
  }

  #unlessClosed<T>(work: () => Promise<T>): Promise<T | undefined> {
    if (this.#isClosed) return Promise.resolve(undefined);
    const done = Promise.withResolvers<T | undefined>();
    this.#endWait = () => done.resolve(undefined);
    work().then(
      (result) => done.resolve(result),
      (error: unknown) => done.reject(error),
    );
    const outcome = this.#unlessCancelled(done.promise);
    if (this.#options.whenAborted !== "end") return outcome;
    return outcome.catch((error: unknown) =>
      hasEndedAtSignal(this.#options) ? undefined : Promise.reject(error),
    );
  }

  #unlessCancelled<T>(work: Promise<T>): Promise<T> {
    return cancellable(work, this.#options.signal, WHAT);
  }
}
