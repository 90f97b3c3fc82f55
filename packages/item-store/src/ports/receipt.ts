/* Receipts tell an evicted member which of its last writes took effect (docs/internals/protocols/recovery.md). */

/** A position in a journal: after the first `entryCount` entries of an epoch. */
export interface JournalEnd {
  readonly epoch: bigint;
  readonly entryCount: number;
}

/** The record of an evicted member's last writes. It is final: a write that the receipt does not cover can never take effect. */
export interface Receipt {
  /** Where the replay of the journal has ended. */
  readonly replayed: JournalEnd;
  /** The values of the slots that were asked for, by number. */
  readonly slots: ReadonlyMap<number, Uint8Array | undefined>;
}

/** True if the replay included the entry that ends at `end`. */
export function wasReplayed({ replayed }: Receipt, end: JournalEnd): boolean {
  return replayed.epoch === end.epoch && replayed.entryCount >= end.entryCount;
}
