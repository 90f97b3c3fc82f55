import type { Member } from "@holdfast/member";
import { hasCode } from "../objects/store-access.ts";

/** The dataset of contending clients and pacers, in runs that take snapshots of it. */
export const SIDE_DATASET = "side";

/** Creates that dataset unless another member has, and returns its number. */
export async function makeSideDataset(member: Member): Promise<bigint> {
  const dataset = await member.createDataset(SIDE_DATASET).catch((error: unknown) => {
    if (!hasCode(error, "DATASET_EXISTS")) throw error;
    return member.dataset(SIDE_DATASET);
  });
  return (await dataset.info()).id;
}
