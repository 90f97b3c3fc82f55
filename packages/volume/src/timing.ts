/*
 * How long members wait for each other.
 *
 * Only the leases carry a promise, and it is one of freshness, never of the safety of writes: a member reads under
 * cached locks only while its lease runs, and no server breaks a silent member's locks before that lease is over.
 * Members may differ in their times: a server waits for each member at least as long as that member's own times say.
 */
import {
  checkFields,
  checkUnknownFields,
  numberIn,
  objectWith,
  type OptionChecks,
  wrongType,
} from "@holdfast/environment/internal";
import {
  checkSessionTiming,
  DEFAULT_SESSION_TIMING,
  type SessionTiming,
} from "@holdfast/net-reliable/internal";
import { checkQuorumTiming, DEFAULT_QUORUM_TIMING, type QuorumTiming } from "@holdfast/quorum/internal";

/** The timeouts and intervals of a member, in milliseconds. */
export interface MemberTiming {
  readonly session: SessionTiming;
  readonly quorum: QuorumTiming;
  /** How long a new server waits for this member's lock report; as server, its least wait for other members. Arriving reports extend the wait. */
  readonly recoveryMs: number;
  /** The upper limit of the wait for reports; 30 times `recoveryMs` by default. */
  readonly recoveryMaxMs?: number;
  /** How long a server waits for this member after its connection broke. As server, this member waits at least as long for other members. */
  readonly memberTimeoutMs: number;
  /** How much longer a silent member keeps its membership while nothing that it holds is needed. The default is one hour; 0 disables this. */
  readonly courtesyMs?: number;
  /** How long a member trusts its cached locks, counted from when it requested the last granted renewal. */
  readonly leaseMs: number;
  /** Like `leaseMs`, for the server's own member. The next server waits no longer than this before it breaks that member's locks. */
  readonly ownLeaseMs: number;
  /** Interval at which an idle server checks whether it was superseded. */
  readonly watchMs: number;
  /** How long a leaving voter waits to become dispensable. After this time it leaves anyway. */
  readonly farewellMs: number;
  /** The longest time without progress while closing. */
  readonly closeMs: number;
}

/**
 * The defaults. Members and voters give up on a silent server at the same time, so members find the next one as soon as it exists. The old
 * server's own locks are released one short lease later.
 */
export const DEFAULT_MEMBER_TIMING: MemberTiming = {
  session: { ...DEFAULT_SESSION_TIMING, peerTimeoutMs: 400, greetingTimeoutMs: 500, reconnectMaxMs: 200 },
  // A volume's terms do not run out: this only has to give a server time to prepare others.
  quorum: { ...DEFAULT_QUORUM_TIMING, flapHoldMaxMs: 2000 },
  recoveryMs: 1000,
  memberTimeoutMs: 2000,
  leaseMs: 600,
  ownLeaseMs: 100,
  watchMs: 200,
  farewellMs: 5000,
  closeMs: 30_000,
};

/** Assumed bound on the ratio of two members' clock rates: far above that of any working clock. */
const CLOCK_RATE_MARGIN = 1.01;

const ms = numberIn(0, Infinity);

const optionalMs = (name: string, value: unknown): void => ms(name, value === undefined ? 0 : value);

const MEMBER_TIMING: OptionChecks<MemberTiming> = {
  session: objectWith(),
  quorum: objectWith(),
  recoveryMs: ms,
  recoveryMaxMs: optionalMs,
  memberTimeoutMs: ms,
  courtesyMs: optionalMs,
  leaseMs: ms,
  ownLeaseMs: ms,
  watchMs: ms,
  farewellMs: ms,
  closeMs: ms,
};

/** A {@link MemberTiming} in which every field is optional. */
export interface SomeTiming extends Partial<Omit<MemberTiming, "session" | "quorum">> {
  readonly session?: Partial<SessionTiming>;
  readonly quorum?: Partial<QuorumTiming>;
}

/** The given times, and the defaults for the others. @throws TypeError or RangeError that names a time. */
export function completeTiming(given: SomeTiming): MemberTiming {
  const own = completed("timing", given, DEFAULT_MEMBER_TIMING, MEMBER_TIMING);
  const session = completed("timing.session", own.session, DEFAULT_MEMBER_TIMING.session);
  const timing = {
    ...own,
    session,
    quorum: completed("timing.quorum", own.quorum, DEFAULT_MEMBER_TIMING.quorum),
  };
  checkTiming(timing);
  return timing;
}

function completed<T extends object>(name: string, given: object, defaults: T, known: object = defaults): T {
  if (Object.prototype.toString.call(given) !== "[object Object]") throw wrongType(name, "an object", given);
  checkUnknownFields(name, given, known);
  const fields = Object.keys(known).map((field): [string, unknown] => [field, Reflect.get(given, field)]);
  return { ...defaults, ...Object.fromEntries(fields.filter(([, value]) => value !== undefined)) };
}

/** The longest courtesy. The default outlasts a stop in a debugger or the repair of a network. */
export function courtesyMsOf(timing: Pick<MemberTiming, "courtesyMs">): number {
  return timing.courtesyMs ?? 3_600_000;
}

/** The longest grace period. */
export function recoveryMaxMsOf(timing: Pick<MemberTiming, "recoveryMs" | "recoveryMaxMs">): number {
  return timing.recoveryMaxMs ?? 30 * timing.recoveryMs;
}

/** How long a member waits, by its own clock, for a lease of another one to be over. */
export function leaseIsOverMs(leaseMs: number): number {
  return leaseMs * CLOCK_RATE_MARGIN;
}

/**
 * Checks the inequalities that keep healthy members from being evicted, and silent ones from reading stale data (G4 in ARCHITECTURE.md).
 *
 * @throws RangeError naming the one that does not hold.
 */
export function checkTiming(timing: MemberTiming): void {
  checkFields<MemberTiming>("timing", timing, MEMBER_TIMING);
  const { session, quorum, recoveryMs, memberTimeoutMs, leaseMs, ownLeaseMs } = timing;
  numberIn(recoveryMs, Infinity)("timing.recoveryMaxMs", recoveryMaxMsOf(timing));
  checkQuorumTiming(quorum);
  checkSessionTiming(session, quorum.electionTimeoutMs + recoveryMs);
  const breakMs = Math.min(recoveryMs, memberTimeoutMs);
  if (leaseIsOverMs(leaseMs) >= breakMs)
    throw new RangeError(
      `a lease of ${leaseMs} ms has not expired when locks are broken after ${breakMs} ms: recoveryMs and memberTimeoutMs must be more than ${CLOCK_RATE_MARGIN} times leaseMs`,
    );
  if (!(ownLeaseMs > 0 && ownLeaseMs <= leaseMs))
    throw new RangeError(`ownLeaseMs must be more than 0 and at most leaseMs, ${leaseMs}, not ${ownLeaseMs}`);
}
