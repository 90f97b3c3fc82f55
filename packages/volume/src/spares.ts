/*
 * Creates spares during a renewal, for a volume that has none left. At that time the owners of all orphans are confirmed dead or have
 * drained, so an orphan that no tree reaches can be reused.
 */
import type { Extent } from "@holdfast/alloc-extent";
import type { NodeReader } from "@holdfast/btree";
import type { CommitRecord } from "@holdfast/quorum";
import type { VolumeSizes } from "./sizes.ts";
import { reachedBy } from "./unused-block-runs.ts";
import { ORPHANS_MAX, type OrphanedGrant, SPARES_MAX, VolumeState } from "./volume-state.ts";

/** Options of {@link withSpares}. */
export interface SparesOptions {
  readonly nodes: NodeReader;
  /** Blocks of a spare. */
  readonly grantBlocks: number;
}

/**
 * The encoded state with spares made of orphans; as it is when there is a spare.
 *
 * @throws {@link BlockError} when a tree cannot be read.
 */
export async function withSpares(
  payload: Uint8Array,
  { nodes, grantBlocks }: SparesOptions,
): Promise<Uint8Array> {
  const state = VolumeState.decode(payload);
  if (state.spares.length > 0) return payload;
  const reached = await reachedBy(state, nodes);
  const isSpare = (orphan: OrphanedGrant): boolean =>
    orphan.lengthBlocks * 2 >= grantBlocks && !reached.overlaps(orphan);
  const taken = state.orphans.filter(isSpare).slice(0, SPARES_MAX);
  return VolumeState.encode({
    ...state,
    spares: taken.map(({ start, lengthBlocks }) => ({ start, lengthBlocks })),
    orphans: state.orphans.filter((orphan) => !taken.includes(orphan)),
  });
}

/** Cuts spares out of unused runs. A run that is too short for a server's second commit gives none. */
export function sparesFrom(
  runs: readonly Extent[],
  { grantBlocks, sparesCount }: Pick<VolumeSizes, "grantBlocks" | "sparesCount">,
): readonly Extent[] {
  const spares: Extent[] = [];
  for (const { start, lengthBlocks } of runs) {
    for (let at = 0; (lengthBlocks - at) * 2 >= grantBlocks && spares.length < sparesCount; at += grantBlocks)
      spares.push({ start: start + BigInt(at), lengthBlocks: Math.min(grantBlocks, lengthBlocks - at) });
  }
  return spares;
}

/** The orphans of a state, once the reign of the server that recorded it is over. */
export function orphansAfter(
  { orphans, metadataGrants, isResigned }: VolumeState,
  { writer, term }: Pick<CommitRecord, "writer" | "term">,
): readonly OrphanedGrant[] {
  const former = { owner: writer, term, isDrained: isResigned };
  return [
    ...orphans,
    ...metadataGrants.map(({ start, lengthBlocks }) => ({ start, lengthBlocks, ...former })),
  ];
}

/** True if any server can record its opening after this state. */
export function canOpen({ spares, orphans, metadataGrants }: VolumeState): boolean {
  return spares.length > 0 && orphans.length + metadataGrants.length <= ORPHANS_MAX;
}
