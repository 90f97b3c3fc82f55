/* The data that a backup file does not contain. */
import { HoldfastError } from "@holdfast/environment";
import type { MemberCalls } from "@holdfast/member/internal";

/** The kinds of data that a backup omits. */
export const LEFT_BEHIND: readonly string[] = [
  "snapshots",
  "bookmarks",
  "holds",
  "locks",
  "ephemeral items",
  "contents of caches",
];

/** {@link LEFT_BEHIND} as a note for the user. */
export const LEFT_BEHIND_NOTE: string = `note: a backup has no ${LEFT_BEHIND.slice(0, -1).join(", ")} or ${LEFT_BEHIND.at(-1)}`;

/** The snapshots of this many datasets are listed concurrently. */
const LISTED_AT_ONCE = 16;

const GONE: ReadonlySet<string> = new Set(["ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED"]);

/** Counts the snapshots of all datasets, except ephemeral ones. It opens each dataset, so call it once the backup has accepted their number. */
export async function countSnapshots(
  volume: Pick<MemberCalls, "dataset" | "datasets">,
  signal: AbortSignal | undefined,
): Promise<number> {
  const countOf = async (name: string): Promise<number> => {
    try {
      const snapshots = await (await volume.dataset(name, { signal })).snapshots({ signal });
      return snapshots.filter(({ isEphemeral }) => isEphemeral !== true).length;
    } catch (error) {
      if (error instanceof HoldfastError && GONE.has(error.code)) return 0;
      throw error;
    }
  };
  const names = await volume.datasets({ signal });
  let total = 0;
  for (let at = 0; at < names.length; at += LISTED_AT_ONCE)
    for (const count of await Promise.all(names.slice(at, at + LISTED_AT_ONCE).map(countOf))) total += count;
  return total;
}
