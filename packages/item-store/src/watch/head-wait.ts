/*
 * The watchers that wait at the head of a log.
 *
 * A page wakes those whose prefix one of its keys has. The others sleep on and share one position, so they cost a write nothing.
 */
import { CancelledError, onAbort } from "@holdfast/environment/internal";
import { keyName } from "../keys/key-names.ts";
import type { LogPage } from "./log-page.ts";
import type { LogProblem } from "../ports/watch-ports.ts";
import type { LogPosition } from "../types/watch.ts";

/** One watcher, as a wait sees it. */
export interface Listener {
  /** Only changes of keys that begin with it end the wait. */
  readonly prefix: Uint8Array;
  /** Is given a function that tells how far the wait has passed the changes of other keys. */
  readonly onWait?: (passed: () => string | undefined) => void;
}

interface Sleeper {
  wake(page: LogPage | LogProblem): void;
  fail(error: unknown): void;
}

/** Lasts as long as one of its watchers sleeps. */
export class HeadWait {
  /** The position behind which the next page is awaited. */
  after: LogPosition;
  /** Its text, once a page was passed. */
  #passed: string | undefined;
  /** By the length of their prefix, and then by its name. */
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

  /** Gives the next page to those whom it concerns. A problem, a gap and the empty page after a long wait concern all. */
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
    const byPrefix = this.#sleepers.get(prefix.length) ?? new Map<string, Set<Sleeper>>();
    const alike = byPrefix.get(prefix) ?? new Set();
    this.#sleepers.set(prefix.length, byPrefix.set(prefix, alike.add(sleeper)));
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
