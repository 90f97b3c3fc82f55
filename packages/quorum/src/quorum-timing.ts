import type { OptionChecks } from "@holdfast/environment";
import { checkFields, wrongType } from "@holdfast/environment/stable";

/** Times of elections, in milliseconds. */
export interface QuorumTiming {
  /** A voter writes a hint this often. */
  readonly heartbeatMs: number;
  /** A server counts as failed after this much silence. It must be at least three heartbeats. */
  readonly electionTimeoutMs: number;
  /** The shortest random delay after a lost attempt. */
  readonly backoffMinMs: number;
  /** The delay doubles after each lost attempt, up to this value. */
  readonly backoffMaxMs: number;
  /** The longest enforced pause between elections when servers keep changing. It saves terms. */
  readonly flapHoldMaxMs: number;
  /** A server steps down when the device has not completed a record or a check within this time. */
  readonly deviceStallMs: number;
}

/** Times that suit a disk that answers within a few milliseconds. */
export const DEFAULT_QUORUM_TIMING: QuorumTiming = {
  heartbeatMs: 100,
  electionTimeoutMs: 400,
  backoffMinMs: 50,
  backoffMaxMs: 1000,
  flapHoldMaxMs: 300_000,
  deviceStallMs: 2000,
};

/** Checks only the type. `checkQuorumTiming` checks the range. */
const ms = (name: string, value: unknown): void => {
  if (typeof value !== "number") throw wrongType(name, "a number", value);
};

const QUORUM_TIMING: OptionChecks<QuorumTiming> = {
  heartbeatMs: ms,
  electionTimeoutMs: ms,
  backoffMinMs: ms,
  backoffMaxMs: ms,
  flapHoldMaxMs: ms,
  deviceStallMs: ms,
};

/**
 * Checks that the times fit each other.
 *
 * @throws RangeError naming what does not hold.
 */
export function checkQuorumTiming(timing: QuorumTiming): void {
  checkFields<QuorumTiming>("timing", timing, QUORUM_TIMING);
  for (const [name, ms] of Object.entries(timing) as [keyof QuorumTiming, number][])
    if (!Number.isFinite(ms) || ms < 0 || (ms === 0 && name !== "flapHoldMaxMs"))
      throw new RangeError(`${name} must be a number of milliseconds greater than 0, not ${ms}`);
  const { heartbeatMs, electionTimeoutMs, backoffMinMs, backoffMaxMs, deviceStallMs } = timing;
  if (electionTimeoutMs < 3 * heartbeatMs)
    throw new RangeError(
      `electionTimeoutMs must be at least three heartbeats (${3 * heartbeatMs}), not ${electionTimeoutMs}`,
    );
  if (backoffMaxMs < backoffMinMs)
    throw new RangeError(`backoffMaxMs must be at least backoffMinMs (${backoffMinMs}), not ${backoffMaxMs}`);
  if (deviceStallMs < heartbeatMs)
    throw new RangeError(
      `deviceStallMs must be at least one heartbeat (${heartbeatMs}), not ${deviceStallMs}`,
    );
}
