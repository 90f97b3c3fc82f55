import type { Dataset, Member } from "@holdfast/member";
import { hasCode } from "../objects/store-access.ts";

/** The dataset of contending clients and pacers, in runs that take snapshots of it. */
export const SIDE_DATASET = "side";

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
