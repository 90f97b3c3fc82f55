/*
 * Attributes each block of a volume to one use, and each byte of a segment to one dataset, as of one moment. Commits wait only for the
 * totals.
 */
import { ASIDE_LEVEL, groupCutOf, type ManifestView, segmentsOf } from "@holdfast/compaction/internal";
import { BLOCK_BYTES, type BlockDevice } from "@holdfast/environment";
import { type SegmentRef, StaleSegmentError } from "@holdfast/segment";
import { sizesFor, type VolumeSpace } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { spaceUse } from "../space/space-use.ts";
import { divideSegment, isMixed, ownerOf } from "./segment-owners.ts";
import type { SegmentRows } from "./segment-rows.ts";
import type { Piece } from "./sharing.ts";

/** A volume, served or at rest. */
export interface AccountSources {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** Runs the callback while no change is being made. */
  readonly read: <T>(look: (trees: VolumeTrees) => Promise<T>) => Promise<T>;
  /** Yields to other work. It throws to abort the account. */
  readonly pause: () => Promise<void>;
}

/** The space usage of a volume at one point in time. */
export interface Census {
  readonly view: ManifestView;
  readonly totals: Omit<VolumeSpace, "datasets" | "datasetBytes" | "freeingBytes" | "otherBytes">;
  /** The pieces by dataset, and then by the cut of their group; Infinity for live segments. */
  readonly pieces: ReadonlyMap<bigint, ReadonlyMap<number, readonly Piece[]>>;
}

/** The segments that are counted before yielding: about a millisecond of work. */
const SEGMENTS_PER_ITERATION = 1024;

/** Takes the census. If a segment is replaced before it is read, the census restarts and reuses its results for the other segments. */
export async function takeCensus(sources: AccountSources, segments: SegmentRows): Promise<Census> {
  const divided = new Map<bigint, ReadonlyMap<bigint, number>>();
  const ownersOf = async (ref: SegmentRef): Promise<Iterable<readonly [bigint, number]>> => {
    if (!isMixed(ref)) return [[ownerOf(ref.first), ref.extent.lengthBlocks * BLOCK_BYTES]];
    const owners = divided.get(ref.id) ?? (await divideSegment(ref, segments));
    divided.set(ref.id, owners);
    await sources.pause();
    return owners;
  };
  for (;;) {
    const { view, totals } = await sources.read(totalsOf);
    const pieces = new Map<bigint, Map<number, Piece[]>>();
    try {
      // Level 0 comes first, since its segments are replaced soonest.
      for (const [index, ref] of segmentsOf(view).entries()) {
        if (index % SEGMENTS_PER_ITERATION === 0) await sources.pause();
        for (const [dataset, bytes] of await ownersOf(ref)) enter(pieces, dataset, { ref, bytes });
      }
      return { view, totals, pieces };
    } catch (error) {
      if (!(error instanceof StaleSegmentError)) throw error;
      await viewAfter(sources, error);
    }
  }
}

/**
 * Returns the current manifest.
 * @throws `error` if the manifest still lists the segment, which means that the segment is damaged.
 */
export async function viewAfter({ read }: AccountSources, error: StaleSegmentError): Promise<ManifestView> {
  const view = await read((trees) => trees.manifest.view());
  if (segmentsOf(view).some(({ id }) => id === error.facts.segment)) throw error;
  return view;
}

function enter(pieces: Map<bigint, Map<number, Piece[]>>, dataset: bigint, piece: Piece): void {
  const group = piece.ref.level === ASIDE_LEVEL ? groupCutOf(piece.ref) : Infinity;
  const groups = pieces.getOrInsertComputed(dataset, () => new Map());
  groups.getOrInsert(group, []).push(piece);
}

async function totalsOf(trees: VolumeTrees): Promise<Omit<Census, "pieces">> {
  const { start, lengthBlocks } = trees.data;
  const view = await trees.manifest.view();
  const used = await spaceUse(trees, view, start);
  const stores = await trees.objects.stores.list();
  const { freeBlocks } = trees.free;
  const totals = {
    totalBytes: lengthBlocks * BLOCK_BYTES,
    reservedBytes: Math.min(freeBlocks, sizesFor(BigInt(lengthBlocks)).kept.data) * BLOCK_BYTES,
    freeBytes: freeBlocks * BLOCK_BYTES,
    objectBytes: used.objects * BLOCK_BYTES,
    stagedBytes: view.stagedBlocks * BLOCK_BYTES,
    journalBytes: used.journals * BLOCK_BYTES,
    grantedBytes: used.granted * BLOCK_BYTES,
    metadataBytes: used.metadata * BLOCK_BYTES,
    quarantinedBytes: used.quarantine * BLOCK_BYTES,
    stores: stores.map(({ name, counts }) => ({ name, usedBytes: counts.blocks * BLOCK_BYTES })),
  };
  return { view, totals };
}
