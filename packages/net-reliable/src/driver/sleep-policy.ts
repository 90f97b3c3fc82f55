import type { Cancel } from "@holdfast/environment";

/**
 * Lets a connection go without heartbeats, if both sides agree. A side then has a timer only while it waits for an answer: it pings its
 * peer, and the usual time-out applies. The end of the connection is noticed as always, but a paused peer only by a side that waits.
 */
export interface SleepPolicy {
  /** False makes both sides send heartbeats. Called at each tick. */
  maySleep(): boolean;
  /** Called when a sleep begins. It calls `wake` when {@link maySleep} may have become false. The result is called when the sleep ends. */
  asleep(wake: () => void): Cancel;
  /**
   * For a client: the milliseconds between pings while a request with this command is unanswered. Default 0, which is each heartbeat.
   *
   * @param hasArrived - True if the server has acknowledged all requests.
   */
  pingMsFor?(command: number, hasArrived: boolean): number;
  /** For a server: the milliseconds between pings to a member that owes no answer. Asked again after each answer. Default: no pings. */
  pingMsOf?(rid: bigint): number;
  /**
   * For a client: called at each tick at which the server's silence counts.
   *
   * @param isAgreed - True if the sleep is still agreed, and only an answer is late.
   */
  watching?(isAgreed: boolean): void;
}
