/*
 * The steps before and after the transfers of a run between two volumes.
 */
import { devicePath } from "@holdfast/block-device/internal";
import {
  type CopyMark,
  type DatasetReceiver,
  type DatasetSender,
  type DatasetState,
  encodeJson,
  isError,
  modeText,
  type ObjectVersion,
  pathOperand,
  suggestedCommand,
  type VolumeCalls,
  type VolumeFacts,
} from "@holdfast/environment/internal";
import {
  type DatasetOutcome,
  endpointBelow,
  namesText,
  objectsText,
  type PatienceOptions,
  ReplicationError,
  snapshotsOf,
  withPatience,
} from "@holdfast/replication/internal";
import { NotFoundError, UsageError } from "@holdfast/text";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import type { ReplicationJob } from "./replication-job.ts";

type Side = DatasetSender & DatasetReceiver;

/** One of the two volumes. */
export interface RunVolume extends VolumeFacts {
  readonly calls: VolumeCalls;
  readonly side: Side;
  /** The side's dataset; "" for the whole volume. */
  readonly root: string;
}

/** The volumes of a run. */
export interface RunVolumes {
  readonly source: RunVolume;
  readonly target: RunVolume;
  /** The path of the target below the source, if it lies there. */
  readonly copies: string | undefined;
}

/** Making a volume writes all of it, and reports no progress. It counts as stalled below this rate. */
const CREATED_BYTES_PER_MS_MIN = 5000;

/** Objects that one call releases, and that one sweep decides about. Both are below the limits of the other side. */
const RELEASED_AT_ONCE = 256;
const SWEPT_AT_ONCE = 512 * RELEASED_AT_ONCE;

/** Checks that the sides fit each other, before anything is changed. Undefined if they are file systems. */
export async function pairVolumes(
  job: ReplicationJob,
  sides: { readonly source: Side; readonly target: Side },
  patience: PatienceOptions,
): Promise<RunVolumes | undefined> {
  const [from, to] = [sides.source.volume, sides.target.volume];
  if (from === undefined && to === undefined) return undefined;
  if (from === undefined || to === undefined)
    throw new UsageError(
      `only one of ${job.source.text} and ${job.target.text} is a Holdfast volume: volumes replicate only with volumes, which may be files on ZFS or btrfs`,
    );
  const source = await described(sides.source, from, patience);
  if (source.identity === undefined) throw new NotFoundError(`there is no volume ${source.url}`);
  let target = await described(sides.target, to, patience);
  if (source.root !== "") {
    const top = await withPatience(patience, "the source's answer", (end) => source.side.dataset("", end));
    if (top === undefined) throw new NotFoundError(`there is no dataset ${source.side.nameOf("")}`);
    // A dataset keeps its name in the other volume. A placeholder stands for a volume that was sent below it.
    if (target.root === "" && !top.isPlaceholder) {
      const side = endpointBelow(target.side, source.root);
      target = { ...target, side, root: source.root };
    }
  }
  if (source.identity !== target.identity) return { source, target, copies: undefined };
  if (source.root === target.root)
    throw new UsageError(`the target ${job.target.text} is the source: choose another volume or dataset`);
  const above = source.root === "" ? "" : `${source.root}/`;
  return {
    source,
    target,
    copies: target.root.startsWith(above) ? target.root.slice(above.length) : undefined,
  };
}

/** Refuses a restore that selects no snapshot. Its target would stay marked as unfinished. */
export function checkSelection(job: ReplicationJob, sources: readonly DatasetState[]): void {
  const mayGetSnapshots =
    job.snapshotPrefix !== undefined && sources.some(({ isReplica }) => isReplica !== true);
  if (mayGetSnapshots || !sources.some(({ isReplica }) => isReplica === true)) return;
  const snapshots = sources.flatMap(snapshotsOf).toSorted((a, b) => b.createdMs - a.createdMs);
  const names = [...new Set(snapshots.map(({ name }) => name))];
  if (names.length === 0 || names.some((name) => job.snapshots?.test(name) ?? true)) return;
  throw new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_MIXED",
    `--snapshots matches no snapshot of ${job.source.text}, which has ${namesText(names)}`,
  );
}

/** A target that exists may have members and data of its own, so its mode is left to its owner. */
export function opennessWarning({ source, target }: RunVolumes): string | undefined {
  if (source.mode === undefined || target.mode === undefined) return undefined;
  const surplus = target.mode & ~source.mode & 0o066;
  if (surplus === 0) return undefined;
  const command = suggestedCommand([
    "chmod",
    modeText(target.mode & ~surplus),
    pathOperand(devicePath(target.url) ?? target.url),
  ]);
  return `${target.url} (mode ${modeText(target.mode)}) is open to more users than its source (mode ${modeText(source.mode)}): on its host, run \`${command}\``;
}

/** Makes the target as large as the source, and with its label. */
export async function createTarget(
  { source, target }: RunVolumes,
  patience: PatienceOptions,
  mainMark: CopyMark | undefined,
): Promise<void> {
  const stallMs = patience.stallMs + source.sizeBytes / CREATED_BYTES_PER_MS_MIN;
  await withPatience({ ...patience, stallMs }, `making ${target.url}`, (end) =>
    target.calls.create(source.sizeBytes, end, source.label, mainMark && encodeJson(mainMark)),
  );
}

/** Grows a file to the size of its source. Resolves with a warning if that fails, for the changes may fit all the same. */
export async function growTarget(
  { source, target }: RunVolumes,
  patience: PatienceOptions,
): Promise<string | undefined> {
  const { sizeBytes } = source;
  if (target.mayGrow !== true || target.sizeBytes >= sizeBytes) return undefined;
  if (source.root !== "") {
    // The size of a backup says nothing about a part that is fetched back from it.
    const top = await withPatience(patience, "the source's answer", (end) => source.side.dataset("", end));
    if (top?.isReplica === true || top?.isPlaceholder === true) return undefined;
  }
  const stallMs = patience.stallMs + (sizeBytes - target.sizeBytes) / CREATED_BYTES_PER_MS_MIN;
  try {
    await withPatience({ ...patience, stallMs }, `growing ${target.url}`, async (end) => {
      await target.calls.grow?.(sizeBytes, end);
    });
    return undefined;
  } catch (error) {
    if (patience.signal.aborted || !isError(error)) throw error;
    const { growCommand } = await import("../sides/side-room.ts");
    return `the target ${target.url} could not grow to the size of its source (${error.message}): on its host, run \`${growCommand(target.url, sizeBytes)}\``;
  }
}

/** The missing folder in which the target would lie. The folder of a database is the target itself, and a run makes it. */
export function missingPlace(job: ReplicationJob, { target }: RunVolumes): string | undefined {
  const { url, missingFolder } = target;
  const isItself = url === `${missingFolder}/${VOLUME_NAME}` && !job.target.text.includes(VOLUME_NAME);
  return isItself ? undefined : missingFolder;
}

/**
 * Deletes the received objects that only destroyed snapshots named.
 *
 * @param deleted - After a copy of the stores: the objects that the source has deleted. No others go then.
 */
export async function sweepTarget(
  { target: { url, calls } }: RunVolumes,
  deleted: readonly ObjectVersion[] | undefined,
  patience: PatienceOptions,
): Promise<void> {
  await withPatience(patience, `deleting old objects of ${url}`, async (end, moved) => {
    const { copying } = calls;
    if (deleted === undefined || copying === undefined) {
      while (!(await calls.sweepObjects(end)) && !end.aborted) moved();
      return;
    }
    for (let at = 0; at < deleted.length && !end.aborted;) {
      await copying.releaseObjects(deleted.slice(at, at + RELEASED_AT_ONCE), end);
      at += RELEASED_AT_ONCE;
      moved();
      if (at >= deleted.length || at % SWEPT_AT_ONCE === 0)
        while (!(await copying.sweepReleased(end)) && !end.aborted) moved();
    }
  });
}

/** Warns of objects that items name and that the copy lacks. */
export function objectWarnings(
  { source }: RunVolumes,
  outcomes: readonly DatasetOutcome[],
): readonly string[] {
  const reasons = {
    absent: "deleted, replaced or only cached at the source",
    taken: "the name is taken at the target",
  };
  return outcomes.flatMap(({ path, omittedObjects = [] }) =>
    omittedObjects.map(
      ({ reason, count, first }) =>
        `${source.side.nameOf(path)} names ${objectsText(count, first)} that could not be sent: ${reasons[reason]}`,
    ),
  );
}

async function described(side: Side, calls: VolumeCalls, patience: PatienceOptions): Promise<RunVolume> {
  const facts = await withPatience(patience, `the answer of ${side.nameOf("")}`, (end) =>
    calls.describe(end),
  );
  return { ...facts, side, calls, root: side.nameOf("").slice(facts.url.length + 1) };
}
