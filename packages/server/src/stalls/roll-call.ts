/*
 * A roll call queries the members while the server's own device does not answer (docs/internals/protocols/patience.md).
 *
 * If the device stalls for all members, no successor would do better, so the server stays. It cannot check its reign then, so the answers
 * of all voters confirm the leases of named locks instead (K12).
 */
import { type Clock, elapsedOn } from "@holdfast/environment/internal";
import type { ServerSessions } from "@holdfast/net-reliable";
import type { Leadership } from "@holdfast/quorum";
import { Command, EMPTY_BODY, RollCallReply } from "@holdfast/volume/internal";
import type { Roster } from "../membership/roster.ts";

/** The longest common stall that a server waits out, in milliseconds. No lease that it confirms ends later than this after its last check. */
export const COMMON_STALL_MS = 30_000;

/** The shortest time between two queries of all members (roll calls) while the device is stalled, in milliseconds. */
const ROLL_CALLS_APART_MS = 400;

/** A stall is over when no request has been late for this many milliseconds. */
const STALL_OVER_MS = 1500;

/**
 * A stall of the device counts as an outage once the server has queried the members this many times during it (roll
 * calls).
 */
const OUTAGE_CALLS = 3;

/**
 * This many consecutive answers of a member show that its device works. One is not enough: after a common stall, a member's device may
 * recover just before the server's.
 */
const WORKING_ANSWERS = 2;

/** Options of {@link RollCall}. */
export interface RollCallOptions {
  readonly clock: Clock;
  readonly roster: Roster;
  readonly sessions: Pick<ServerSessions, "call" | "stats">;
  readonly leadership: Pick<Leadership, "term" | "check">;
}

/** One member's answers to the server's queries (roll calls) while the server's device is stalled. */
interface Answers {
  isAsked: boolean;
  /**
   * The number of the server's latest query (roll call) in answer to which the member confirmed that it has won no
   * later term.
   */
  vouchedCall: number;
  workingCount: number;
}

/** A point in time, by `clock.now()` and by `clock.elapsed()`. */
interface Instant {
  readonly nowMs: number;
  readonly elapsedMs: number;
}

/**
 * A request to renew a lease of named locks. It waits until a check of the reign, or the answers of all voters, confirm
 * that there is no later server.
 */
interface Renewal {
  /** How many queries of all members (roll calls) had begun when the request to renew the lease arrived. */
  readonly callsCount: number;
  /** When the requested lease of named locks would end, on the clock that includes suspensions. */
  readonly endMs: number;
  readonly confirmed: PromiseWithResolvers<void>;
}

/** The roll calls of one server. */
export class RollCall {
  readonly #options: RollCallOptions;
  readonly #renewals: Set<Renewal> = new Set();
  #answers: Map<bigint, Answers> = new Map();
  #callsCount = 0;
  /** The number of queries of all members (roll calls) that were made before the latest stall of the device began. */
  #earlierCallsCount = 0;
  #calledMs = Number.NEGATIVE_INFINITY;
  /** A time just before the start of the latest check of the device that found no later term. */
  #checked: Instant | undefined;

  constructor(options: RollCallOptions) {
    this.#options = options;
  }

  /** True during a stall of more than a second, and just after it. A pause of the process does not count. */
  get isInOutage(): boolean {
    const isRecent = this.#options.clock.now() - this.#calledMs <= STALL_OVER_MS;
    return isRecent && this.#callsCount - this.#earlierCallsCount >= OUTAGE_CALLS;
  }

  /**
   * Call it repeatedly while a request to the device is late. It asks the members whether their devices stall too.
   * Returns how long the server should wait for the device in all, or 0 for the usual time-out.
   */
  stalling(): number {
    const { clock, roster } = this.#options;
    const sinceMs = clock.now() - this.#calledMs;
    if (sinceMs > STALL_OVER_MS) [this.#answers, this.#earlierCallsCount] = [new Map(), this.#callsCount];
    if (sinceMs >= ROLL_CALLS_APART_MS) this.#call();
    // The server waits longer only if the device seems to stall for all members. That is not assumed while a voter is
    // disconnected, because that voter may be about to become the server.
    const isCommon =
      this.#others(roster.voters).every((rid) => roster.isConnected(rid)) &&
      [...this.#answers.values()].every(({ workingCount }) => workingCount < WORKING_ANSWERS);
    return isCommon ? COMMON_STALL_MS : 0;
  }

  /**
   * Confirms that this server may renew a lease of named locks for `leaseMs`. Resolves once it is certain that every
   * later server will wait for a lease of that length that was requested before this call.
   */
  confirm(leaseMs: number): Promise<void> {
    const { clock, leadership } = this.#options;
    const moment = { nowMs: clock.now(), elapsedMs: elapsedOn(clock) };
    const confirmed = Promise.withResolvers<void>();
    const renewal = { callsCount: this.#callsCount, endMs: moment.elapsedMs + leaseMs, confirmed };
    this.#renewals.add(renewal);
    leadership.check().then(
      () => {
        this.#checked = moment;
        this.#renewals.delete(renewal);
        confirmed.resolve();
      },
      (error: unknown) => confirmed.reject(error),
    );
    return confirmed.promise;
  }

  #call(): void {
    const { clock, roster, sessions, leadership } = this.#options;
    this.#calledMs = clock.now();
    this.#callsCount += 1;
    const call = this.#callsCount;
    for (const rid of this.#others(roster.connectedMembers())) {
      const answers = this.#answers.getOrInsertComputed(rid, () => ({
        isAsked: false,
        vouchedCall: 0,
        workingCount: 0,
      }));
      if (answers.isAsked) continue;
      answers.isAsked = true;
      sessions.call(rid, Command.rollCall, EMPTY_BODY, (refusal, body) => {
        answers.isAsked = false;
        if (refusal !== 0) return;
        const { wonTerm, isDeviceWorking } = RollCallReply.decode(body);
        answers.workingCount = isDeviceWorking ? answers.workingCount + 1 : 0;
        if (wonTerm <= leadership.term) answers.vouchedCall = call;
        this.#confirmRenewals();
      });
    }
    this.#confirmRenewals();
  }

  #confirmRenewals(): void {
    const { roster, sessions } = this.#options;
    const checked = this.#checked;
    // During a stall, leases of named locks are confirmed without a check of the device only if this server's own
    // member is recorded as present. A successor announces itself only to recorded voters, so this server might
    // otherwise not learn of it.
    if (this.#renewals.size === 0 || checked === undefined || !roster.isPresent(roster.own)) return;
    const vouchedCall = this.#others(roster.voters).reduce(
      (least, rid) => Math.min(least, this.#answers.get(rid)?.vouchedCall ?? 0),
      this.#callsCount,
    );
    for (const renewal of this.#renewals) {
      if (renewal.callsCount >= vouchedCall || renewal.endMs > checked.elapsedMs + COMMON_STALL_MS) continue;
      if ((sessions.stats().lastKnockMs ?? Number.NEGATIVE_INFINITY) >= checked.nowMs) return;
      this.#renewals.delete(renewal);
      renewal.confirmed.resolve();
    }
  }

  #others(members: Iterable<bigint>): readonly bigint[] {
    return [...members].filter((rid) => rid !== this.#options.roster.own);
  }
}
