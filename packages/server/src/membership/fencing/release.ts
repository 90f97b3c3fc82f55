/*
 * Frees the blocks of an owner that is confirmed dead, except for nodes that trees still reach.
 *
 * Each step is one change of bounded size, and leaves every block in exactly one state: free, quarantined under the dead owner, or
 * retained. A release that a crash interrupted can therefore be repeated.
 *
 * A retained block is a tree node. It is not freed when a newer node replaces it, but by the next sweep, which finds it unreachable. A
 * server writes nodes only to its own grants, so an unreachable block elsewhere stays unreachable, and the findings of a sweep remain valid
 * while it runs. They do not cover a grant that the server retires meanwhile, which waits for the next sweep (O11).
 */
import { partitionPoint } from "@holdfast/environment/internal";
import {
  type Extent,
  extentBetween,
  extentEnd,
  extentsOverlap,
  type QuarantineEntry,
} from "@holdfast/alloc-extent/internal";
import type { DrainNotice } from "@holdfast/volume";
import { NOBODY, type VolumeTrees } from "../../commits/volume-trees.ts";

/** Pieces of extents that one change moves at most: each may touch several leaves of several trees. */
const PIECES_PER_CHANGE = 32;

/** Most entries that one change examines. Most retained blocks are still reached and need no work. */
const ENTRIES_PER_CHANGE = 1024;

/** One step of a release. */
export interface ReleaseStep {
  readonly owner: bigint;
  /** Blocks that trees reach, in order: {@link VolumeTrees.reachedElsewhere} at any time since the owner's end was confirmed. */
  readonly reached: readonly bigint[];
  /** Where the step before ended; 0 at first. */
  readonly from: bigint;
  /** Limits the release to the blocks that the owner has drained. */
  readonly drained?: Omit<DrainNotice, "rid">;
}

/** Releases a part of one owner's quarantine. Resolves with the block to continue from, or undefined at the end. */
export async function releaseSome(
  trees: VolumeTrees,
  { owner, reached, from, drained }: ReleaseStep,
): Promise<bigint | undefined> {
  const entries: QuarantineEntry[] = [];
  for await (const entry of trees.quarantined(owner, from)) {
    entries.push(entry);
    if (entries.length === ENTRIES_PER_CHANGE) break;
  }
  let left = PIECES_PER_CHANGE;
  for (const entry of entries) {
    if (trees.isNewlyRetired(entry.extent)) continue;
    if (entry.term >= (drained?.belowTerm ?? Infinity)) continue;
    const pieces = piecesBeside(entry.extent, drained?.doubtful ?? [], reached);
    const staying = owner === NOBODY ? "reached" : "doubtful";
    if (pieces.every(({ kind }) => kind === staying)) continue;
    if (left === 0) return entry.extent.start;
    await trees.unquarantine(entry);
    const now = pieces.slice(0, left);
    left -= now.length;
    for (const { extent, kind } of now) {
      if (kind === "free") await trees.free.add(extent);
      else await trees.quarantine(extent, kind === "reached" ? NOBODY : owner, entry.term);
    }
    const rest = pieces[now.length]?.extent.start;
    if (rest === undefined) continue;
    await trees.quarantine(extentBetween(rest, extentEnd(entry.extent)), owner, entry.term);
    return rest;
  }
  const last = entries.at(-1);
  return last === undefined || entries.length < ENTRIES_PER_CHANGE ? undefined : extentEnd(last.extent);
}

interface Piece {
  readonly extent: Extent;
  readonly kind: "free" | "reached" | "doubtful";
}

/** Splits an extent into its doubtful pieces and those of {@link piecesOf}. `doubtful` is in order. */
function piecesBeside(
  extent: Extent,
  doubtful: readonly Extent[],
  reached: readonly bigint[],
): readonly Piece[] {
  const pieces: Piece[] = [];
  const end = extentEnd(extent);
  let at = extent.start;
  for (const run of doubtful.filter((other) => extentsOverlap(other, extent))) {
    const start = run.start > at ? run.start : at;
    if (start > at) for (const piece of piecesOf(extentBetween(at, start), reached)) pieces.push(piece);
    at = extentEnd(run) < end ? extentEnd(run) : end;
    pieces.push({ extent: extentBetween(start, at), kind: "doubtful" });
  }
  return at < end ? pieces.concat(piecesOf(extentBetween(at, end), reached)) : pieces;
}

/** Splits an extent into the pieces that trees reach and those that they do not. */
function piecesOf(extent: Extent, reached: readonly bigint[]): readonly Piece[] {
  const pieces: Piece[] = [];
  const end = extentEnd(extent);
  let at = extent.start;
  for (let index = firstFrom(reached, at); at < end;) {
    const next = reached[index] ?? end;
    const isReached = next === at;
    let stop = next < end ? next : end;
    if (isReached) for (stop = at; reached[index] === stop && stop < end; index += 1) stop += 1n;
    pieces.push({ extent: extentBetween(at, stop), kind: isReached ? "reached" : "free" });
    at = stop;
  }
  return pieces;
}

/** Index of the first of `sorted` that is not below `from`. */
function firstFrom(sorted: readonly bigint[], from: bigint): number {
  return partitionPoint(sorted.length, (at) => (sorted[at] ?? from) < from);
}
