/* Looks at what a dataset has, for the counts and hints of commands. */
import { HoldfastError } from "@holdfast/environment";
import { DatasetError, type Entry } from "@holdfast/item-store";
import { getValues, PAGE_ITEMS_MAX } from "@holdfast/remote";
import { type AccessScan, type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import { ExitCode, exitCodeFor } from "../exit-codes.ts";

/** True for damage, and for a dataset that is gone or incomplete. A count or a hint is no reason to fail for these. */
export function isUnreadable(error: unknown): boolean {
  return (
    error instanceof DatasetError ||
    (error instanceof HoldfastError && exitCodeFor(error) === ExitCode.damaged)
  );
}

/** The first page of a range; undefined if it cannot be read. */
export async function firstItems(
  access: CommandAccess,
  dataset: string,
  scan: AccessScan,
): Promise<readonly Entry[] | undefined> {
  try {
    for await (const page of access.pages(dataset, scan)) if (page.length > 0) return page;
    return [];
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

/** How many of the keys exist. */
export async function countPresent(
  access: CommandAccess,
  dataset: string,
  keys: readonly Uint8Array[],
): Promise<number> {
  let count = 0;
  if (access.via === "volume at rest") {
    for (const key of keys) if ((await access.get(dataset, key)) !== undefined) count += 1;
    return count;
  }
  const source = { dataset: writtenDataset(dataset), snapshot: undefined };
  for (let start = 0; start < keys.length;) {
    const { values } = await access.call(getValues, {
      source,
      keys: keys.slice(start, start + PAGE_ITEMS_MAX),
    });
    count += values.filter(Boolean).length;
    start += values.length;
  }
  return count;
}
