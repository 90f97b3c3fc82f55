/* Validates a result's segments of old versions and its input remainders, before they enter the manifest. */
import type { SegmentExtent, SegmentRef } from "@holdfast/segment";
import { compareBytes } from "@holdfast/wire-format/stable";
import {
  type CompactionJob,
  type CompactionResult,
  type EarlyStop,
  endOf,
  writtenBy,
} from "../compaction-job.ts";
import { hullOf } from "../manifest-view.ts";
import { ASIDE_LEVEL, datasetOf, groupCutOf } from "./aside.ts";
import { SPARE_IDS } from "./compaction-job-past.ts";

/** Describes the first rule that these segments break; undefined if they are valid. */
export function faultOfVersions(job: CompactionJob, result: CompactionResult): string | undefined {
  const { outputs, aside = [], stop } = result;
  if (job.upperLevel === ASIDE_LEVEL && outputs.length > 0) return "old versions never become live";
  if (aside.length === 0 && stop === undefined) return undefined;
  if (job.past === undefined || job.isMove || result.isKept) return "this job sets nothing aside";
  const { firstId, bases } = job.past;
  const ids = new Set<bigint>();
  for (const { id, extent, footer, itemCount, cuts, first, last } of [...aside, ...(stop?.rests ?? [])]) {
    if (id < firstId || id >= firstId + BigInt(SPARE_IDS) || ids.has(id))
      return `segment ${id} was not granted, or came twice`;
    ids.add(id);
    if (
      !job.outputs.some((grant) => grant.extent.start <= extent.start && endOf(extent) <= endOf(grant.extent))
    )
      return `segment ${id} leaves the extents of the job`;
    if (
      footer.address !== endOf(extent) - 1n ||
      itemCount === 0 ||
      cuts?.isFixed !== false ||
      compareBytes(first, last) > 0
    )
      return `segment ${id} is malformed`;
  }
  if (!areDisjoint(writtenBy(result).map(({ extent }) => extent))) return "two segments share a block";
  const { start, end } = hullOf([...job.upper, ...job.lower]);
  const snapshotsOf = new Map(bases.map(({ dataset, snapshots }) => [dataset, snapshots]));
  for (const ref of aside) {
    const isOwned =
      ref.level === ASIDE_LEVEL &&
      compareBytes(start, ref.first) <= 0 &&
      compareBytes(ref.last, end) <= 0 &&
      datasetOf(ref.first) === datasetOf(ref.last) &&
      snapshotsOf.get(datasetOf(ref.first))?.includes(groupCutOf(ref)) === true;
    if (!isOwned) return `segment ${ref.id} belongs to no snapshot of the job`;
  }
  return stop && faultOfStop(job, outputs, stop);
}

function faultOfStop(
  job: CompactionJob,
  outputs: readonly SegmentRef[],
  { key, rests }: EarlyStop,
): string | undefined {
  if (job.isRewrite) return "a rewrite does not end early";
  if (outputs.some(({ last }) => compareBytes(last, key) >= 0))
    return "an output lies behind the end of the job";
  const begun = [...job.upper, ...job.lower].filter(
    ({ first, last }) => compareBytes(first, key) < 0 && compareBytes(key, last) <= 0,
  );
  const isRestOf = (rest: SegmentRef, { level, order, last }: SegmentRef): boolean =>
    rest.level === level &&
    rest.order === order &&
    compareBytes(key, rest.first) <= 0 &&
    compareBytes(rest.last, last) <= 0;
  const isWhole =
    rests.every((rest) => begun.some((input) => isRestOf(rest, input))) &&
    begun.every((input) =>
      rests.some((rest) => isRestOf(rest, input) && compareBytes(rest.last, input.last) === 0),
    );
  return isWhole ? undefined : "the rests are not those of its inputs";
}

function areDisjoint(extents: readonly SegmentExtent[]): boolean {
  const sorted = extents.toSorted((a, b) => Number(a.start - b.start));
  return sorted.every((extent, index) => endOf(extent) <= (sorted[index + 1]?.start ?? endOf(extent)));
}
