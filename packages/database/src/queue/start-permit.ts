/*
 * Under a rate limit, a worker promises with each step to begin its handlers within a short time, or else to ask again (Q27 in
 * docs/protocols/queues.md). So the server knows the latest moment of a start, also if the handler blocks the report of it.
 */
import { elapsedMs } from "./lease.ts";

/** A handler that blocks keeps its place in the rate limit for this much longer than the window. */
const LENGTH_MS_MIN = 100;

/** A step as it has left. */
export interface PermitRequest {
  readonly sentAtMs: number;
  readonly beginWithinMs: number;
}

/** The time in which the handlers of one worker may begin. */
export class StartPermit {
  /** What the next step asks for. It follows the time that a start takes, so that a slow machine starts jobs too. */
  lengthMs: number = LENGTH_MS_MIN;
  /** True if a handler waits for the next step. */
  isMissed = false;
  #granted: PermitRequest | undefined;
  #isFresh = false;

  /** @param granted - Undefined if the handlers need no permit. */
  renew(granted: PermitRequest | undefined): void {
    this.#granted = granted;
    this.#isFresh = true;
    this.isMissed = false;
  }

  /** True if a handler may begin now. */
  use(): boolean {
    if (this.#granted === undefined) return true;
    const { sentAtMs, beginWithinMs } = this.#granted;
    const passedMs = Math.ceil(elapsedMs() - sentAtMs);
    // The later handlers of a step have also waited for the earlier ones.
    if (this.#isFresh) this.lengthMs = Math.max(LENGTH_MS_MIN, 2 * Math.min(passedMs, beginWithinMs));
    this.#isFresh = false;
    this.isMissed = passedMs >= beginWithinMs;
    return !this.isMissed;
  }
}
