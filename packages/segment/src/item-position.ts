/* The location of an item in memory, which cursors give without copying the item. */

/** The location in memory of a cursor's current item. The next step overwrites it. */
export interface ItemPosition {
  /** Holds, at {@link rowOffset}, the first 32 bytes of the key followed by the seq (8 bytes, little-endian). */
  row: DataView;
  rowOffset: number;
  /** Holds the value at {@link valueOffset}. */
  values: DataView;
  valueOffset: number;
  /** Bytes of the value; −1 for a tombstone. */
  valueLength: number;
  /** Holds the rest of a long key at {@link tailOffset}. */
  tails?: DataView;
  tailOffset?: number;
  /** The length of the rest of the key in bytes; 0 or absent for a key of 32 bytes. */
  tailLength?: number;
  /** True if the bytes of the value never change, so that a view of them outlasts the next step. */
  isLasting?: boolean;
}
