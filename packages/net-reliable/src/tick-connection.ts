/*
 * Decides what an open connection needs at a tick, on either side.
 *
 * While both sides offer to sleep, only a side that waits for the other has a timer. It asks for each heartbeat with a ping.
 */
import { type Idleness, type Liveness, type LivenessVerdict, longerIdleness, NOT_IDLE } from "./liveness.ts";
import type { Session } from "./session.ts";
import type { SessionPace } from "./timing.ts";

/** What one side knows at a tick. */
export interface ConnectionTick {
  readonly now: number;
  readonly pace: SessionPace;
  /** The delays between heartbeats that the layer above has agreed. */
  readonly idleness: Idleness | undefined;
  readonly isExcused: ((overdueMs: number) => boolean) | undefined;
  readonly maySleep: boolean;
  /** The time between pings that this side needs: 0 while it waits for an answer, and Infinity if it waits for nothing. */
  readonly pingMs: () => number;
}

/** Returns the action that is due, and puts `liveness` to sleep if this side waits for nothing now. */
export function tickConnection(session: Session, liveness: Liveness, tick: ConnectionTick): LivenessVerdict {
  const { now, pace, maySleep } = tick;
  const isAgreed = maySleep && session.isSleepAgreed;
  const pingMs = isAgreed && session.unsentBytes === 0 ? tick.pingMs() : 0;
  const pingAt = pingMs === 0 ? now : nextPingAt(pingMs, liveness.receivedAt);
  if (now < pingAt) {
    liveness.sleep(pingAt);
    return "quiet";
  }
  liveness.wake(now);
  const idleness = longerIdleness(isAgreed ? NOT_IDLE : session.idleness, tick.idleness);
  const verdict = liveness.tick(now, pace, idleness, tick.isExcused);
  if (verdict === "dead") return verdict;
  // Numbered frames do not carry the offer, so a busy connection needs a heartbeat for its change.
  if (maySleep !== session.offersSleep) return "beat";
  if (!isAgreed) return verdict;
  return now - liveness.receivedAt < idleness.ownMs + pace.heartbeatMs / 2 ? "quiet" : "beat";
}

/** Pings fall on multiples of half their interval, so that the connections of a thread share wakes. A peer that is heard often gets none. */
function nextPingAt(pingMs: number, receivedAt: number): number {
  const stepMs = pingMs / 2;
  return (Math.floor(receivedAt / stepMs) + 2) * stepMs;
}
