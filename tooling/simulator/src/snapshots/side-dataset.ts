import type { Dataset, Member } from "@holdfast/member";
import { hasCode } from "../objects/store-access.ts";
import type { RunConfig } from "../plan/run-config.ts";

/** The dataset of contending clients and pacers, in runs where it needs a name. */
export const SIDE_DATASET = "side";

/** Snapshots are taken by name. A repair takes the rows of a dataset without a name for those of a destroyed one, and gives them up. */
export function needsSideDataset({ snapshots, damage, contenderCount }: RunConfig): boolean {
  return snapshots.cutClientCount > 0 || (damage === "anything" && contenderCount > 0);
}

/** Creates that dataset unless another member has, and returns its number. */
export async function makeSideDataset(member: Member): Promise<bigint> {
  return (await (await openOrCreate(member, SIDE_DATASET)).info()).id;
}

/** Creates a dataset, or opens the one that another member has created. */
export function openOrCreate(member: Member, name: string): Promise<Dataset> {
  return member.createDataset(name).catch((error: unknown) => {
    if (!hasCode(error, "DATASET_EXISTS")) throw error;
    return member.dataset(name);
  });
}
