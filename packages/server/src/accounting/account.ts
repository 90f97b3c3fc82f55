/*
 * Reports how a volume's space is used (docs/reference/open-volume.md). Names are read after the blocks are counted:
 * data whose name was removed by then counts as being freed, so the sum stays exact.
 */
import type { ManifestView } from "@holdfast/compaction";
import { BLOCK_BYTES, DeviceError } from "@holdfast/environment";
import { StaleSegmentError } from "@holdfast/segment";
import type { BaseRecord, DatasetSpace, DatasetTree, VolumeSpace } from "@holdfast/volume";
import { addTo, sumOf } from "./apportion.ts";
import { type AccountSources, type Census, takeCensus, viewAfter } from "./census.ts";
import { NO_DATASET, ownerOf } from "./segment-owners.ts";
import { SegmentRows } from "./segment-rows.ts";
import { Divider, type Division, type Share, type Stratum } from "./sharing.ts";

interface Named {
  readonly id: bigint;
  readonly name: string;
}

/** A dataset with its snapshots and bookmarks, oldest first. */
export interface Holder extends Named {
  readonly isReceiving?: boolean;
  readonly bookmarks?: readonly BaseRecord[];
  readonly snapshots: readonly BaseRecord[];
}

/** The number of datasets and snapshots that are read in one batch. Commits wait during a batch. */
const RECORDS_PER_BATCH = 256;

/** The options for a report of how a volume's space is used (an account). */
export interface AccountOptions {
  readonly isExact: boolean;
  /**
   * True if a dataset may have writes from before the request that are still only in journals, so that the report lacks
   * them.
   */
  readonly isBehind?: (dataset: bigint) => boolean;
  /** The datasets of a volume of format 1, which has no tree of them. */
  readonly unrecorded?: readonly Named[] | undefined;
}

/** Attributes each byte of a volume to exactly one holder. */
export async function accountFor(
  sources: AccountSources,
  { isExact, isBehind, unrecorded }: AccountOptions,
): Promise<VolumeSpace> {
  const segments = new SegmentRows(sources);
  const census = await takeCensus(sources, segments);
  const { view, totals } = census;
  const holders: readonly Holder[] =
    unrecorded?.map((dataset) => ({ ...dataset, snapshots: [] })) ?? (await holdersOf(sources));
  const dividerOf = (some: readonly Holder[]): Divider =>
    new Divider({
      isExact,
      view,
      segments,
      totalBytes: sumOf(some, ({ id }) => datasetSizeInBytes(id, census)),
      pause: sources.pause,
      viewAfter: (error) => viewAfter(sources, error),
    });
  const divider = dividerOf(holders.filter(({ snapshots }) => snapshots.length > 0));
  // The search for replaced rows has its own budget of rows to read. Otherwise it could use up the budget of the other
  // figures, which would then be estimated from samples.
  const searcher = dividerOf(holders);
  const staged = stagedBytesOf(view);
  const datasets: DatasetSpace[] = [];
  for (const holder of holders) {
    const divisions: Division[] = [];
    const strata = strataOf(holder, census);
    for (const stratum of strata) divisions.push(await divider.divide(stratum));
    const space = spaceOf(holder, divisions);
    const replacedBytes = await replacedBytesOf(strata, searcher);
    datasets.push({
      ...space,
      ...(replacedBytes !== undefined && { replacedBytes: Math.min(replacedBytes, space.aloneBytes) }),
      isEstimate: isBehind?.(holder.id) === true || divisions.some(({ isEstimate }) => isEstimate),
      stagedBytes: staged.get(holder.id) ?? 0,
    });
  }
  datasets.sort((a, b) => (a.name < b.name ? -1 : 1));
  const { nextDataset } = await sources.read((trees) => trees.datasets.ledger());
  const named = new Set(holders.map(({ id }) => id));
  const owners = [...census.pieces.keys()];
  const foreign = owners.filter((id) => !named.has(id) && (id === NO_DATASET || id >= nextDataset));
  const otherBytes = sumOf(foreign, (id) => datasetSizeInBytes(id, census));
  const datasetBytes = sumOf(datasets, ({ usedBytes }) => usedBytes);
  const freeingBytes = sumOf(owners, (id) => datasetSizeInBytes(id, census)) - datasetBytes - otherBytes;
  return { ...totals, datasetBytes, freeingBytes, otherBytes, datasets };
}

/**
 * The bytes in the live segments that neither a snapshot nor the present state can see. Undefined if a segment is
 * damaged, which must not fail the other figures.
 */
async function replacedBytesOf(strata: readonly Stratum[], searcher: Divider): Promise<number | undefined> {
  const live = strata.find(({ group }) => group === Infinity);
  if (live === undefined) return 0;
  try {
    const { shares } = await searcher.divide({ ...live, findsReplaced: true });
    return sumOf(shares, ({ first, last, bytes }) => (first > last ? bytes : 0));
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

/** True for the error of a damaged segment or a bad sector, as met while measuring the volume's space usage. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof StaleSegmentError || error instanceof DeviceError;
}

/** Lists all datasets in batches, so that commits can continue in between. */
export async function holdersOf({ read, pause }: AccountSources): Promise<readonly Holder[]> {
  const holders: Holder[] = [];
  for (;;) {
    const some = await read(({ datasets }) => holdersAfter(holders.at(-1)?.id, datasets));
    if (some.length === 0) return holders;
    holders.push(...some);
    await pause();
  }
}

async function holdersAfter(after: bigint | undefined, tree: DatasetTree): Promise<readonly Holder[]> {
  const holders: Holder[] = [];
  let records = 0;
  for await (const { id, name, isReceiving } of tree.all(after)) {
    const bases = await tree.bases.decidedOf(id);
    holders.push({
      id,
      name,
      isReceiving,
      bookmarks: bases.filter(({ kind }) => kind === "bookmark"),
      snapshots: bases.filter(({ kind }) => kind === "snapshot"),
    });
    records += 1 + bases.length;
    if (records >= RECORDS_PER_BATCH) break;
  }
  return holders;
}

/**
 * Divides a dataset's segments into strata: the live segments, and those set aside for each snapshot. Those of
 * destroyed snapshots are left out.
 */
function strataOf({ id, snapshots }: Holder, census: Census): readonly Stratum[] {
  const cuts = snapshots.map(({ cut }) => cut);
  return [...(census.pieces.get(id) ?? [])]
    .filter(([group]) => group === Infinity || cuts.includes(group))
    .map(([group, pieces]) => ({ dataset: id, cuts, group, pieces }));
}

/** The bytes that the segments of a dataset and of its snapshots occupy. */
export function datasetSizeInBytes(dataset: bigint, { pieces }: Census): number {
  return sumOf([...(pieces.get(dataset)?.values() ?? [])].flat(), ({ bytes }) => bytes);
}

function stagedBytesOf({ staged }: ManifestView): ReadonlyMap<bigint, number> {
  const bytes = new Map<bigint, number>();
  for (const run of staged.values()) {
    const ref = run.get(0);
    if (ref !== undefined) addTo(bytes, ownerOf(ref.first), run.blocks * BLOCK_BYTES);
  }
  return bytes;
}

function spaceOf(
  holder: Holder,
  divisions: readonly Division[],
): Omit<DatasetSpace, "stagedBytes" | "isEstimate"> {
  const shares = divisions.flatMap((division) => division.shares);
  const present = holder.snapshots.length;
  const bytesWhere = (counts: (share: Share) => boolean): number =>
    sumOf(shares, (share) => (counts(share) ? share.bytes : 0));
  const sharedBy = (moment: number): number =>
    bytesWhere(({ first, last }) => first < last && first <= moment && moment <= last);
  return {
    name: holder.name,
    usedBytes: bytesWhere(() => true),
    aloneBytes: bytesWhere(({ first, last }) => first === present || first > last),
    sharedBytes: sharedBy(present),
    snapshotBytes: bytesWhere(({ first, last }) => first <= last && last < present),
    snapshots: holder.snapshots.map(({ name, guid }, moment) => ({
      name,
      guid,
      aloneBytes: bytesWhere(({ first, last }) => first === moment && last === moment),
      sharedBytes: sharedBy(moment),
    })),
  };
}
