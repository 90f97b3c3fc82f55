/*
 * Applies a compaction result on the server: one change of the manifest replaces the inputs with the outputs.
 *
 * The result comes from another process. It is checked against the job as the server remembers it and against the
 * current manifest before anything is changed.
 */
import type { SegmentExtent, SegmentRef } from "@holdfast/segment";
import type { KeyRange } from "@holdfast/wire-format";
import { compareBytes } from "@holdfast/wire-format/stable";
import {
  type CompactionJob,
  type CompactionResult,
  replacedBy,
  unusedExtents,
  writtenBy,
} from "./compaction-job.ts";
import { CompactionRefusedError } from "./errors.ts";
import { orderOf } from "./live-outputs.ts";
import { hullOf } from "./manifest-view.ts";
import { Manifest } from "./manifest.ts";
import { ASIDE_LEVEL } from "./versions/aside.ts";
import { faultOfVersions } from "./versions/check-result.ts";

/** The changes that a compaction result made to the manifest. */
export interface AppliedCompaction {
  /** Ids that left the manifest (a moved segment leaves one level and enters another). */
  readonly removedIds: ReadonlySet<bigint>;
  /** The segments that were added to the manifest. */
  readonly added: readonly SegmentRef[];
  /** Blocks that are free once the change is committed: inputs, and granted blocks that hold nothing. */
  readonly freed: readonly SegmentExtent[];
}

/**
 * Applies a result to the manifest. The caller commits the tree, and restores it if this fails with an I/O error.
 *
 * @param job - The job as the server assigned it; undefined if the server knows no such job.
 * @throws {@link CompactionRefusedError} `ERR_HOLDFAST_COMPACTION_REFUSED` nothing was changed.
 */
export function applyResult(
  manifest: Pick<Manifest, "add" | "remove" | "has" | "overlapping">,
  job: CompactionJob | undefined,
  result: CompactionResult,
): Promise<AppliedCompaction> {
  // The change runs under the manifest's mutex: between the removal of the inputs and the addition of the outputs, a
  // view would lack their keys. That is skipped for a subclass, whose methods `inOneTurn` would bypass.
  if (manifest instanceof Manifest && manifest.constructor === Manifest)
    return manifest.inOneTurn((own) => apply(own, job, result));
  return apply(manifest, job, result);
}

async function apply(
  manifest: Pick<Manifest, "add" | "remove" | "has" | "overlapping">,
  job: CompactionJob | undefined,
  result: CompactionResult,
): Promise<AppliedCompaction> {
  if (job === undefined || job.id !== result.jobId)
    throw new CompactionRefusedError(result.jobId, "the job is not known (any more)");
  const fault =
    (job.isMove ? faultOfMove(job, result) : faultOfOutputs(job, result.outputs)) ??
    faultOfVersions(job, result);
  if (fault !== undefined) throw new CompactionRefusedError(job.id, fault);
  if (result.isKept) return keepInputs(job, result);
  // A moved segment's reference is taken from the server's own job, not from the worker's result.
  const added = job.isMove ? job.upper.map((ref) => ({ ...ref, level: ref.level + 1 })) : writtenBy(result);
  const inputs = replacedBy(job, result);
  const removedIds = new Set(inputs.map(({ id }) => id));
  for (const input of inputs)
    if (!(await manifest.has(input)))
      throw new CompactionRefusedError(
        job.id,
        `segment ${input.id} is not in the manifest as the job names it`,
      );
  for (const { id, level, first, last } of added)
    if (level > 0 && level !== ASIDE_LEVEL)
      await checkRoom(manifest, job.id, { id, level, range: { start: first, end: last } }, removedIds);
  for (const input of inputs) await manifest.remove(input);
  for (const output of added) await manifest.add(output);
  const freedInputs = job.isMove ? [] : inputs.map(({ extent }) => extent);
  const freed = [...freedInputs, ...unusedExtents(job, writtenBy(result))];
  return { removedIds, added, freed };
}

function keepInputs(job: CompactionJob, result: CompactionResult): AppliedCompaction {
  if (!job.isRewrite || job.isUpkeep === true || result.outputs.length > 0)
    throw new CompactionRefusedError(job.id, "only the inputs of a rewrite may stay, and without outputs");
  return { removedIds: new Set(), added: [], freed: unusedExtents(job, []) };
}

async function checkRoom(
  manifest: Pick<Manifest, "overlapping">,
  job: bigint,
  output: { readonly id: bigint; readonly level: number; readonly range: KeyRange },
  removedIds: ReadonlySet<bigint>,
): Promise<void> {
  for (const { id } of await manifest.overlapping(output.level, output.range))
    if (!removedIds.has(id))
      throw new CompactionRefusedError(
        job,
        `output ${output.id} overlaps segment ${id} on level ${output.level}`,
      );
}

function faultOfMove(job: CompactionJob, result: CompactionResult): string | undefined {
  const [input] = job.upper;
  const [output] = result.outputs;
  const isMoved =
    input !== undefined &&
    output !== undefined &&
    result.outputs.length === 1 &&
    output.id === input.id &&
    output.level === input.level + 1 &&
    output.extent.start === input.extent.start &&
    output.extent.lengthBlocks === input.extent.lengthBlocks &&
    output.footer.address === input.footer.address &&
    compareBytes(output.footer.hash, input.footer.hash) === 0 &&
    compareBytes(output.first, input.first) === 0 &&
    compareBytes(output.last, input.last) === 0;
  return isMoved ? undefined : "a moved segment came back changed";
}

function faultOfOutputs(job: CompactionJob, outputs: readonly SegmentRef[]): string | undefined {
  const hull = hullOf([...job.upper, ...job.lower]);
  const granted = new Map(job.outputs.map((output) => [output.id, output.extent]));
  let previous: SegmentRef | undefined;
  for (const output of outputs) {
    const extent = granted.get(output.id);
    if (extent === undefined) return `segment ${output.id} was not granted, or came twice`;
    granted.delete(output.id);
    const end = extent.start + BigInt(output.extent.lengthBlocks) - 1n;
    if (output.extent.start !== extent.start || output.extent.lengthBlocks > extent.lengthBlocks)
      return `segment ${output.id} leaves the extent granted to it`;
    if (output.footer.address !== end || output.itemCount === 0) return `segment ${output.id} is malformed`;
    if (previous !== undefined && compareBytes(previous.last, output.first) >= 0)
      return `segment ${output.id} is out of order`;
    if (!isPlaced(job, output, hull)) return `segment ${output.id} does not belong on level ${output.level}`;
    previous = output;
  }
  return undefined;
}

/**
 * True if an output segment of a compaction lies within the inputs' key range (`hull`), and has the right level and
 * order. Keys up to the job's `splitAfter` belong on the next level, and greater keys stay on the source level.
 */
function isPlaced(job: CompactionJob, output: SegmentRef, hull: KeyRange): boolean {
  const { first, last, level } = output;
  if (compareBytes(first, last) > 0) return false;
  if (compareBytes(first, hull.start) < 0 || compareBytes(last, hull.end) > 0) return false;
  if (output.order !== orderOf(job, level)) return false;
  if (job.isRewrite) return level === job.upperLevel;
  if (level === job.upperLevel + 1)
    return job.splitAfter === undefined || compareBytes(last, job.splitAfter) <= 0;
  return level === job.upperLevel && job.splitAfter !== undefined && compareBytes(first, job.splitAfter) > 0;
}
