/*
 * Detects local conflicts. An optimistic transaction watches the keys that it has read, and its ranges while it validates them. A local commit that touches one of them marks the
 * transaction as overtaken as soon as the commit is submitted.
 *
 * Without watchers this costs nothing. Commits of other members need no watch: they need the lock, and are detected when the values are
 * compared under it.
 */
import { type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import { keyName, type Operation, rangeName } from "@holdfast/item-store/internal";

/** A transaction that watches keys. */
export interface Watcher {
  /** The name of a watched key or range that another commit has written; undefined if there was no conflict. */
  overtakenAt: string | undefined;
}

/**
 * Tracks the keys and ranges that one store's running transactions have read, and tells a transaction when a commit
 * writes one of them.
 */
export class Watches {
  /** Most keys have one watcher, which needs no set. */
  readonly #byKey: Map<string, Watcher | Set<Watcher>> = new Map();
  readonly #ranges: Map<Watcher, readonly KeyRange[]> = new Map();

  /** Tells `watcher` of commits to the key that `name` names, from now on. */
  watch(name: string, watcher: Watcher): void {
    const watchers = this.#byKey.get(name);
    if (watchers === undefined) this.#byKey.set(name, watcher);
    else if (isSet(watchers)) watchers.add(watcher);
    else this.#byKey.set(name, new Set([watchers, watcher]));
  }

  /** Stops watching these keys. */
  unwatch(names: Iterable<string>, watcher: Watcher): void {
    for (const name of names) {
      const watchers = this.#byKey.get(name);
      const isLast =
        watchers !== undefined && isSet(watchers)
          ? watchers.delete(watcher) && watchers.size === 0
          : watchers === watcher;
      if (isLast) this.#byKey.delete(name);
    }
  }

  /** Tells `watcher` of commits to these ranges, from now on. */
  watchRanges(ranges: readonly KeyRange[], watcher: Watcher): void {
    this.#ranges.set(watcher, ranges);
  }

  /** Stops watching the ranges of `watcher`. */
  unwatchRanges(watcher: Watcher): void {
    this.#ranges.delete(watcher);
  }

  /**
   * Marks as conflicting ("overtaken") each transaction that has read a key or range which these operations write.
   * @param showsInScans - Returns false for an operation that changes no unexpired item, and so does not conflict with
   * a scan.
   */
  touched(operations: readonly Operation[], showsInScans?: (operation: Operation) => boolean): void {
    const shown =
      this.#ranges.size > 0 && showsInScans !== undefined ? operations.filter(showsInScans) : operations;
    for (const [watcher, ranges] of this.#ranges) {
      const range = watcher.overtakenAt === undefined ? findWritten(ranges, shown) : undefined;
      if (range !== undefined) watcher.overtakenAt = rangeName(range);
    }
    if (this.#byKey.size === 0) return;
    for (const { key } of operations) {
      const name = keyName(key);
      const watchers = this.#byKey.get(name);
      if (watchers === undefined) continue;
      for (const watcher of isSet(watchers) ? watchers : [watchers]) watcher.overtakenAt = name;
    }
  }
}

/** The first of `ranges` in which one of the operations writes. */
export function findWritten(ranges: readonly KeyRange[], writes: readonly Operation[]): KeyRange | undefined {
  return ranges.find((range) => writes.some(({ key }) => rangeHas(range, key)));
}

function isSet(watchers: Watcher | Set<Watcher>): watchers is Set<Watcher> {
  return Object.getPrototypeOf(watchers) === Set.prototype;
}
