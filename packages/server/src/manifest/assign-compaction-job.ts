/*
 * Turns a plan into a job: its number, its blocks and the ids of its segments.
 */
import {
  ASIDE_LEVEL,
  type CompactionJob,
  type CompactionOutput,
  type CompactionPlan,
  JOB_OUTPUTS_MAX,
  jobOf,
  type PlannedPast,
  RUN_END_BLOCKS,
  runEndBlocksOf,
} from "@holdfast/compaction/internal";
import { CHUNK_BLOCKS, type SegmentExtent, type SegmentRef } from "@holdfast/segment/internal";
import { type BlockUse, NoSpaceError, segmentOfCompaction } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** The worker of a job, and the reserve that its blocks come from. */
export interface CompactionJobOrder {
  readonly worker: bigint;
  readonly use: BlockUse;
  readonly past: PlannedPast | undefined;
}

/**
 * Grants a job's blocks to its worker, in as many runs as necessary. Undefined if the worker is no longer a member, or if
 * the plan is out of date: a job that ended while it was made is neither in its view of the manifest nor among the running ones.
 */
export async function assignCompactionJob(
  trees: VolumeTrees,
  plan: CompactionPlan,
  { worker, use, past }: CompactionJobOrder,
): Promise<CompactionJob | undefined> {
  if ((await trees.members.living(worker)) === undefined) return undefined;
  const view = trees.manifest.current ?? (await trees.manifest.view());
  if (!segmentsReadBy(plan).every((ref) => view.has(ref))) return undefined;
  const number = trees.state.nextJob;
  trees.amend({ nextJob: number + 1n });
  const outputs: CompactionOutput[] = [];
  const runEndBlocks = runEndBlocksOf([...plan.upper, ...plan.lower]);
  for (const blocks of [...plan.outputBlocks, ...(past?.asideBlocks ?? [])]) {
    for (let missing = blocks; missing > 0;) {
      const extent = await trees.takeFor(use, missing, "a compaction", 2 * (runEndBlocks + RUN_END_BLOCKS));
      const isWhole = extent.lengthBlocks >= missing;
      if (
        outputs.length === JOB_OUTPUTS_MAX ||
        (!isWhole && extent.lengthBlocks <= runEndBlocks + RUN_END_BLOCKS)
      )
        throw new NoSpaceError(blocks, "a compaction");
      await trees.members.grant(worker, extent);
      outputs.push({ id: segmentOfCompaction(number, outputs.length), extent });
      missing -= isWhole ? missing : extent.lengthBlocks - runEndBlocks;
    }
  }
  if (past === undefined) return jobOf(plan, number, outputs);
  const { asideBlocks, ...told } = past;
  const setsAside = asideBlocks.length > 0 || plan.upperLevel === ASIDE_LEVEL;
  const rest = setsAside && outputs.length < JOB_OUTPUTS_MAX ? await takeSharedRest(trees) : undefined;
  if (rest !== undefined) {
    await trees.members.grant(worker, rest);
    outputs.push({ id: segmentOfCompaction(number, outputs.length), extent: rest, isShared: true });
  }
  const firstId = segmentOfCompaction(number, JOB_OUTPUTS_MAX);
  return { ...jobOf(plan, number, outputs), past: { ...told, firstId } };
}

/** All segments that a plan or its job reads. */
export function segmentsReadBy(work: CompactionPlan | CompactionJob): readonly SegmentRef[] {
  return [...work.upper, ...work.lower, ...work.newer];
}

/** The longest free run in the chunks that hold recent small segments of old versions. Reusing it saves each job from starting a new chunk. */
async function takeSharedRest({ manifest, free }: VolumeTrees): Promise<SegmentExtent | undefined> {
  const small = (await manifest.view()).groups.recentSmall;
  const starts = new Set(small.map(({ extent }) => extent.start - (extent.start % BigInt(CHUNK_BLOCKS))));
  let longest: SegmentExtent | undefined;
  for (const start of starts) {
    const run = await free.longestWithin({ start, lengthBlocks: CHUNK_BLOCKS });
    if (run !== undefined && run.lengthBlocks > (longest?.lengthBlocks ?? 0)) longest = run;
  }
  if (longest !== undefined) await free.remove(longest);
  return longest;
}
