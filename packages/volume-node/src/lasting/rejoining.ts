/*
 * Decides whether and when a volume is reopened in the background.
 *
 * A disk that is briefly out of space, such as thin storage before it is extended, must not stop a service permanently. But a failed
 * write may keep its blocks in quarantine until this process has ended, so the number of such memberships is limited.
 */
import { type Clock, doubledPause, type Logger, sleep, TransportError } from "@holdfast/environment/internal";
import { EvictedError } from "@holdfast/volume";
import { backgroundClock, nodeClock } from "@holdfast/platform-node/internal";
import type { MemberCalls } from "@holdfast/member/internal";
import { isOfDevice } from "./errors.ts";

/** The most memberships that may leave blocks in quarantine. The process must then end, which frees the blocks. */
export const MEMBERSHIPS_MAX = 8;

/** The first pause before the volume is opened again. It doubles with each failure in a row. */
const PAUSE_MIN_MS = 100;

/** The longest pauses. The calls of a program wait during its pause, so its limit is shorter. */
const PAUSE_MAX_MS = { service: 10_000, program: 2000 } as const;

/** The pause is reset after a membership that lasted this long. */
const CALM_MS = 60_000;

/** How a volume joins again by itself. */
export interface RejoiningOptions {
  /**
   * A service stays alive while it waits, and ends after a permanent failure. A program may exit meanwhile, joins again at once after an
   * eviction, and tries again with its next call after any failure.
   */
  readonly role: "service" | "program";
  /** False: rejoins only after a failure of the device. */
  readonly outlastsEvictions: boolean;
  readonly log: Logger;
}

/** The pauses and limits between the memberships of one volume. */
export class Rejoining {
  readonly #options: RejoiningOptions;
  readonly #clock: Clock;
  #writers: readonly Pick<MemberCalls, "mayStillWrite">[] = [];
  #pauseMs = PAUSE_MIN_MS;
  #joinedMs = 0;
  #formerRid: bigint | undefined;

  constructor(options: RejoiningOptions) {
    this.#options = options;
    this.#clock = options.role === "service" ? nodeClock : backgroundClock;
  }

  /** True if a failed opening is final, so that later calls do not retry. */
  get isFailureFinal(): boolean {
    return this.#options.role === "service";
  }

  /** True while too many former memberships may still write. */
  get isExhausted(): boolean {
    this.#writers = this.#writers.filter((member) => member.mayStillWrite);
    return this.#writers.length >= MEMBERSHIPS_MAX;
  }

  /** Notes a new membership. */
  joined({ rid }: Pick<MemberCalls, "rid">): void {
    const formerRid = this.#formerRid;
    this.#formerRid = undefined;
    this.#joinedMs = this.#clock.now();
    if (formerRid !== undefined)
      this.#options.log.warn({ event: "run.reopened", rid, formerRid }, "this process is a member again");
  }

  /** Notes a membership that was lost, once it is closed. */
  lost(member: Pick<MemberCalls, "rid" | "mayStillWrite">): void {
    this.#formerRid = member.rid;
    if (this.#clock.now() - this.#joinedMs > CALM_MS) this.#pauseMs = PAUSE_MIN_MS;
    if (member.mayStillWrite) this.#writers = [...this.#writers, member];
  }

  /** True if this error may be temporary. */
  outlasts(error: unknown): boolean {
    // The host may be between two addresses. A program's call fails with that cause instead, and its next call tries again.
    if (this.isFailureFinal && lacksAutoAddress(error)) return true;
    return isOfDevice(error) || (this.#options.outlastsEvictions && error instanceof EvictedError);
  }

  /** Waits for the time of the next opening. */
  async pause(error: unknown, signal: AbortSignal): Promise<void> {
    const { role, log } = this.#options;
    const pauseMs = role === "program" && !isOfDevice(error) ? 0 : this.#pauseMs;
    log.warn({ event: "run.reopens", err: error, pauseMs }, "the volume is opened again");
    if (pauseMs === 0) return;
    this.#pauseMs = doubledPause(pauseMs, PAUSE_MAX_MS[role]);
    await sleep(this.#clock, pauseMs, signal);
  }
}

/** An explicit address is not awaited, because a restart may bring a corrected one. */
function lacksAutoAddress(error: unknown): boolean {
  return (
    error instanceof TransportError &&
    error.code === "ERR_HOLDFAST_LISTEN" &&
    error.facts.address.startsWith("auto")
  );
}
