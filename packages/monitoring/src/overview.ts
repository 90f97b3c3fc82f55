/* An overview of a cluster. It is plain JSON: identities are 16 hexadecimal digits, and times are milliseconds since 1970. */
import type { CallKind, Tally } from "@holdfast/item-store";
import type { ContinuousBackupStatus, Inventory, RecentError } from "@holdfast/volume/internal";
import type { CacheStatus } from "@holdfast/object-store";
import type { ProcessDurability } from "./durability.ts";
import type { QueueStatus } from "./queues.ts";
import type { WorkStatus } from "./work-words.ts";

/** The data of the status page, the metrics and `holdfast status --watch`. */
export interface Overview {
  readonly timeMs: number;
  readonly fsid: string;
  readonly label: string;
  /** Present for the volume of a folder. */
  readonly isFolder?: true;
  /** The last two parts of the volume's path, such as "data/volume.hf"; absent for a device behind a network. */
  readonly location?: string | undefined;
  /** When the last backup was completed; absent if none is recorded. */
  readonly lastBackupMs?: number | undefined;
  /** The continuous backup; absent if the volume has none. */
  readonly backup?: BackupOverview | undefined;
  /** The recent errors of the server's process, newest first. */
  readonly recentErrors?: readonly RecentError[];
  /** Problems that need an operator, in sentences. */
  readonly warnings: readonly string[];
  /** The same problems without any text that a program has given, apart from the names of queues and datasets. */
  readonly openWarnings: readonly string[];
  /** The numbers of damaged segments and objects that members have found, and an upper bound of lost items. Absent without damage. */
  readonly damage?: Readonly<Record<"segmentsCount" | "objectsCount" | "lostItemsCount", number>> | undefined;
  readonly server: ServerOverview;
  /** The servers that this member has met, newest first. */
  readonly elections: readonly Election[];
  /** Sorted with the server first, then the disconnected members, then the others. */
  readonly members: readonly MemberOverview[];
  readonly locks: LocksOverview;
  readonly space: SpaceOverview;
  /** Segments of each level. */
  readonly levels: readonly number[];
  /** The calls of all members. The counts restart with each server. */
  readonly tally: Tally;
  /** The bytes that all members have written, by their cause. The counts restart with each server. */
  readonly writtenBytes?: Readonly<Record<string, number>>;
  /** Undefined until there are two samples of one server. */
  readonly rates: Rates | undefined;
  /** The rates of the last five minutes, oldest first. */
  readonly history: readonly Rates[];
  /** The datasets, stores and caches. Undefined before the first count, and while counting fails. */
  readonly holdings: Holdings | undefined;
  /** The job queues. Undefined before the first count, and while counting fails. */
  readonly queues?: QueuesOverview | undefined;
  /** Up to 100 unfinished migrations and builds of indexes. They are read together with the queues. */
  readonly work?: readonly WorkStatus[] | undefined;
}

/** The queues of jobs. They are counted more often than the holdings. */
export interface QueuesOverview {
  /** When the queues were counted. */
  readonly timeMs: number;
  readonly count: number;
  /** At most 100 queues, sorted by the number of failed jobs and then by the age of the oldest waiting job. */
  readonly listed: readonly QueueStatus[];
}

/** The current server. */
export interface ServerOverview {
  readonly name: string;
  readonly release: string;
  readonly term: number;
  readonly servedMs: number;
  readonly commitsCount: number;
  /** Voters that must agree before one campaigns. */
  readonly votes: number;
  readonly termsUsed: number;
  readonly termsMax: number;
}

/** A term and its winner. */
export interface Election {
  readonly term: number;
  /** The winner's name, or its rid if it had left before the first sample. */
  readonly server: string;
  readonly rid: string;
  readonly metMs: number;
}

/** "slow": connected, but its report has not come within half a second. */
export const MEMBER_STATES = ["connected", "slow", "disconnected", "away", "evicted"] as const;

/** One member. */
export interface MemberOverview extends Partial<ProcessDurability> {
  readonly rid: string;
  readonly name: string;
  readonly role: "server" | "voter" | "no voter";
  readonly state: (typeof MEMBER_STATES)[number];
  /** Reads and scans in this term. */
  readonly readsCount: number;
  /** Writes and transactions in this term. */
  readonly writesCount: number;
  /** The memory that the member's read caches use. */
  readonly cachedBytes: number;
  readonly rates: MemberRates | undefined;
}

/** The rates of one member between two samples. */
export interface MemberRates {
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
  readonly meanWriteMs: number | undefined;
}

/** The rates of all members together between two samples. */
export interface Rates extends Readonly<Record<CallKind, CallRates>> {
  readonly fromMs: number;
  readonly toMs: number;
  readonly cachedReadsPerSecond: number;
}

/** One kind of call. The percentiles are estimated from buckets, and undefined without calls. */
export interface CallRates {
  readonly perSecond: number;
  readonly failuresPerSecond: number;
  readonly medianMs: number | undefined;
  readonly p99Ms: number | undefined;
}

/** The named locks. */
export interface LocksOverview {
  readonly holdersCount: number;
  readonly waitersCount: number;
  readonly longestWaitMs: number;
  readonly deadlocksCount: number;
  /** At most 100, those with the longest wait first. */
  readonly listed: readonly {
    readonly name: string;
    readonly holders: readonly LockParty[];
    readonly waiters: readonly LockParty[];
  }[];
}

/** A holder of a lock, or a waiter. */
export interface LockParty {
  readonly member: string;
  readonly mode: string;
  readonly forMs: number;
}

/** `freeBytes` and all of `usedBytes` add up to `totalBytes`. */
export interface SpaceOverview {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The part of `freeBytes` that is kept for deletions and compaction. */
  readonly reservedBytes: number;
  /** How much the volume of a folder can still grow by itself; absent if it cannot. */
  readonly growthBytes?: number;
  /** About this much new data still fits, with that growth. */
  readonly roomBytes: number;
  /** The size to which the file of a folder can grow; absent for other volumes. */
  readonly limitBytes?: number;
  readonly usedBytes: Readonly<
    Record<
      "items" | "snapshots" | "staged" | "objects" | "journals" | "granted" | "metadata" | "quarantine",
      number
    >
  >;
}

/** The contents of the volume. Each list has at most 100 entries. */
export interface Holdings extends Inventory {
  /** Oldest first. `target` is the id of the job's target, as `holdfast replicate targets` lists it. */
  readonly marks: readonly (Inventory["marks"][number] & { readonly target?: string })[];
  /** When the contents were counted. */
  readonly timeMs: number;
  /** Largest first. */
  readonly stores: readonly { readonly name: string; readonly usedBytes: number }[];
  readonly storesCount: number;
  readonly caches: readonly CacheOverview[];
  /** The same as `listed` in the overview's `queues`. */
  readonly queues?: readonly QueueStatus[];
  readonly queuesCount?: number;
}

/** A cache of objects. Its origin and its messages are left out, since they may name private addresses. */
export interface CacheOverview extends Omit<CacheStatus, "origin" | "maxAgeMs" | "troubles"> {
  readonly name: string;
}

/** The status of a continuous backup, with only the code of its problem. */
export interface BackupOverview extends Omit<ContinuousBackupStatus, "address" | "problem"> {
  readonly problem?: { readonly code: string } | undefined;
}
