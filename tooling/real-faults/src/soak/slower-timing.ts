import { DEFAULT_MEMBER_TIMING, type MemberTiming } from "@holdfast/volume/internal";

/** Longer heartbeats and leases, with the time-outs that depend on them, for an overloaded machine. */
export function slowerTiming(factor: number): MemberTiming {
  const { session, quorum, leaseMs, recoveryMs, memberTimeoutMs } = DEFAULT_MEMBER_TIMING;
  return {
    ...DEFAULT_MEMBER_TIMING,
    session: {
      ...session,
      heartbeatMs: factor * session.heartbeatMs,
      peerTimeoutMs: factor * session.peerTimeoutMs,
      greetingTimeoutMs: factor * session.greetingTimeoutMs,
      reconnectMaxMs: factor * session.reconnectMaxMs,
    },
    quorum: { ...quorum, electionTimeoutMs: factor * quorum.electionTimeoutMs },
    leaseMs: factor * leaseMs,
    recoveryMs: factor * recoveryMs,
    memberTimeoutMs: factor * memberTimeoutMs,
  };
}
