/*
 * Lets the reads of one served range that begin together, such as those of `getMany`, share one operation.
 *
 * The operation is sent after the last of them has begun, so each value is as new as a read of its own would have
 * found.
 */
import type { Key } from "@holdfast/wire-format";
import type { CachedRange, Operation } from "@holdfast/item-store/internal";

/** Reads keys at the server; undefined if it has not read them. */
export type ReadTogether = (
  keys: readonly Key[],
  range: CachedRange,
) => Promise<readonly Operation[] | undefined>;

/** Batches are small, because the server declines an answer of more than 256 KiB, and each key is then asked for again. */
const KEYS_MAX = 32;

interface SharedRead {
  readonly keys: Key[];
  readonly items: Promise<readonly Operation[] | undefined>;
}

/** Batches the reads that one store is about to send to the server. */
export class SharedReads {
  readonly #readTogether: ReadTogether;
  readonly #batches: Map<CachedRange, SharedRead> = new Map();

  constructor(readTogether: ReadTogether) {
    this.#readTogether = readTogether;
  }

  /** Undefined if the caller must read by itself: it is alone, or the server has not read the keys. */
  async read(key: Key, range: CachedRange): Promise<Operation | undefined> {
    const batch = this.#batches.get(range) ?? this.#begin(range);
    const count = batch.keys.push(key);
    if (count === KEYS_MAX) this.#batches.delete(range);
    return (await batch.items)?.[count - 1];
  }

  #begin(range: CachedRange): SharedRead {
    const keys: Key[] = [];
    const items = Promise.resolve().then(() => {
      if (this.#batches.get(range)?.keys === keys) this.#batches.delete(range);
      return keys.length > 1 ? this.#readTogether(keys, range) : undefined;
    });
    this.#batches.set(range, { keys, items });
    return { keys, items };
  }
}
