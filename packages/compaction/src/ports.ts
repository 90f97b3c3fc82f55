/* The interfaces through which a job reaches the device and the clock. */
import type { BlockDevice, Clock } from "@holdfast/environment";
import type { ItemCursor } from "@holdfast/segment";

/** The ports and ids that a worker needs from its process. */
export interface CompactionPorts {
  readonly device: BlockDevice;
  /** Identity of the volume. */
  readonly fsid: bigint;
  /** The member that does the work. */
  readonly rid: bigint;
  /** The term of the server that assigned the job. */
  readonly term: bigint;
  readonly clock: Clock;
  /** Aborts the work; nothing is in flight when the call has failed. */
  readonly signal?: AbortSignal;
  /** For a repair: the rows to read instead of the damaged segment. */
  readonly input?: ItemCursor;
}
