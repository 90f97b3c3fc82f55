/* The times of simulated members. In some runs each process draws its own, so servers meet both slower and quicker members (G5). */
import { DEFAULT_MEMBER_TIMING, type MemberTiming } from "@holdfast/volume/internal";
import type { RunConfig } from "../plan/run-config.ts";
import type { SimulatedProcess } from "../world/process.ts";

const { session } = DEFAULT_MEMBER_TIMING;

/** Its leases outlast every wait of the other two. */
const PATIENT: MemberTiming = {
  ...DEFAULT_MEMBER_TIMING,
  session: { ...session, heartbeatMs: 250, peerTimeoutMs: 600 },
  leaseMs: 4000,
  ownLeaseMs: 1200,
  recoveryMs: 4100,
  memberTimeoutMs: 4100,
};

/** Its time-out is shorter than a default lease. */
const HASTY: MemberTiming = {
  ...DEFAULT_MEMBER_TIMING,
  session: { ...session, heartbeatMs: 50, peerTimeoutMs: 200 },
  leaseMs: 300,
  ownLeaseMs: 80,
  recoveryMs: 550,
  memberTimeoutMs: 350,
};

/** The times of a process. */
export function timingOf(
  { hasMixedTimes }: Pick<RunConfig, "hasMixedTimes">,
  { random }: SimulatedProcess,
): MemberTiming {
  const drawn = hasMixedTimes
    ? random.fork("timing").pick([DEFAULT_MEMBER_TIMING, PATIENT, HASTY])
    : undefined;
  return drawn ?? DEFAULT_MEMBER_TIMING;
}
