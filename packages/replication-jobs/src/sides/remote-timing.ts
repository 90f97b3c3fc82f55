import type { SessionTiming } from "@holdfast/net-reliable";

/**
 * Times of sessions between hosts, in milliseconds: an ssh login and the start of the other end take seconds, and a line may be silent
 * for a while without being dead.
 */
export const REMOTE_TIMING: SessionTiming = {
  heartbeatMs: 5000,
  peerTimeoutMs: 30_000,
  greetingTimeoutMs: 60_000,
  reconnectMinMs: 500,
  reconnectMaxMs: 15_000,
  forgetMs: 600_000,
};
