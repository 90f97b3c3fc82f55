/*
 * The times that every server grants a member, whatever its own are (G5 in ARCHITECTURE.md).
 *
 * `checkTiming` has made sure that the member's lease is over within its `memberTimeoutMs` and its `recoveryMs`.
 */
import type { SessionPace } from "@holdfast/net-reliable";
import { message, type MessageCodec, optional, uint53, uint64 } from "@holdfast/wire-format/internal";
import { leaseIsOverMs, type MemberTiming } from "../timing.ts";

/** The part of a member's timing that servers need, in whole milliseconds. */
export interface MemberTimes
  extends Pick<MemberTiming, "memberTimeoutMs" | "recoveryMs" | "ownLeaseMs">, SessionPace {
  /** Another member of the same process, which is meant to serve. While a deputy is named, the member's lease lasts only `ownLeaseMs` (G6). */
  readonly deputy?: bigint | undefined;
}

/** The times have this form in a join, in a renewal and in the members tree. */
export const MemberTimes: MessageCodec<MemberTimes> = message("MemberTimes", {
  memberTimeoutMs: uint53,
  recoveryMs: uint53,
  ownLeaseMs: uint53,
  heartbeatMs: uint53,
  peerTimeoutMs: uint53,
  deputy: optional(uint64),
});

/**
 * The times of a member with this timing. They are rounded up, so no wait is too short.
 *
 * @param stretchMs - How much longer than its timing says the member's leases are.
 */
export function memberTimesOf(
  { memberTimeoutMs, recoveryMs, ownLeaseMs, session }: MemberTiming,
  stretchMs = 0,
): MemberTimes {
  return {
    memberTimeoutMs: wholeMs(memberTimeoutMs + leaseIsOverMs(stretchMs)),
    recoveryMs: wholeMs(recoveryMs + leaseIsOverMs(stretchMs)),
    ownLeaseMs: wholeMs(ownLeaseMs + stretchMs),
    heartbeatMs: wholeMs(session.heartbeatMs),
    peerTimeoutMs: wholeMs(session.peerTimeoutMs),
  };
}

function wholeMs(ms: number): number {
  return Math.min(Math.ceil(ms), Number.MAX_SAFE_INTEGER);
}
