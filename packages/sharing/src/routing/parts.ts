/* The parts of split ranges that this member holds (D21 to D24). */
import { type LockMode, LockRange } from "@holdfast/lock-protocol";
import { type Key, type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import {
  type ItemStoreLockHold,
  type ItemStoreLocks,
  type ItemStoreServer,
  partHas,
  partOfLock,
  type RangePart,
} from "@holdfast/item-store/internal";

/** The parts that one member holds, at most one of each range. */
export class OwnParts {
  readonly #locks: ItemStoreLocks;
  readonly #parts: Map<string, { readonly part: RangePart; readonly lock: LockRange }> = new Map();

  constructor(locks: ItemStoreLocks) {
    this.#locks = locks;
  }

  /**
   * Fetches the lock of an offered part. This cannot deadlock: the caller holds no lock, and nothing else ever waits
   * for the lock of a part.
   */
  async adopt(server: ItemStoreServer, part: RangePart, signal: AbortSignal | undefined): Promise<void> {
    const lock = new LockRange({ start: part.lock, end: part.lock });
    const whole = partOfLock(lock)?.whole;
    if (whole === undefined) return;
    const hold = await server.acquireUnlessServed(lock, "write", signal);
    if (hold === undefined) return;
    this.#parts.set(whole.id, { part, lock });
    hold.release();
  }

  /** The cached lock of this member's part of `whole`, if the part has all those `keys` that lie in `whole`. */
  tryAcquire(whole: LockRange, mode: LockMode, keys: () => readonly Key[]): ItemStoreLockHold | undefined {
    const own = this.#parts.get(whole.id);
    if (own === undefined || keys().some((key) => rangeHas(whole, key) && !partHas(own.part, key)))
      return undefined;
    return this.#locks.tryAcquire(own.lock, mode);
  }

  /** Called when the member loses a lock. Returns the keys to flush and to drop from the cache: for a part, its whole range. */
  revoked(lock: KeyRange): KeyRange {
    const whole = partOfLock(lock)?.whole;
    if (whole === undefined) return lock;
    this.#parts.delete(whole.id);
    return whole;
  }
}
