/*
 * How long a device takes, and how much longer that makes the waits of a voter.
 *
 * A measurement only ever lengthens a wait for a server or for the device. No rule of safety depends on it.
 */
import type { QuorumTiming } from "./quorum-timing.ts";

/** The time of one request, in milliseconds. */
export interface Latency {
  /** The slower of a read and a write that need not be durable: what hints and greetings take. */
  readonly plainMs: number;
  /** A durable write: what elections and commits take. */
  readonly durableMs: number;
}

/** A device that answers at once. */
export const NO_LATENCY: Latency = { plainMs: 0, durableMs: 0 };

/** A request that takes longer, in milliseconds, shows a stalled device and not a slow one. */
export const LATENCY_MS_MAX = 30_000;

/** Requests in a row until a hint is seen: the write under way, the next write, and a reading. */
const SLACK_REQUESTS = 3;

/** The time that a slow device adds to one exchange through it. The times allow for a latency below a heartbeat, so that adds nothing. */
export function slackMsOf(latencyMs: number, { heartbeatMs }: Pick<QuorumTiming, "heartbeatMs">): number {
  return latencyMs < heartbeatMs ? 0 : SLACK_REQUESTS * Math.min(latencyMs, LATENCY_MS_MAX);
}

/** The latency of the slowest kind of request. */
export function slowestMs({ plainMs, durableMs }: Latency): number {
  return Math.max(plainMs, durableMs);
}
