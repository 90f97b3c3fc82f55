/* The unit of every write. */
import type { Key } from "@holdfast/wire-format";
import type { KeyRange } from "@holdfast/wire-format/internal";

/** One write: a put if it has a value, and a deletion otherwise. */
export interface Operation {
  readonly key: Key;
  readonly value?: Uint8Array | undefined;
  /** True if the write may be acknowledged before it is durable. That happens only if all writes of its commit allow it. */
  readonly isRelaxed?: boolean | undefined;
}

/** When a write resolves. "strict": once it is on stable storage. "relaxed": once the kernel has it. */
export type Durability = "strict" | "relaxed";

/** A range that a transaction has read, with the count and the hash of its unexpired items. */
export interface RangeRead extends KeyRange {
  /** True if the items were hashed in descending key order. */
  readonly isReverse: boolean;
  readonly itemCount: number;
  readonly hash: Uint8Array;
}

/** Bytes in the longest value of an item. */
export const ITEM_VALUE_BYTES_MAX = 1_048_576;

/** Bytes of keys in one batch of deletions: it fits the shortest journal, which cannot grow on a full volume. */
export const BATCH_KEY_BYTES = 16_384;

/** An item with the name of its key. */
export interface NamedItem extends Operation {
  readonly name: string;
}
