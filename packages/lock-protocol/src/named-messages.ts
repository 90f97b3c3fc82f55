/*
 * The messages of named locks (docs/internals/protocols/named-locks.md). The client sends all requests.
 *
 * An acquisition is one call for a lock, from its request to its release. The client numbers its acquisitions.
 */
import { type Kind, type MessageCodec, openMessage, uint } from "@holdfast/wire-format";
import { array, bool, optional, string, uint64 } from "@holdfast/wire-format/stable";
import { termOfWriteSeq, WRITE_SEQ_COUNTER_BITS } from "./write-seq.ts";

/** Command numbers of named locks on a session. */
export const NAMED_LOCK_COMMANDS = {
  reportNames: 23,
  renewNames: 24,
  claimName: 25,
  releaseNames: 26,
  listNames: 27,
  resizeLease: 28,
} as const;

/** Why a request of named locks was refused. */
export const NAMED_LOCK_REFUSALS = {
  /** The sender has no lease at this server. */
  noLease: 0x120,
  /** The lock is taken, and the acquisition does not wait or was withdrawn. */
  taken: 0x121,
  /** Waiting would close a cycle. The body is a {@link WaitCycle}. */
  deadlock: 0x122,
  /** The lease is longer than this server allows. */
  leaseTooLong: 0x123,
  /** The server had no space to record the lease. */
  leaseNotRecorded: 0x124,
} as const;

/** Limits of named locks. The counts keep each message below the size of a frame. */
export const NAMED_LOCK_LIMITS = {
  /** Bytes of UTF-8 in the name of a lock. */
  nameBytes: 1024,
  /** Characters in the display name of a client. */
  memberLength: 128,
  /** Locks that one acquisition names in `holding`. */
  holding: 1024,
  /** Locks in one part of a report. */
  reported: 500,
  /** Acquisitions in one release. */
  released: 16_384,
  /** Acquisitions in a list. */
  listed: 10_000,
  /** Cycles in a list. */
  cycles: 4,
  /** Steps that are told of one cycle. */
  steps: 32,
} as const;

/** The lease of a client that asks for no other, in milliseconds: long enough for two elections in a row. */
export const DEFAULT_LOCK_LEASE_MS = 5000;

/** The shortest lease, in milliseconds: timers are not precise enough for less. */
export const LOCK_LEASE_MIN_MS = 100;

/** The longest lease, in milliseconds. One silent client may delay all grants of a new server by its lease. */
export const LOCK_LEASE_MAX_MS = 600_000;

/** A lock has one exclusive holder, or any number of shared ones. */
export type NamedLockMode = "exclusive" | "shared";

const name = string(NAMED_LOCK_LIMITS.nameBytes);
const member = string(NAMED_LOCK_LIMITS.memberLength);

const mode: Kind<NamedLockMode> = {
  kind: "isShared",
  pack: (value) => value === "shared",
  unpack: (data) => (bool.unpack(data) ? "shared" : "exclusive"),
};

const TokenParts = openMessage<{ term: bigint; counter: bigint }>("Token", { term: uint64, counter: uint64 });
const COUNTER_MASK = (1n << WRITE_SEQ_COUNTER_BITS) - 1n;

/** In two parts: a server without elections takes the time as its term, and its tokens exceed 64 bits. */
const token: Kind<bigint> = {
  kind: TokenParts.kind,
  pack: (value) => TokenParts.pack({ term: termOfWriteSeq(value), counter: value & COUNTER_MASK }),
  unpack(data) {
    const { term, counter } = TokenParts.unpack(data);
    if (counter > COUNTER_MASK) throw new RangeError("the counter of a token has more than 40 bits");
    return (term << WRITE_SEQ_COUNTER_BITS) | counter;
  },
};

/** A lock that an earlier server granted. */
export interface ReportedName {
  readonly id: number;
  readonly name: string;
  readonly mode: NamedLockMode;
  readonly token: bigint;
  /** How long it has been held. */
  readonly forMs: number;
}

/** A part of a client's report. The first part ends all its earlier acquisitions at this server, and the last one begins its lease. */
export interface NamesReport {
  /** The server that it is meant for: a session repeats unanswered requests at the next one. */
  readonly term: bigint;
  /** Display name of the client. */
  readonly member: string;
  /** 0: the client holds nothing and wants no lease. */
  readonly leaseMs: number;
  readonly held: readonly ReportedName[];
  readonly isFirst: boolean;
  readonly isLast: boolean;
}

export const NamesReport: MessageCodec<NamesReport> = openMessage("NamesReport", {
  term: uint64,
  member,
  leaseMs: uint,
  held: array(
    openMessage<ReportedName>("ReportedName", { id: uint, name, mode, token, forMs: uint }),
    NAMED_LOCK_LIMITS.reported,
  ),
  isFirst: bool,
  isLast: bool,
});

/** Asks for a lock. The answer comes when it is granted. */
export interface NameClaim {
  readonly id: number;
  readonly name: string;
  readonly mode: NamedLockMode;
  /** False: refuse the acquisition if the lock is taken. */
  readonly mayWait: boolean;
  /** Tokens of locks that are not released while this acquisition waits. */
  readonly holding: readonly bigint[];
}

export const NameClaim: MessageCodec<NameClaim> = openMessage("NameClaim", {
  id: uint,
  name,
  mode,
  mayWait: bool,
  holding: array(token, NAMED_LOCK_LIMITS.holding),
});

/** One step of a cycle: a member holds one lock and waits for the lock that the next step holds. */
export interface WaitStep {
  readonly rid: bigint;
  readonly member: string;
  readonly holds: string;
  readonly waitsFor: string;
}

/** A cycle of waits. It is also the answer to a renewal: the cycle that the client seems to be in, or no steps if there is none. */
export interface WaitCycle {
  readonly steps: readonly WaitStep[];
}

export const WaitCycle: MessageCodec<WaitCycle> = openMessage("WaitCycle", {
  steps: array(
    openMessage<WaitStep>("WaitStep", { rid: uint64, member, holds: name, waitsFor: name }),
    NAMED_LOCK_LIMITS.steps,
  ),
});

/** Asks for the locks whose names begin with `prefix`. */
export interface NamesQuery {
  readonly prefix: string;
}

export const NamesQuery: MessageCodec<NamesQuery> = openMessage("NamesQuery", { prefix: name });

/** Another length for a running lease. */
export interface LeaseLength {
  readonly leaseMs: number;
}

export const LeaseLength: MessageCodec<LeaseLength> = openMessage("LeaseLength", { leaseMs: uint });

/** A holder of a lock, or a waiter. */
export interface LockParty {
  readonly rid: bigint;
  /** Display name of its process. */
  readonly member: string;
  readonly mode: NamedLockMode;
  /** The holder's token; undefined for a waiter. */
  readonly token: bigint | undefined;
  /** How long the party has held the lock or waited for it, up to 49 days. */
  readonly forMs: number;
}

/** A lock that is held or wanted. */
export interface ListedLock {
  readonly name: string;
  readonly holders: readonly LockParty[];
  /** In the order in which they will be served. */
  readonly waiters: readonly LockParty[];
}

/** The named locks of a server at one moment. */
export interface LockList {
  /** Sorted by name. */
  readonly locks: readonly ListedLock[];
  /** The number of holders and waiters that did not fit in the list. Locks with waiters are omitted last. */
  readonly omittedCount: number;
  /** Processes that have waited for each other for a second: deadlocks, unless independent tasks hold the locks. */
  readonly cycles: readonly WaitCycle[];
  /** The longest time that a new server will still wait for reports before it grants any lock; 0 if the server is not waiting. */
  readonly recoveryMs: number;
}

const parties = array(
  openMessage<LockParty>("LockParty", { rid: uint64, member, mode, token: optional(token), forMs: uint }),
  NAMED_LOCK_LIMITS.listed,
);

export const LockList: MessageCodec<LockList> = openMessage("LockList", {
  locks: array(
    openMessage<ListedLock>("ListedLock", { name, holders: parties, waiters: parties }),
    NAMED_LOCK_LIMITS.listed,
  ),
  omittedCount: uint,
  cycles: array(WaitCycle, NAMED_LOCK_LIMITS.cycles),
  recoveryMs: uint,
});

/** A duration as messages carry it. */
export function wireDuration(ms: number): number {
  return Math.min(Math.max(0, Math.ceil(ms)), 0xffff_ffff);
}
