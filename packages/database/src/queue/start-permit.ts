/*
 * Under a rate limit, a worker promises with each step to begin its handlers within a short time, or else to ask again (Q27 in
 * docs/internals/protocols/queues.md). So the server knows the latest moment of a start, also if the handler blocks the report of it.
 */
import { elapsedMs } from "./lease.ts";

/** A handler that blocks keeps its place in the rate limit for this much longer than the window. */
const LENGTH_MS_MIN = 100;

/** When a step was sent, and the deadline that it promised for beginning handlers. */
export interface PermitRequest {
  readonly sentAtMs: number;
  readonly beginWithinMs: number;
}

/** The time in which the handlers of one worker may begin. */
export class StartPermit {
  /** The `beginWithinMs` of the next step. It adapts to the measured delay of starts, so that a slow machine can start jobs too. */
  lengthMs: number = LENGTH_MS_MIN;
  /** True if a handler has missed the deadline, and must wait for the next step. */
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
    // Only the first handler of a step is measured, because later ones have also waited for earlier handlers.
    if (this.#isFresh) this.lengthMs = Math.max(LENGTH_MS_MIN, 2 * Math.min(passedMs, beginWithinMs));
    this.#isFresh = false;
    this.isMissed = passedMs >= beginWithinMs;
    return !this.isMissed;
  }
}
