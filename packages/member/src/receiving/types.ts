/*
 * The interface for streams of changes from another volume.
 */

/** A stream: the changes from one snapshot to a later one, or all items of a snapshot. */
export interface ReceiveOptions {
  /** The newest snapshot of the receiving dataset. Without it the dataset must be absent, a placeholder, or an empty `main`. */
  readonly fromGuid?: string | undefined;
  /** The snapshot that the acceptance adds. */
  readonly to: { readonly name: string; readonly guid: string; readonly createdMs: number };
  /** Cancels the beginning, and all calls of the receiver. */
  readonly signal?: AbortSignal | undefined;
}

/** An item of a stream, or a deletion. */
export interface ReceivedChange {
  readonly key: Uint8Array;
  readonly value?: Uint8Array | undefined;
  /** When the item ends, in whole milliseconds since 1970. */
  readonly expiresAtMs?: number | undefined;
}

/** What an acceptance sets beside items and snapshot. */
export interface AcceptOptions {
  /** The sender's `nextId`, so that no id is given again after a promotion. */
  readonly nextId?: bigint | undefined;
  /** The sender's epoch of tokens, so that tokens exceed the sender's after a promotion. */
  readonly tokenEpoch?: bigint | undefined;
}

/** One session of a stream. End it with {@link accept} or {@link suspend}. After a failure only `suspend` works. */
export interface Receiver {
  /** The last key that earlier sessions have stored. The stream must go on no later than directly behind it. */
  readonly after: Uint8Array | undefined;
  /** Adds changes, and skips those up to {@link after}. Keys rise strictly. The arrays must not change before the call has ended. */
  write(changes: readonly ReceivedChange[]): Promise<void>;
  /** Lets all changes and the snapshot take effect, by one commit. */
  accept(options?: AcceptOptions): Promise<void>;
  /**
   * Keeps as much as it can for a later session, whose `after` tells how much. Does nothing after {@link accept}. It logs its own failure
   * and does not reject, so it hides no error in a `finally`.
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
  /** The space that it takes. */
  readonly sizeBytes: number;
}

/** Sizes of runs, for tests. */
export interface ReceiveLimits {
  /** Blocks of a full segment; by default those of a merged one. */
  readonly segmentBlocks: number;
  /** Segments that one commit stages, 1 to 16; 4 by default. */
  readonly segmentsPerStage: number;
}
