/*
 * The interface for streams of changes from another volume.
 */

/** A stream: the changes from one snapshot to a later one, or all items of a snapshot. */
export interface ReceiveOptions {
  /** The GUID of the receiving dataset's newest snapshot. If omitted, the dataset must be absent, a placeholder, or an empty `main`. */
  readonly fromGuid?: string | undefined;
  /** The snapshot that `accept` creates. */
  readonly to: { readonly name: string; readonly guid: string; readonly createdMs: number };
  /** Cancels `begin` and all calls of the receiver. */
  readonly signal?: AbortSignal | undefined;
}

/** An item of a stream, or a deletion. */
export interface ReceivedChange {
  readonly key: Uint8Array;
  readonly value?: Uint8Array | undefined;
  /** When the item expires, in whole milliseconds since 1970. */
  readonly expiresAtMs?: number | undefined;
}

/** The values that `accept` sets in addition to the items and the snapshot. */
export interface AcceptOptions {
  /** The sender's `nextId`, so that no id is allocated twice after a promotion. */
  readonly nextId?: bigint | undefined;
  /** The sender's epoch of tokens, so that tokens exceed the sender's after a promotion. */
  readonly tokenEpoch?: bigint | undefined;
}

/** One session of a stream. End it with {@link accept} or {@link suspend}. After a failure only `suspend` works. */
export interface Receiver {
  /** The last key that earlier sessions have stored. The sender must resume at or before the first key that follows it. */
  readonly after: Uint8Array | undefined;
  /** Adds changes, skipping keys up to {@link after}. Keys must be strictly ascending. Do not modify the arrays until the call has settled. */
  write(changes: readonly ReceivedChange[]): Promise<void>;
  /** Applies all changes and creates the snapshot, in one commit. */
  accept(options?: AcceptOptions): Promise<void>;
  /**
   * Saves as much as possible for a later session, whose `after` tells where to resume. Does nothing after {@link accept}. A failure is logged and
   * the call does not reject, so it cannot mask another error in a `finally` block.
   */
  suspend(): Promise<void>;
}

/** A stream that was begun and not accepted. */
export interface PartialStream {
  readonly dataset: bigint;
  readonly fromGuid: string | undefined;
  readonly toGuid: string;
  /** The last key that is stored. */
  readonly after: Uint8Array | undefined;
  /** The space that the partial stream occupies, in bytes. */
  readonly sizeBytes: number;
}

/** Sizes of runs, for tests. */
export interface ReceiveLimits {
  /** The number of blocks in a full segment; by default the same as in a merged segment. */
  readonly segmentBlocks: number;
  /** Segments that one commit stages, 1 to 16; 4 by default. */
  readonly segmentsPerStage: number;
}
