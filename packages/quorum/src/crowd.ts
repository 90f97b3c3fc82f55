/*
 * Many voters make the hints a slow channel. They overwrite each other's blocks and the server's beacons, and on one host they take the
 * processor from the server that they wait for. So a crowd counts as a slow device does (latency.ts): each of its voters writes and reads
 * less often, and waits longer. No rule of safety depends on it.
 */

/** So many voters need no more time than three. */
const FEW_VOTERS = 12;

/** The slack that each further voter adds, in heartbeats. A hint is put off by half the slack, so a crowd writes no more of them than a few voters do. */
const HEARTBEATS_PER_VOTER = 1 / 4;

/** A crowd counts for so long after it was seen, in milliseconds. Who reaches a server, or is it, reads no hints. */
const MEMORY_MS = 10_000;

/** The number of voters that one of them has seen at a time. */
export class Crowd {
  readonly #heartbeatMs: number;
  #count = 0;
  #seenAt = Number.NEGATIVE_INFINITY;

  constructor(heartbeatMs: number) {
    this.#heartbeatMs = heartbeatMs;
  }

  /** A reading of the hints has shown so many living voters, this one included. */
  see(count: number, now: number): void {
    if (count < this.#count && now - this.#seenAt < MEMORY_MS) return;
    this.#count = count;
    this.#seenAt = now;
  }

  /** The time that the crowd adds to one exchange through the device, in milliseconds. */
  slackMs(now: number): number {
    if (now - this.#seenAt >= MEMORY_MS) return 0;
    return Math.max(0, this.#count - FEW_VOTERS) * HEARTBEATS_PER_VOTER * this.#heartbeatMs;
  }
}
