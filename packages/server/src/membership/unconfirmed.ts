/*
 * The processes that the volume does not record as dead: members, former members without evidence of death, and servers that died before
 * their own member had joined.
 */
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** The rids of all processes that may still write. */
export async function possibleWriters(trees: VolumeTrees): Promise<ReadonlySet<bigint>> {
  const [members, owners] = [await trees.members.list(), await trees.members.owners()];
  const unconfirmed = [...owners].filter(([, { evidence }]) => evidence.kind === "none").map(([rid]) => rid);
  const servers = trees.state.orphans.filter(({ isDrained }) => !isDrained).map(({ owner }) => owner);
  return new Set([...members.keys(), ...unconfirmed, ...servers]);
}
