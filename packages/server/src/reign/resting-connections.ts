/* Decides when a resting server pings its members (Y17 and Y20 in docs/internals/protocols/election.md). */
import type { Cancel, Clock } from "@holdfast/environment";
import type { SleepPolicy } from "@holdfast/net-reliable";
import { skippedHeartbeats } from "@holdfast/quorum/internal";
import type { MemberTiming } from "@holdfast/volume";

/** A member that blocks something is pinged this many times per `memberTimeoutMs`. The interval adds to the time until its eviction. */
const WANTED_PINGS = 4;

/** A server in use pings every member at this interval, so that a paused member shows in the status and gets no compaction. */
const SURVEY_MS = 5000;

/** Options of {@link RestingConnections}. */
export interface RestingConnectionsOptions {
  readonly clock: Clock;
  readonly timing: Pick<MemberTiming, "memberTimeoutMs">;
  readonly isResting: () => boolean;
  /** Calls its argument whenever the voter's rest ends. */
  readonly onWake: (listener: () => void) => Cancel;
  /** True while something waits for this member, or it owns ephemeral items. */
  readonly isWanted: (rid: bigint) => boolean;
  readonly membersCount: () => number;
}

/** The policy of one server's connections. */
export class RestingConnections implements SleepPolicy {
  /** The caller sets this flag at each request. */
  hasNewRequest = false;
  readonly #options: RestingConnectionsOptions;
  #usedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: RestingConnectionsOptions) {
    this.#options = options;
  }

  maySleep(): boolean {
    const { isResting, membersCount } = this.#options;
    // With many members in use, all standbys would notice a paused server at once, and their hints would delay the election.
    const isBusyCrowd = this.#isInUse() && skippedHeartbeats(membersCount()) > 0;
    return isResting() && !isBusyCrowd;
  }

  asleep(wake: () => void): Cancel {
    return this.#options.onWake(wake);
  }

  pingMsOf(rid: bigint): number {
    const { isWanted, timing } = this.#options;
    if (isWanted(rid)) return timing.memberTimeoutMs / WANTED_PINGS;
    return this.#isInUse() ? SURVEY_MS : Number.POSITIVE_INFINITY;
  }

  #isInUse(): boolean {
    const { clock, timing } = this.#options;
    // Long enough for one ping and its time-out.
    if (this.hasNewRequest) this.#usedUntilMs = clock.now() + SURVEY_MS + timing.memberTimeoutMs;
    this.hasNewRequest = false;
    return clock.now() < this.#usedUntilMs;
  }
}
