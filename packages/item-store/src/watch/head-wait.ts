/*
 * The watchers that wait at the head of a log.
 *
 * A new page wakes only the watchers whose prefix matches one of its keys. The others sleep on and share one position, so they
 * cost a write nothing.
 */
import { CancelledError, onAbort } from "@holdfast/environment/internal";
import { keyName } from "../keys/key-names.ts";
import type { LogPage } from "./log-page.ts";
import type { LogProblem } from "../ports/watch-ports.ts";
import type { LogPosition } from "../types/watch.ts";

/** The prefix and the callback of a waiting watcher. */
export interface Listener {
  /** Only changes of keys that begin with this prefix end the wait. */
  readonly prefix: Uint8Array;
  /** Called when the wait begins, with a function that returns the position up to which changes of other keys were skipped. */
  readonly onWait?: (passed: () => string | undefined) => void;
}

interface Sleeper {
  wake(page: LogPage | LogProblem): void;
  fail(error: unknown): void;
}

/** The shared wait at the head of one log. It lasts as long as any watcher is waiting. */
export class HeadWait {
  /** The position after which the next page is awaited. */
  after: LogPosition;
  /** `after` as text, once a page has been skipped. */
  #passed: string | undefined;
  /** The waiting watchers, by the length of their prefix and then by the prefix. */
  readonly #sleepers: Map<number, Map<string, Set<Sleeper>>> = new Map();

  constructor(after: LogPosition) {
    this.after = after;
  }

  get isEmpty(): boolean {
    return this.#sleepers.size === 0;
  }

  /** Resolves with the first page that has a change for the listener, or that all watchers must see. */
  join({ prefix, onWait }: Listener, signal: AbortSignal | undefined): Promise<LogPage | LogProblem> {
    return new Promise((resolve, reject) => {
      let isAsleep = true;
      let passed: string | undefined;
      const leave = (): void => {
        [isAsleep, passed] = [false, this.#passed];
        remove();
      };
      const sleeper: Sleeper = {
        wake(page) {
          leave();
          unwatch();
          resolve(page);
        },
        fail(error) {
          leave();
          unwatch();
          reject(error);
        },
      };
      const remove = this.#add(keyName(prefix), sleeper);
      onWait?.(() => (isAsleep ? this.#passed : passed));
      const unwatch = onAbort(signal, () => {
        leave();
        reject(new CancelledError("the watch"));
      });
    });
  }

  /**
   * Delivers a page to the watchers whose prefix it matches. A problem, a gap, or the empty page after a timeout goes
   * to all watchers.
   */
  pass(page: LogPage | LogProblem): void {
    if (typeof page === "string" || page.isBeforeGap || page.changes.length === 0) {
      for (const sleeper of this.#all()) sleeper.wake(page);
      return;
    }
    for (const { key } of page.changes) {
      if (this.isEmpty) return;
      const name = keyName(key);
      for (const [length, byPrefix] of this.#sleepers)
        for (const sleeper of byPrefix.get(name.slice(0, length)) ?? []) sleeper.wake(page);
    }
    this.after = { log: this.after.log, place: page.last };
    this.#passed = page.end;
  }

  fail(error: unknown): void {
    for (const sleeper of this.#all()) sleeper.fail(error);
  }

  #add(prefix: string, sleeper: Sleeper): () => void {
    const byPrefix = this.#sleepers.getOrInsertComputed(prefix.length, () => new Map());
    const alike = byPrefix.getOrInsertComputed(prefix, () => new Set()).add(sleeper);
    return () => {
      alike.delete(sleeper);
      if (alike.size === 0) byPrefix.delete(prefix);
      if (byPrefix.size === 0) this.#sleepers.delete(prefix.length);
    };
  }

  #all(): readonly Sleeper[] {
    return [...this.#sleepers.values()].flatMap((byPrefix) =>
      [...byPrefix.values()].flatMap((set) => [...set]),
    );
  }
}
