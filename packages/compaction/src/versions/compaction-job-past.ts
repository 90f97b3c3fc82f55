/* The information about snapshots that a job gets, and the extra space for the old versions that it sets aside. */
import { BLOCK_BYTES } from "@holdfast/environment";
import { MIB } from "@holdfast/environment/stable";
import { SEGMENT_REF_BYTES_MAX } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import { type MessageCodec, openMessage, uint } from "@holdfast/wire-format";
import { array, optional, uint64 } from "@holdfast/wire-format/stable";
import { blocksOf, hullOf } from "../manifest-view.ts";
import { runEndBlocksOf, segmentBlocksOf } from "../output-room.ts";
import { type CompactionPlan, extentsFor } from "../plan.ts";
import { ASIDE_LEVEL, datasetsIn } from "./aside.ts";
import { DatasetBases, JOB_CUTS_MAX, type VolumeBases, basesBetween } from "./bases.ts";

/** The greatest {@link CompactionJobPast.pilesMax} (V8). It exceeds the number of snapshots that one dataset can have. */
export const PILES_MAX = 384;

/** The approximate encoded size of a segment reference with short keys. A longer reference counts as several piles. */
export const PILE_REF_BYTES = 256;

/** The maximum bytes of old versions that a worker holds in memory (V8). */
export const PILED_BYTES_MAX: number = 16 * MIB;

/** The number of ids that a job gets for segments that are not its {@link CompactionResult.outputs}. */
export const SPARE_IDS = 768;

/** The overhead of a small segment, in blocks: the end of its last data block, index and footer. */
export const PILE_END_BLOCKS = 4;

/** The overhead of one dataset's entry in the message, measured in cuts. */
const DATASET_CUTS = 4;

/** The part of a job that concerns snapshots. */
export interface CompactionJobPast {
  /** The snapshots and bookmarks of the datasets in the job's inputs, as of planning, ordered by dataset (V5). */
  readonly bases: readonly DatasetBases[];
  /** Set if there were too many bases to list. The job then knows only the bases of these datasets, and ends where it would need others. */
  readonly known: Readonly<Record<"first" | "last", bigint>> | undefined;
  /** The job ends early when it has begun this many piles of old versions, because its result must fit into one commit. */
  readonly pilesMax: number;
  /** The first of {@link SPARE_IDS} ids. */
  readonly firstId: bigint;
}

/** Layout of {@link CompactionJobPast} on the wire. */
export const CompactionJobPast: MessageCodec<CompactionJobPast> = openMessage("JobPast", {
  bases: array(DatasetBases, JOB_CUTS_MAX),
  known: optional(
    openMessage<NonNullable<CompactionJobPast["known"]>>("KnownDatasets", { first: uint64, last: uint64 }),
  ),
  pilesMax: uint,
  firstId: uint64,
});

/** A {@link CompactionJobPast} before the job has ids. */
export interface PlannedPast extends Omit<CompactionJobPast, "firstId"> {
  /** The lengths of the extents to grant after the extents of the plan. */
  readonly asideBlocks: readonly number[];
}

/**
 * Computes the bases and the space that a plan needs to keep old versions; undefined if the plan reads no row with a cut.
 *
 * @param bases - Read after the manifest that the plan was made from.
 */
export function planPast(
  plan: CompactionPlan,
  bases: VolumeBases,
  { pilesMax, segmentBlocks }: { readonly pilesMax: number; readonly segmentBlocks: number },
): PlannedPast | undefined {
  const inputs = [...plan.upper, ...plan.lower];
  if (plan.isMove || [...inputs, ...plan.newer].every(({ cuts }) => cuts === undefined)) return undefined;
  const past = { ...basesFor(plan, bases), pilesMax };
  return { ...past, asideBlocks: asideBlocksOf(plan, past, segmentBlocksOf(inputs, segmentBlocks)) };
}

function basesFor(
  { upper, lower }: CompactionPlan,
  volume: VolumeBases,
): Pick<CompactionJobPast, "bases" | "known"> {
  const all = basesBetween(volume, datasetsIn(hullOf([...upper, ...lower])));
  if (fitting(all).length === all.length) return { bases: all, known: undefined };
  // The list starts at the dataset of the first upper key, so that each job moves at least some of the upper level
  // down.
  const start = datasetsIn(hullOf(upper)).first;
  const first = start < 0n ? 0n : start;
  const bases = fitting(all.filter(({ dataset }) => dataset >= first));
  return { bases, known: { first, last: bases.at(-1)?.dataset ?? first } };
}

function fitting(bases: readonly DatasetBases[]): readonly DatasetBases[] {
  let count = 0;
  const end = bases.findIndex(({ snapshots, all }) => {
    count += DATASET_CUTS + snapshots.length + all.length;
    return count > JOB_CUTS_MAX;
  });
  return end < 0 ? bases : bases.slice(0, Math.max(1, end));
}

/**
 * The extra extents for old versions. Each row is written once, so the plan's extents hold all rows. More is needed for
 * an open live segment, and for the ends of segments.
 */
function asideBlocksOf(
  { upperLevel, upper, lower }: CompactionPlan,
  { bases, known, pilesMax }: Omit<CompactionJobPast, "firstId">,
  segmentBlocks: number,
): readonly number[] {
  const sourceCount = (upperLevel === 0 ? upper.length : 1) + Math.min(1, lower.length);
  if (upperLevel === ASIDE_LEVEL || sourceCount === 1) return [];
  const inputs = [...upper, ...lower];
  const cutMax = Math.max(...inputs.map(({ cuts }) => cuts?.max ?? 0));
  const groupCount = bases.reduce(
    (sum, { snapshots }) => sum + snapshots.filter((cut) => cut <= cutMax).length,
    0,
  );
  if (groupCount === 0 && known === undefined) return [];
  const inputBlocks = blocksOf(inputs);
  const pileCount = Math.min(
    groupCount * (1 + Math.floor((inputBlocks * BLOCK_BYTES) / PILED_BYTES_MAX)),
    upper.reduce((sum, { itemCount }) => sum + itemCount, 0),
    pilesMax + sourceCount,
  );
  const mayStop =
    known !== undefined || pileCount * Math.ceil(SEGMENT_REF_BYTES_MAX / PILE_REF_BYTES) >= pilesMax;
  const endBlocks =
    pileCount * PILE_END_BLOCKS +
    Math.min(inputBlocks, pileCount * CHUNK_BLOCKS) +
    (mayStop ? sourceCount * CHUNK_BLOCKS : 0);
  const runEndBlocks = runEndBlocksOf(inputs);
  const openBlocks = extentsFor(inputBlocks, false, segmentBlocks, runEndBlocks).slice(0, 1);
  return [...openBlocks, ...extentsFor(endBlocks, false, segmentBlocks, runEndBlocks)];
}
