/* The time limits of an NBD device. */

/** Time limits of a device, in milliseconds. */
export interface NbdLimits {
  /** A connection that leaves a request unanswered for this long is replaced. Default 10 s. */
  readonly requestTimeoutMs?: number;
  /**
   * A request that was sent fails after this time. A queued request fails when the server has answered nothing for this time.
   * Default 30 s; ten times as long for writes that may be sent again.
   */
  readonly giveUpMs?: number;
  /** The time limit for connecting and the handshake. Default 5 s. */
  readonly connectTimeoutMs?: number;
}
