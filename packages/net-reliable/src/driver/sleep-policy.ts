import type { Cancel } from "@holdfast/environment";

/**
 * Lets an unused connection go without heartbeats and timers, if both sides agree. A request of either side wakes it, and the usual
 * time-out then applies. The end of the connection is noticed as always, but a peer that only stands still is not.
 */
export interface SleepPolicy {
  /** True if nothing depends on noticing a silent peer. Called at each heartbeat. */
  maySleep(): boolean;
  /** Called when a sleep begins. It calls `wake` when {@link maySleep} may have become false. The result is called when the sleep ends. */
  asleep(wake: () => void): Cancel;
}
