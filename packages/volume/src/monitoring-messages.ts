/* The messages behind the status page and the metrics (docs/internals/protocols/members.md#monitoring). */
import {
  BUCKET_BOUNDS_MS,
  byCallKind,
  DATASET_NAME_LENGTH_MAX,
  type Durations,
  type Tally,
} from "@holdfast/item-store/internal";
import {
  array,
  bool,
  type Kind,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { MEMBERS_MAX } from "./protocol.ts";

/** A sum of durations, with its fraction. */
const totalMs: Kind<number> = { kind: "float", pack: checkedDuration, unpack: checkedDuration };

const durations = openMessage<Durations>("Durations", {
  buckets: array(uint53, BUCKET_BOUNDS_MS.length + 1),
  totalMs,
  failuresCount: uint53,
});

const tally = openMessage<Tally>("Tally", { cachedReadsCount: uint53, ...byCallKind(() => durations) });

/** The bytes that were written to the device for one cause (docs/internals/rare-cases/operating.md). */
export interface WrittenBytes {
  readonly cause: string;
  readonly sizeBytes: number;
}

/** Each level of segments has a cause of its own. */
const WRITE_CAUSES_MAX = 64;

const written = optional(
  array(
    openMessage<WrittenBytes>("WrittenBytes", { cause: string(16), sizeBytes: uint53 }),
    WRITE_CAUSES_MAX,
  ),
);

/** What a member has done since its last report, to whichever server. */
export interface ActivityReport {
  readonly tally: Tally;
  /** Memory in its caches for reading. */
  readonly cachedBytes: number;
  readonly written?: readonly WrittenBytes[] | undefined;
}

export const ActivityReport: MessageCodec<ActivityReport> = openMessage("ActivityReport", {
  tally,
  cachedBytes: uint53,
  written,
});

/** The sum of one member's reports to this server. */
export interface MemberActivity {
  readonly rid: bigint;
  /** False if the member is not connected, or its newest report has not arrived in time. */
  readonly isCurrent: boolean;
  /** The number of scans and single-key reads, including reads from memory. */
  readonly readsCount: number;
  /** Writes and transactions. */
  readonly writesCount: number;
  readonly writesMs: number;
  readonly cachedBytes: number;
}

/** The sum of all reports to one server. */
export interface ClusterActivity {
  readonly term: bigint;
  /** How long the server had served when it asked the members. */
  readonly servedMs: number;
  /** The totals. They include members that have left, so they never decrease within a term. */
  readonly tally: Tally;
  readonly written?: readonly WrittenBytes[] | undefined;
  readonly members: readonly MemberActivity[];
}

export const ClusterActivity: MessageCodec<ClusterActivity> = openMessage("ClusterActivity", {
  term: uint64,
  servedMs: uint53,
  tally,
  written,
  members: array(
    openMessage<MemberActivity>("MemberActivity", {
      rid: uint64,
      isCurrent: bool,
      readsCount: uint53,
      writesCount: uint53,
      writesMs: totalMs,
      cachedBytes: uint53,
    }),
    MEMBERS_MAX,
  ),
});

/** Entries of each list of an inventory. It bounds a page, and the series of a metric. */
export const INVENTORY_ROWS_MAX = 100;

/** Begins the tag of a replication job's holds, `holdfast:JOB`, and the name of its bookmark, `holdfast:JOB:GUID`. */
export const JOB_MARK_PREFIX = "holdfast:";

/** The segments of a dataset and of its snapshots. */
export interface DatasetSize {
  readonly name: string;
  readonly usedBytes: number;
}

/** The progress of one copy of a dataset. */
export interface ReplicationMark {
  readonly dataset: string;
  /** The job that sends the dataset; undefined if the dataset is itself a replica. */
  readonly job: string | undefined;
  /** When the newest snapshot of the copy was taken, in milliseconds since 1970. */
  readonly createdMs: number;
  /** The number of newer snapshots at the source; undefined at a replica, which cannot know this number. */
  readonly pendingCount: number | undefined;
}

/** A summary of the datasets of a volume and of their replication. */
export interface Inventory {
  /** Largest first. */
  readonly datasets: readonly DatasetSize[];
  readonly datasetsCount: number;
  /** Oldest first. */
  readonly marks: readonly ReplicationMark[];
  readonly marksCount: number;
}

const name = string(DATASET_NAME_LENGTH_MAX);

export const Inventory: MessageCodec<Inventory> = openMessage("Inventory", {
  datasets: array(openMessage<DatasetSize>("DatasetSize", { name, usedBytes: uint53 }), INVENTORY_ROWS_MAX),
  datasetsCount: uint,
  marks: array(
    openMessage<ReplicationMark>("ReplicationMark", {
      dataset: name,
      job: optional(name),
      createdMs: uint53,
      pendingCount: optional(uint),
    }),
    INVENTORY_ROWS_MAX,
  ),
  marksCount: uint,
});

function checkedDuration(value: unknown): number {
  if (typeof value !== "number" || !(value >= 0 && value < Infinity)) throw new RangeError("not a duration");
  return value;
}
