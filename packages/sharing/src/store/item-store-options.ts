/* The settings of an item store. */
import type { JournalRegion, ReadCacheLimits, WriteBudget } from "@holdfast/item-store/internal";

/** Settings of a store, each with its default. */
export interface ItemStoreOptions extends ReadCacheLimits {
  /** This member's journal. Nothing may have been written to it under this rid. */
  readonly journal: JournalRegion;
  /**
   * The size in blocks to which a journal half may grow under heavy writes or for a large transaction. The half shrinks again afterwards. Requires
   * the ports `resizeJournal` and `moveJournal`. By default the journal keeps its size.
   */
  readonly journalHalfBlocksMax?: number | undefined;
  /** The size in blocks to which a journal half may grow for one transaction, until that is flushed. Default: `journalHalfBlocksMax`. */
  readonly transactionBlocksMax?: number | undefined;
  /** Bytes of the longest value: 1 MiB by default, at most 16 MiB. */
  readonly valueBytesMax?: number | undefined;
  /** Bytes of items gathered before they are written out; default {@link MEMTABLE_BYTES_MAX}. */
  readonly memtableBytesMax?: number | undefined;
  /** A limit that the memtables of this store share with those of others. By default there is none. */
  readonly writeBudget?: WriteBudget | undefined;
  /** Bytes of transactions that may wait for the journal; default {@link COMMIT_QUEUE_BYTES_MAX}. */
  readonly queueBytesMax?: number | undefined;
  /** Bytes of the feed while this member serves followers; default {@link FEED_BYTES}. */
  readonly feedBytes?: number | undefined;
  /**
   * Called once when the store has ended because a write or its check failed. This member cannot write any more, so the store's owner must
   * leave the volume and pass the reason to {@link ItemStore.fail}.
   */
  readonly onFailed?: ((error: unknown) => void) | undefined;
}
