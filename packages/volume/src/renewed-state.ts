/*
 * The state that a renewal records: it has the evidence that the renewal was given, and spares. The next server releases the blocks.
 *
 * Changed nodes go to blocks that the newest record does not reach and that no process can write to. That record therefore stays valid
 * until the first one of the new generation replaces it, and an interrupted renewal can start from it again.
 */
import { type Extent, extentCovers, ExtentSet } from "@holdfast/alloc-extent/internal";
import type { NodeReader } from "@holdfast/btree";
import type { CommitRecord } from "@holdfast/quorum";
import { firstBlocks, loansOf, repayLoans, withoutBlocks } from "./loans.ts";
import type { NodeBatch } from "./node-store.ts";
import { OfflineTrees } from "./offline-trees.ts";
import type { Suspect } from "./recorded-writers.ts";
import { type Evidence, ownerOf } from "./records/owner-record.ts";
import { sizesFor } from "./sizes.ts";
import { canOpen, orphansAfter, sparesFrom, withSpares } from "./spares.ts";
import { isAbandoned, unusedBlockRuns } from "./unused-block-runs.ts";
import { type OrphanedGrant, ORPHANS_MAX, SPARES_MAX, VolumeState } from "./volume-state.ts";

/** A process whose end a renewal records. */
export interface ConfirmedEnd extends Suspect {
  readonly evidence: Evidence;
}

/** What a renewal starts from. */
export interface TermRenewalSource {
  readonly record: CommitRecord;
  readonly nodes: NodeReader;
  /** The blocks that belong to extents. */
  readonly data: Extent;
  /** Ends that the volume does not record yet. */
  readonly ends: readonly ConfirmedEnd[];
  /** Processes whose end it records. */
  readonly confirmed: ReadonlySet<bigint>;
  /** Takes the changed nodes. The caller writes them before the record. */
  readonly batch: NodeBatch;
  readonly seq: bigint;
}

/** Nodes that taking the spares and the room for nodes may change, beside those of the evidence. */
const TAKING_NODES = 64;

/** Shortest run that takes nodes. Each run that is taken changes nodes itself. */
const ROOM_RUN_BLOCKS_MIN = 16;

/**
 * The payload for the first record of the next generation. It is that of `record` if nothing is to change, or if no block is left for nodes.
 *
 * @throws {@link BlockError} when a tree cannot be read.
 */
export async function renewedState(source: TermRenewalSource): Promise<Uint8Array> {
  const { record, nodes, data, ends, confirmed, batch, seq } = source;
  const found = VolumeState.decode(record.payload);
  if (ends.length === 0 && canOpen(found)) return record.payload;
  const dead = new Set([...confirmed, ...ends.map(({ rid }) => rid)]);
  const former = orphansAfter(found, record);
  if (!canOpen(found) && !former.every((orphan) => isAbandoned(orphan, dead))) return record.payload;
  // A loan from a growth that was never completed lies behind the end.
  const orphans = former.filter((orphan) => extentCovers(data, orphan));
  const state = { ...found, orphans, metadataGrants: [], isResigned: true };
  const trees = new OfflineTrees(state, nodes, data);
  await repayLoans(trees, loansOf(state));
  const evictions = await recordEnds(trees, ends);

  const sizes = sizesFor(BigInt(data.lengthBlocks));
  const { grantBlocks, sparesCount } = sizes;
  const roomBlocks = trees.dirtyNodeCount + TAKING_NODES;
  const wish = { blocks: roomBlocks + sparesCount * grantBlocks, runBlocks: grantBlocks / 2 };
  const runs = await unusedBlockRuns({ state, nodes, data, dead }, wish);
  // The shortest first: a spare needs a long one.
  const forRoom = runs.filter(({ lengthBlocks }) => lengthBlocks >= ROOM_RUN_BLOCKS_MIN).toReversed();
  const room = firstBlocks(forRoom, roomBlocks);
  let { spares } = state;
  if (spares.length === 0) {
    const unused = withoutBlocks(orphans, room).slice(0, ORPHANS_MAX);
    const payload = await withSpares(VolumeState.encode({ ...state, orphans: unused }), {
      nodes,
      grantBlocks,
    });
    ({ spares } = VolumeState.decode(payload));
  }
  if (spares.length === 0) spares = sparesFrom(withoutBlocks(runs, room), sizes);

  await repayLoans(trees, [...spares, ...room]);
  for (const extent of room) await trees.quarantine(extent, 0n, record.term);
  const kept = await fewerOrphans(trees, withoutBlocks(orphans, [...spares, ...room]), dead);
  if (trees.dirtyNodeCount > new ExtentSet(room).blockCount) return record.payload;
  return VolumeState.encode({
    ...state,
    ...(await trees.flush(batch, room, seq)),
    evictGeneration: state.evictGeneration + BigInt(evictions),
    spares,
    orphans: kept,
  });
}

/** Moves abandoned orphans into the quarantine, if the list has no room for the grants of further servers. */
async function fewerOrphans(
  trees: OfflineTrees,
  orphans: readonly OrphanedGrant[],
  dead: ReadonlySet<bigint>,
): Promise<readonly OrphanedGrant[]> {
  if (orphans.length + SPARES_MAX <= ORPHANS_MAX) return orphans;
  for (const { start, lengthBlocks, term } of orphans.filter((orphan) => isAbandoned(orphan, dead)))
    await trees.quarantine({ start, lengthBlocks }, 0n, term);
  return orphans.filter((orphan) => !isAbandoned(orphan, dead));
}

/** Records the evidence. A member is marked as evicted, and the next server replays its journal. Returns the number of such members. */
async function recordEnds({ members }: OfflineTrees, ends: readonly ConfirmedEnd[]): Promise<number> {
  let evictions = 0;
  for (const end of ends) {
    const { rid, evidence } = end;
    const owner = (await members.owner(rid)) ?? ownerOf(end, { wallMs: Number(evidence.atMs), evidence });
    await members.putOwner(rid, { ...owner, evidence });
    const member = await members.living(rid);
    if (member === undefined) continue;
    await members.put(rid, { ...member, isEvicted: true });
    evictions += 1;
  }
  return evictions;
}
