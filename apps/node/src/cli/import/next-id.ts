/* Carries the state of `allocateIds` from an export to an import, so that new ids do not overwrite imported items. */
import { allocateIds, describeDatasets } from "@holdfast/remote";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";

/** The most that one call allocates. */
const STEP_IDS = BigInt(Number.MAX_SAFE_INTEGER);

/** The first id that the dataset has not allocated. */
export async function nextIdOf(access: CommandAccess, name: string): Promise<bigint> {
  const { infos } = await access.call(describeDatasets, { name, recursive: false });
  return infos[0]?.nextId ?? 1n;
}

/** Uses up the ids below `wanted`. Ids never go back. */
export async function skipIdsBelow(access: CommandAccess, name: string, wanted: bigint): Promise<void> {
  const dataset = writtenDataset(name);
  for (let next = await nextIdOf(access, name); next < wanted;) {
    const count = wanted - next < STEP_IDS ? wanted - next : STEP_IDS;
    next = (await access.call(allocateIds, { dataset, count: Number(count), pooled: false })).first + count;
  }
}
