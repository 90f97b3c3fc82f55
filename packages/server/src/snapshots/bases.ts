/*
 * The rules for single snapshots, bookmarks and holds. An undecided snapshot reserves its name, but is otherwise invisible.
 *
 * Each function throws a {@link ProblemError} where a rule forbids its work.
 */
import {
  areSnapshotsAllowed,
  BOOKMARKS_MAX,
  HOLDS_MAX,
  isTemporarySnapshot,
  SNAPSHOTS_MAX,
} from "@holdfast/item-store/internal";
import {
  type BaseAddress,
  type BaseEntry,
  type BaseRecord,
  type DatasetBases,
  type DatasetTree,
  isBackupBase,
  type LabelBaseRequest,
  type NamedDataset,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { ProblemError } from "./problems.ts";
import { isLingering } from "./lingering.ts";

/** A base with its dataset. */
export interface FoundBase {
  readonly dataset: Pick<NamedDataset, "id" | "name">;
  readonly base: BaseRecord;
}

/** The dataset of a number. */
export async function existingDataset(datasets: DatasetTree, id: bigint): Promise<NamedDataset> {
  const dataset = await datasets.get(id);
  if (dataset === undefined) throw new ProblemError("noDataset");
  return dataset;
}

/** The base at an address; undefined if there is none. */
export function baseAt(
  { bases }: DatasetTree,
  { dataset, isBookmark, name, guid }: BaseAddress,
): Promise<BaseRecord | undefined> {
  return bases.find({ dataset, kind: isBookmark ? "bookmark" : "snapshot", name }, guid);
}

/** The base at an address. */
export async function existingBase(datasets: DatasetTree, address: BaseAddress): Promise<FoundBase> {
  const id = address.dataset;
  const base = await baseAt(datasets, address);
  const dataset =
    base !== undefined && (await isLingering(datasets, base))
      ? ((await datasets.get(id)) ?? { id, name: String(id) })
      : await existingDataset(datasets, id);
  if (base === undefined) throw new ProblemError("unknown", dataset);
  return { dataset, base };
}

/** Converts a base's record to its form in replies. */
export async function entryOf({ bases }: DatasetTree, base: BaseRecord): Promise<BaseEntry> {
  const isBookmark = base.kind === "bookmark";
  if (isBookmark) return { ...base, isBookmark, holds: [] };
  return { ...base, isBookmark, holds: await bases.holds(base), isEphemeral: await bases.isEphemeral(base) };
}

/** Lists the bases of a dataset. If they exceed one reply, temporary snapshots are omitted; their creators know them by name. */
export async function listBases(datasets: DatasetTree, id: bigint): Promise<DatasetBases> {
  const { name } = await existingDataset(datasets, id);
  const bases: BaseEntry[] = [];
  for (const base of await datasets.bases.decidedOf(id)) bases.push(await entryOf(datasets, base));
  const fits = bases.length <= SNAPSHOTS_MAX + BOOKMARKS_MAX;
  return {
    name,
    bases: fits ? bases : bases.filter((base) => base.isBookmark || !isTemporarySnapshot(base.name)),
  };
}

/** Enters a snapshot or a bookmark under a free name. */
export async function addBase(trees: VolumeTrees, { dataset, base }: FoundBase): Promise<void> {
  const { bases } = trees.datasets;
  if (isBackupBase(base) || (await bases.get(base)) !== undefined) throw new ProblemError("exists", dataset);
  const countMax = base.kind === "snapshot" ? SNAPSHOTS_MAX : BOOKMARKS_MAX;
  const names = [...(await bases.of(dataset.id)), base].flatMap(({ kind, name }) =>
    kind === base.kind && !isBackupBase({ name }) ? [name] : [],
  );
  if (base.kind === "snapshot" ? !areSnapshotsAllowed(names) : names.length > countMax)
    throw new ProblemError(
      "limit",
      dataset,
      `a dataset can have at most ${countMax} ${base.kind}s; destroy one first`,
    );
  await trees.checkRoomForRecords(`a ${base.kind}`);
  await bases.put(base);
}

/** Makes a bookmark of a snapshot, or of another bookmark. */
export async function addBookmark(trees: VolumeTrees, request: LabelBaseRequest): Promise<BaseEntry> {
  const { dataset, base: source } = await existingBase(trees.datasets, request.base);
  const base: BaseRecord = { ...source, kind: "bookmark", name: request.label, state: "whole" };
  await addBase(trees, { dataset, base });
  return await entryOf(trees.datasets, base);
}

/** Holds a snapshot, unless the tag holds it already. */
export async function addHold(trees: VolumeTrees, request: LabelBaseRequest): Promise<void> {
  const { datasets } = trees;
  const { dataset, base } = await heldSnapshot(datasets, request);
  const tags = await datasets.bases.holds(base);
  if (tags.includes(request.label)) return;
  if (tags.length >= HOLDS_MAX)
    throw new ProblemError(
      "limit",
      dataset,
      `a snapshot can have at most ${HOLDS_MAX} holds; release one first`,
    );
  await trees.checkRoomForRecords("a hold");
  await datasets.bases.hold(base, request.label);
}

/** Releases a hold, if there is one. */
export async function releaseHold({ datasets }: VolumeTrees, request: LabelBaseRequest): Promise<void> {
  const { base } = await heldSnapshot(datasets, request);
  await datasets.bases.release(base, request.label);
}

/** A snapshot with holds is not destroyed (V13). */
export async function checkUnheld(datasets: DatasetTree, { dataset, base }: FoundBase): Promise<void> {
  const { holds } = await entryOf(datasets, base);
  if (holds.length > 0) throw new ProblemError("held", dataset, holds.join(", "));
}

function heldSnapshot(datasets: DatasetTree, { base }: LabelBaseRequest): Promise<FoundBase> {
  if (base.isBookmark) throw new RangeError("a bookmark cannot have holds");
  return existingBase(datasets, base);
}
