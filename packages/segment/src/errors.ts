import { HoldfastError } from "@holdfast/environment";

/** Which segment failed, and at which block of the device. */
export interface StaleSegmentFacts {
  readonly [fact: string]: string | number | bigint;
  /** The id of the expected segment. */
  readonly segment: bigint;
  /** The first block of the failed read. */
  readonly block: bigint;
}

/**
 * A segment's extent does not contain that segment. Either the extent was reused after the manifest was read, or the device lost or
 * damaged the data.
 *
 * Fetch the manifest again and discard all results collected so far. If the new manifest lists the same segment and the read fails again,
 * the volume is damaged.
 */
export class StaleSegmentError extends HoldfastError<"ERR_HOLDFAST_SEGMENT_STALE", StaleSegmentFacts> {
  static override readonly name: string = "StaleSegmentError";

  constructor(message: string, facts: StaleSegmentFacts, options?: ErrorOptions) {
    super("ERR_HOLDFAST_SEGMENT_STALE", "retry", message, facts, options);
  }
}
