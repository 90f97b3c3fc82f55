/* The messages of a compaction: the job that the server sends to a member, and the member's result. */
import { SEGMENT_REF_BYTES_MAX, SegmentExtent, SegmentRef } from "@holdfast/segment";
import {
  type Key,
  type Kind,
  type MessageCodec,
  type StructCodec,
  openMessage,
  uint,
} from "@holdfast/wire-format";
import { array, binary, bool, compareBytes, keyKind, optional, uint64 } from "@holdfast/wire-format/stable";
import { type CompactionPlan, JOB_INPUTS_MAX } from "./plan.ts";
import { CompactionJobPast, PILES_MAX, PILE_REF_BYTES, SPARE_IDS } from "./versions/compaction-job-past.ts";

/** The maximum number of extents that a job grants. */
export const JOB_OUTPUTS_MAX = 256;

/**
 * The maximum size of an encoded result. It covers all outputs and input remainders with the longest keys, their unused
 * extents and framing, and the segments of old versions (piles).
 */
export const COMPACTION_RESULT_BYTES_MAX: number =
  (JOB_OUTPUTS_MAX + 2 * JOB_INPUTS_MAX) * (SEGMENT_REF_BYTES_MAX + 32) + 1.5 * PILES_MAX * PILE_REF_BYTES;

const segmentRef = structKind(SegmentRef, SEGMENT_REF_BYTES_MAX);

/** Room for one output segment. */
export interface CompactionOutput {
  /** Identity of the segment that is written there. */
  readonly id: bigint;
  readonly extent: SegmentExtent;
  /** True if the extent is the rest of a chunk that holds small segments of old versions, and is meant for more such segments. */
  readonly isShared?: boolean | undefined;
}

/** Layout of an output on the wire. */
export const CompactionOutput: MessageCodec<CompactionOutput> = openMessage("CompactionOutput", {
  id: uint64,
  extent: structKind(SegmentExtent),
  isShared: optional(bool),
});

/** A compaction, with everything that its worker needs. */
export interface CompactionJob extends Omit<CompactionPlan, "outputBlocks" | "nextCursor"> {
  /** The id of the job. It is never reused on a volume. */
  readonly id: bigint;
  /** The extents to which the worker writes, in this order. */
  readonly outputs: readonly CompactionOutput[];
  /** The job's information about snapshots. Required if a segment that the job reads has cuts. */
  readonly past?: CompactionJobPast | undefined;
  /** Set if the job repairs its single segment: the number of rows that the repair gives up (damage/repair.ts). */
  readonly lostCount?: number | undefined;
  /** A fingerprint of the blocks that held the lost rows. */
  readonly lostMark?: number | undefined;
}

/** Layout of a job on the wire. */
export const CompactionJob: MessageCodec<CompactionJob> = openMessage("CompactionJob", {
  id: uint64,
  upperLevel: uint,
  upper: array(segmentRef, JOB_INPUTS_MAX),
  lower: array(segmentRef, JOB_INPUTS_MAX),
  newer: array(segmentRef, JOB_INPUTS_MAX),
  isMove: bool,
  isRewrite: bool,
  dropTombstones: bool,
  splitAfter: optional(keyKind),
  outputs: array(CompactionOutput, JOB_OUTPUTS_MAX),
  isUpkeep: optional(bool),
  past: optional(CompactionJobPast),
  lostCount: optional(uint),
  lostMark: optional(uint),
});

/** Describes a merge that stopped early. Inputs that begin at `key` or later stay unchanged. */
export interface EarlyStop {
  /** The first key that was not merged. */
  readonly key: Key;
  /** Copies of the partly merged inputs from `key` on, with their original levels and orders. */
  readonly rests: readonly SegmentRef[];
}

/** The segments of a result. */
export type Written = Pick<CompactionResult, "outputs" | "aside" | "stop">;

/** The result of a job. A failure is reported by the error code of the response instead, and all output is then discarded. */
export interface CompactionResult {
  /** The id of the job. */
  readonly jobId: bigint;
  /** Segments that take the place of the inputs, by key; none when everything was deleted. */
  readonly outputs: readonly SegmentRef[];
  /** Granted blocks that hold nothing. */
  readonly unused: readonly SegmentExtent[];
  /** True if the inputs of a rewrite are kept, because rewriting them would gain nothing. */
  readonly isKept: boolean;
  /** The number of live blocks in the inputs that are kept, as far as the worker determined it. */
  readonly liveBlocks: number;
  /** Segments with versions that only snapshots see. */
  readonly aside?: readonly SegmentRef[] | undefined;
  readonly stop?: EarlyStop | undefined;
}

/** Layout of a result on the wire. */
export const CompactionResult: MessageCodec<CompactionResult> = openMessage("CompactionResult", {
  jobId: uint64,
  outputs: array(segmentRef, JOB_OUTPUTS_MAX),
  unused: array(structKind(SegmentExtent), JOB_OUTPUTS_MAX + SPARE_IDS),
  isKept: bool,
  liveBlocks: uint,
  aside: optional(array(segmentRef, SPARE_IDS)),
  stop: optional(openMessage<EarlyStop>("EarlyStop", { key: keyKind, rests: array(segmentRef, SPARE_IDS) })),
});

/** Builds the job that executes a plan. */
export function jobOf(plan: CompactionPlan, id: bigint, outputs: readonly CompactionOutput[]): CompactionJob {
  const { outputBlocks: _, nextCursor: _next, ...asked } = plan;
  return { id, ...asked, outputs };
}

/** Granted blocks of a job that these segments do not use. */
export function unusedExtents(job: CompactionJob, outputs: readonly SegmentRef[]): SegmentExtent[] {
  const used = outputs.map(({ extent }) => extent).sort((a, b) => Number(a.start - b.start));
  return job.outputs.flatMap(({ extent }) => {
    const end = endOf(extent);
    const inside = used.filter(({ start }) => extent.start <= start && start < end);
    return [extent.start, ...inside.map(endOf)]
      .map((start, index) => ({ start, lengthBlocks: Number((inside[index]?.start ?? end) - start) }))
      .filter(({ lengthBlocks }) => lengthBlocks > 0);
  });
}

/** All segments that a result adds to the manifest. */
export function writtenBy({ outputs, aside = [], stop }: Written): SegmentRef[] {
  return [...outputs, ...aside, ...(stop?.rests ?? [])];
}

/** The inputs that a result replaces. */
export function replacedBy({ upper, lower }: CompactionJob, { stop }: Written): SegmentRef[] {
  return [...upper, ...lower].filter(({ first }) => stop === undefined || compareBytes(first, stop.key) < 0);
}

/** The first block after an extent. */
export function endOf({ start, lengthBlocks }: SegmentExtent): bigint {
  return start + BigInt(lengthBlocks);
}

/** A message field that holds a struct as its encoded bytes. */
function structKind<V>(codec: StructCodec<V>, bytesMax: number = codec.sizeBytes): Kind<V> {
  const bytes = binary(bytesMax);
  return {
    kind: codec.signature,
    pack: (value) => codec.encode(value),
    unpack: (data) => codec.decode(bytes.unpack(data)),
  };
}
