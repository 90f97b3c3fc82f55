/*
 * The members that wait at this server for writes to keys (D28).
 *
 * A member is woken once: at the next write to one of its keys, or when this store gives up their lock, since another member may write then.
 * It has one request that waits for all its datasets.
 */
import type { Key } from "@holdfast/wire-format";
import {
  datasetOf,
  keyName,
  type LockRanges,
  type Operation,
  WOKEN_DATASETS_MAX,
} from "@holdfast/item-store/internal";

interface Sleeper {
  /** The datasets whose wake-ups have not yet been delivered to the member. */
  readonly woken: Set<bigint>;
  onWoken: (() => void) | undefined;
}

/** Tracks which members wait for which keys in one store. */
export class Sleepers {
  readonly #ranges: LockRanges;
  /** The ids of the waiting members, by lock range and then by key. */
  readonly #byRange: Map<string, Map<string, Set<bigint>>> = new Map();
  readonly #byMember: Map<bigint, Sleeper> = new Map();

  constructor(ranges: LockRanges) {
    this.#ranges = ranges;
  }

  add(rid: bigint, key: Key): void {
    const [{ id }, name] = [this.#ranges.of(key).range, keyName(key)];
    const byKey = this.#byRange.getOrInsertComputed(id, () => new Map());
    byKey.getOrInsertComputed(name, () => new Set()).add(rid);
  }

  /** Wakes the members that wait for the keys of these committed writes. */
  committed(operations: readonly Operation[]): void {
    if (this.#byRange.size === 0) return;
    for (const { key } of operations) {
      const { id } = this.#ranges.of(key).range;
      const byKey = this.#byRange.get(id);
      if (byKey === undefined) continue;
      const name = keyName(key);
      this.#wake(byKey.get(name) ?? [], key);
      if (byKey.delete(name) && byKey.size === 0) this.#byRange.delete(id);
    }
  }

  /** Wakes all members that wait in a lock range, because the store is losing its lock. */
  revoked(start: Key): void {
    if (this.#byRange.size === 0) return;
    const { id } = this.#ranges.of(start).range;
    for (const rids of this.#byRange.get(id)?.values() ?? []) this.#wake(rids, start);
    this.#byRange.delete(id);
  }

  /** Calls `listener` once, as soon as {@link take} has something for the member. It replaces an earlier listener. */
  listen(rid: bigint, listener: () => void): void {
    const sleeper = this.#sleeperOf(rid);
    sleeper.onWoken = sleeper.woken.size > 0 ? undefined : listener;
    if (sleeper.woken.size > 0) listener();
  }

  /** The datasets for which a member was woken. */
  take(rid: bigint): readonly bigint[] {
    const datasets: bigint[] = [];
    const woken = this.#byMember.get(rid)?.woken;
    for (const dataset of woken ?? []) {
      woken?.delete(dataset);
      if (datasets.push(dataset) === WOKEN_DATASETS_MAX) break;
    }
    return datasets;
  }

  /** Removes a member that has left. */
  forget(rid: bigint): void {
    this.#byMember.delete(rid);
    for (const byKey of this.#byRange.values()) for (const rids of byKey.values()) rids.delete(rid);
  }

  /** Called when the server's term ends. The next server wakes all members. */
  end(): void {
    this.#byMember.clear();
    this.#byRange.clear();
  }

  #wake(rids: Iterable<bigint>, key: Key): void {
    for (const rid of rids) {
      const sleeper = this.#sleeperOf(rid);
      const { onWoken } = sleeper;
      sleeper.woken.add(datasetOf(key));
      sleeper.onWoken = undefined;
      onWoken?.();
    }
  }

  #sleeperOf(rid: bigint): Sleeper {
    return this.#byMember.getOrInsertComputed(rid, () => ({ woken: new Set(), onWoken: undefined }));
  }
}
