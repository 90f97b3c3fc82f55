/* When a resting server watches its members: rules Y17 and Y20 of docs/protocols/election.md. */
import type { Cancel, Clock } from "@holdfast/environment";
import type { SleepPolicy } from "@holdfast/net-reliable";
import { skippedHeartbeats } from "@holdfast/quorum/internal";
import type { MemberTiming } from "@holdfast/volume";

/** The pings in each `memberTimeoutMs` to a member that something waits for. Their interval adds to the time until its eviction. */
const WANTED_PINGS = 4;

/** A server in use pings every member so often, in milliseconds. So the status shows a paused member, and it gets no compaction. */
const SURVEY_MS = 5000;

/** What {@link RestingConnections} needs. */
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
  /** Set it at each request. */
  hasNewRequest = false;
  readonly #options: RestingConnectionsOptions;
  #usedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: RestingConnectionsOptions) {
    this.#options = options;
  }

  maySleep(): boolean {
    const { isResting, membersCount } = this.#options;
    // In a busy crowd, all standbys would miss a paused server at once, and their hints would delay the election.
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
