/* Finds the snapshots and bookmarks that the words of a command mean. */
import { invariant } from "@holdfast/environment";
import { type BookmarkInfo, SnapshotError, type SnapshotInfo } from "@holdfast/item-store";
import {
  describeDatasets,
  listBookmarks,
  type ListCall,
  listSnapshots,
  parseVersion,
  type Sign,
  versionText,
  type WrittenVersion,
} from "@holdfast/remote";
import type { CommandAccess } from "@holdfast/volume-node";
import { ExitCode, exitCodeFor } from "../exit-codes.ts";

/** Without a dataset, all datasets; without a name, all their moments. */
export interface Selection {
  readonly dataset?: string | undefined;
  readonly name?: string;
  readonly recursive?: boolean;
}

/** Limit on concurrent requests. They share the server's commits and checks. */
const WIDTH = 32;

/** Reads DATASET, a moment, or no word. */
export function parseSelection(word: string | undefined, sign: Sign): Selection {
  return word !== undefined && /[@#]/.test(word) ? parseVersion(word, [sign]) : { dataset: word };
}

/** Snapshots by dataset, oldest first. @throws {@link SnapshotError} when a name matches none. */
export function findSnapshots(access: CommandAccess, selection: Selection): Promise<readonly SnapshotInfo[]> {
  return find(access, selection, { list: listSnapshots, code: "ERR_HOLDFAST_SNAPSHOT_UNKNOWN" });
}

/** The same for bookmarks. */
export function findBookmarks(access: CommandAccess, selection: Selection): Promise<readonly BookmarkInfo[]> {
  return find(access, selection, { list: listBookmarks, code: "ERR_HOLDFAST_BOOKMARK_UNKNOWN" });
}

/** The identity that a name has now. */
export async function guidOf(access: CommandAccess, moment: WrittenVersion): Promise<string> {
  const [found] = await (moment.sign === "@" ? findSnapshots : findBookmarks)(access, moment);
  invariant(found !== undefined, "a name that matches nothing is refused");
  return found.guid;
}

/** The source for a paged scan. A snapshot is pinned by its GUID, so that another snapshot of the same name cannot continue the scan. */
export async function pinnedSource(access: CommandAccess, source: string): Promise<string> {
  if (!source.includes("@")) return source;
  const moment = parseVersion(source);
  return `${versionText(moment)}@${await guidOf(access, moment)}`;
}

/** Makes a request for each item, several at a time. The results are in the order of the items. */
export async function forEachOf<T, R>(items: readonly T[], request: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += WIDTH)
    results.push(...(await Promise.all(items.slice(start, start + WIDTH).map(request))));
  return results;
}

async function find<Info extends BookmarkInfo>(
  access: CommandAccess,
  { dataset, name, recursive = false }: Selection,
  { list, code }: { readonly list: ListCall<Info>; readonly code: SnapshotError["code"] },
): Promise<readonly Info[]> {
  const { infos } = await access.call(describeDatasets, { name: dataset, recursive });
  const lists = await forEachOf(infos, async (info) => {
    try {
      return (await access.call(list, { dataset: info.name })).found;
    } catch (error) {
      // A dataset that the user did not name may have been destroyed since it was listed.
      if (info.name !== dataset && exitCodeFor(error) === ExitCode.notFound) return [];
      throw error;
    }
  });
  if (dataset === undefined || name === undefined) return lists.flat();
  const found = lists.flat().filter((info) => info.name === name);
  if (found.length === 0) throw new SnapshotError(code, { dataset, name });
  return found;
}
