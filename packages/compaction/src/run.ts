/*
 * The merge worker: reads the inputs once, writes the newest version of every key.
 *
 * It works in the event loop of its process and yields every few milliseconds. It changes nothing but the blocks
 * granted with the job, so a worker may stop at any instruction.
 */
import { invariant } from "@holdfast/environment";
import { KeyProbe, SegmentReader } from "@holdfast/segment";
import { noPosition, sinceAt } from "@holdfast/segment/stable";
import { compareBytes } from "@holdfast/wire-format/stable";
import { checkJob } from "./check-job.ts";
import {
  type CompactionJob,
  type CompactionResult,
  type Written,
  unusedExtents,
  writtenBy,
} from "./compaction-job.ts";
import { CompactionSpaceError } from "./errors.ts";
import { NewerKeys, mergeInputs, newerKeys } from "./inputs.ts";
import { LiveOutputs } from "./live-outputs.ts";
import { blocksOf } from "./manifest-view.ts";
import { longItemBlocksOf } from "./output-room.ts";
import { Pace } from "./pace.ts";
import { isGain } from "./rewrite.ts";
import { chunkLengthsOf } from "./versions/aside.ts";
import { newestWithin } from "./versions/bases.ts";
import { RowBases } from "./versions/row-bases.ts";
import { RowVersionMerge } from "./versions/version-merge.ts";
import type { CompactionPorts } from "./ports.ts";

/**
 * Runs a compaction job.
 *
 * When the call fails, none of its writes is in flight. After a {@link DeviceError}, a failed write may still arrive
 * later, so the output extents must not be used for anything else until this member is confirmed dead.
 *
 * @throws {@link CompactionJobError} `ERR_HOLDFAST_COMPACTION_JOB` the job is malformed; nothing was read.
 * @throws {@link CompactionSpaceError} `ERR_HOLDFAST_COMPACTION_SPACE` the granted extents do not suffice.
 * @throws {@link StaleSegmentError} `ERR_HOLDFAST_SEGMENT_STALE` an input is not there: the job is out of date.
 * @throws {@link CancelledError} `ERR_HOLDFAST_CANCELLED` the signal aborted.
 */
export async function runCompaction(job: CompactionJob, ports: CompactionPorts): Promise<CompactionResult> {
  checkJob(job);
  const { liveBlocks, ...written } = await outputsOf(job, ports);
  const isKept = liveBlocks !== undefined;
  const unused = unusedExtents(job, writtenBy(written));
  const grantedBlocks = job.outputs.reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
  const unusedBlocks = unused.reduce((sum, { lengthBlocks }) => sum + lengthBlocks, 0);
  invariant(
    job.isMove || blocksOf(writtenBy(written)) + unusedBlocks === grantedBlocks,
    "each granted block is either in one output or unused",
  );
  return { jobId: job.id, ...written, unused, isKept, liveBlocks: liveBlocks ?? 0 };
}

/** The segments that a job wrote. A rewrite that would not save a chunk reports the live blocks of its inputs instead. */
interface Outputs extends Written {
  readonly liveBlocks?: number;
}

/** The result of a rewrite whose inputs are kept unchanged. */
function kept(liveBlocks: number): Outputs {
  return { outputs: [], liveBlocks: Math.round(liveBlocks) };
}

async function outputsOf(job: CompactionJob, ports: CompactionPorts): Promise<Outputs> {
  if (job.isMove) return { outputs: job.upper.map((ref) => ({ ...ref, level: job.upperLevel + 1 })) };
  if (!job.isRewrite || job.isUpkeep === true) return await mergeJob(job, ports);
  const liveBlocks = await countLive(job, ports);
  if (!isGain(job.upper, liveBlocks)) return kept(liveBlocks);
  try {
    const written = await mergeJob(job, ports);
    return isGain(job.upper, ...chunkLengthsOf(writtenBy(written)))
      ? written
      : kept(blocksOf(writtenBy(written)));
  } catch (error) {
    if (error instanceof CompactionSpaceError) return kept(blocksOf(job.upper));
    throw error;
  }
}

async function mergeJob(job: CompactionJob, ports: CompactionPorts): Promise<Written> {
  if (job.past !== undefined) return await new RowVersionMerge(job, job.past, ports).run();
  const output = new LiveOutputs(job, ports);
  const pace = new Pace(ports);
  try {
    pace.check();
    const merged = mergeInputs(job, ports);
    const newer = new NewerKeys(job, ports);
    for (;;) {
      const hasItem = merged.nextSync() ?? (await merged.next());
      if (!hasItem) break;
      const isHidden = newer.tryHas(merged.position) ?? (await newer.has(merged.position));
      if (!isHidden && !output.add(merged.position)) await output.addToNext(merged.position);
      if (pace.isDue()) await pace.rest();
    }
    return { outputs: await output.finish() };
  } catch (error) {
    await output.abandon();
    throw error;
  }
}

/**
 * Estimates the blocks that a rewrite would write, by probing the inputs' filters with the keys of newer segments. That reads little,
 * and avoids most useless rewrites, where the key ranges overlap but few keys are shared.
 */
async function countLive(job: CompactionJob, ports: CompactionPorts): Promise<number> {
  const { upper, past } = job;
  const isHidingItself = upper.length > 1 && job.upperLevel === 0;
  // Filters cannot show items that shadow each other within the inputs, or droppable deletions. Returning 0 forces the
  // rewrite.
  if (isHidingItself || (job.dropTombstones && upper.some(({ tombstoneCount }) => tombstoneCount > 0)))
    return 0;
  // Filters cannot show whether the long value is among the shadowed items.
  if (upper.some((ref) => longItemBlocksOf(ref) > 0)) return 0;
  const { device, fsid } = ports;
  const readers = await Promise.all(upper.map((ref) => SegmentReader.open(device, fsid, ref)));
  const pace = new Pace(ports);
  const keys = newerKeys(job, ports);
  const bases = past && new RowBases(past);
  const nowhere = noPosition();
  const probe = new KeyProbe();
  let liveBlocks = blocksOf(upper);
  while (keys.nextSync() ?? (await keys.next())) {
    const { key } = keys;
    const reader = readers.find(({ ref }) => compareBytes(key, ref.last) <= 0);
    bases?.visit(keys.position);
    const between = { since: reader?.ref.cuts?.max ?? 0, cut: sinceAt(keys.position) };
    const isInSnapshot = bases !== undefined && newestWithin(bases.snapshots, between) !== undefined;
    if (!isInSnapshot && reader?.locate(probe.set(key), nowhere) === "unread")
      liveBlocks -= reader.ref.extent.lengthBlocks / reader.ref.itemCount;
    if (pace.isDue()) await pace.rest();
  }
  return Math.max(0, liveBlocks);
}
