/* `holdfast snapshot`, `bookmark`, `hold` and `release`. */
import type { BookmarkInfo, SnapshotInfo } from "@holdfast/item-store";
import {
  createBookmark,
  destroyBookmark,
  destroySnapshot,
  nameWithin,
  parseSecondVersion,
  parseVersion,
  setHold,
  type Sign,
  takeSnapshots,
  versionText,
} from "@holdfast/remote";
import { NotFoundError, tableOr, timeText, UsageError } from "@holdfast/text";
import { findBookmarks, findSnapshots, forEachOf, parseSelection } from "../options/find-moments.ts";
import { print } from "../output/output.ts";
import { withAccess, withReadAccess } from "../reach/reach.ts";
import type { DatasetCommand } from "./dataset.ts";

/** A snapshot and the tag of a hold, as they were typed. */
export interface HoldWords {
  readonly snapshot: string;
  readonly tag: string;
}

/** Takes snapshots of one moment. */
export function runSnapshotCreate(
  { url, isJson, reach, recursive }: DatasetCommand,
  words: readonly string[],
): Promise<void> {
  const moments = words.map((word) => parseVersion(word));
  const [name = "", other] = new Set(moments.map((moment) => moment.name));
  if (other !== undefined)
    throw new UsageError(
      `snapshots that are taken together must have the same name, not "${name}" and "${other}"`,
    );
  const datasets = [...new Set(moments.map(({ dataset }) => dataset))];
  return withAccess(url, reach, async (access) => {
    const { found: snapshots } = await access.call(takeSnapshots, { datasets, name, recursive });
    await print(
      isJson,
      { snapshots },
      snapshots.map((snapshot) => `created snapshot "${versionText(snapshot)}"`),
    );
  });
}

/** Lists snapshots. */
export function runSnapshotList(
  { url, isJson, reach, recursive }: DatasetCommand,
  word: string | undefined,
): Promise<void> {
  const selection = { ...parseSelection(word, "@"), recursive };
  return withReadAccess(url, reach, async (access) => {
    const snapshots = await findSnapshots(access, selection);
    const rows = snapshots.map((snapshot) => [...cellsOf(snapshot, "@"), snapshot.holds.join(", ")]);
    await print(
      isJson,
      { snapshots },
      tableOr("no snapshots", ["SNAPSHOT", "CREATED", "GUID", "HOLDS"], rows),
    );
  });
}

/** Destroys a snapshot, if the operator has confirmed it. */
export function runSnapshotDestroy(
  { url, isJson, reach, recursive, isConfirmed }: DatasetCommand,
  word: string,
): Promise<void> {
  const { dataset, name } = parseVersion(word);
  const what = `snapshot "${word}"${recursive ? " and those of its name below it" : ""}`;
  if (!isConfirmed)
    throw new UsageError(
      `this would delete the ${what} from ${url}, and cannot be undone. Nothing was done; add --yes to destroy it`,
    );
  return withAccess(url, reach, async (access) => {
    await access.call(destroySnapshot, { dataset, name, recursive });
    await print(isJson, { dataset, name }, [`destroyed ${what}`]);
  });
}

/** Makes a bookmark of a snapshot or of another bookmark; by default under the same name. */
export function runBookmarkCreate(
  { url, isJson, reach }: DatasetCommand,
  words: { readonly source: string; readonly name: string | undefined },
): Promise<void> {
  const source = parseVersion(words.source, ["@", "#"]);
  const target = parseSecondVersion(words.name ?? source.name, source, "#");
  return withAccess(url, reach, async (access) => {
    const bookmark = await access.call(createBookmark, { ...target, source: nameWithin(source) });
    await print(isJson, bookmark, [`created bookmark "${versionText(target)}"`]);
  });
}

/** Lists bookmarks. */
export function runBookmarkList(
  { url, isJson, reach, recursive }: DatasetCommand,
  word: string | undefined,
): Promise<void> {
  const selection = { ...parseSelection(word, "#"), recursive };
  return withReadAccess(url, reach, async (access) => {
    const bookmarks = await findBookmarks(access, selection);
    const rows = bookmarks.map((bookmark) => cellsOf(bookmark, "#"));
    await print(isJson, { bookmarks }, tableOr("no bookmarks", ["BOOKMARK", "CREATED", "GUID"], rows));
  });
}

/** Destroys a bookmark. It keeps no values, so this needs no confirmation. */
export function runBookmarkDestroy({ url, isJson, reach }: DatasetCommand, word: string): Promise<void> {
  const { dataset, name } = parseVersion(word, ["#"]);
  return withAccess(url, reach, async (access) => {
    await access.call(destroyBookmark, { dataset, name });
    await print(isJson, { dataset, name }, [`destroyed bookmark "${word}"`]);
  });
}

/** Holds snapshots. */
export function runHold(
  { url, isJson, reach, recursive }: DatasetCommand,
  { snapshot, tag }: HoldWords,
): Promise<void> {
  const selection = { ...parseVersion(snapshot), recursive };
  return withAccess(url, reach, async (access) => {
    const snapshots = await findSnapshots(access, selection);
    const holds = snapshots.map(({ dataset, name, guid }) => ({ dataset, name, guid, tag }));
    await forEachOf(holds, (hold) => access.call(setHold, { ...hold, isHeld: true }));
    await print(isJson, { holds }, holdLines("put", holds));
  });
}

/** Releases holds. A tag that holds nothing is an error, since it is probably mistyped. */
export function runRelease(
  { url, isJson, reach, recursive }: DatasetCommand,
  { snapshot, tag }: HoldWords,
): Promise<void> {
  const selection = { ...parseVersion(snapshot), recursive };
  return withAccess(url, reach, async (access) => {
    const holds = holdsOf(await findSnapshots(access, selection)).filter((hold) => hold.tag === tag);
    if (holds.length === 0)
      throw new NotFoundError(`"${snapshot}" has no hold "${tag}"; "holdfast hold list" shows the holds`);
    await forEachOf(holds, (hold) => access.call(setHold, { ...hold, isHeld: false }));
    await print(isJson, { holds }, holdLines("released", holds));
  });
}

/** Lists holds. */
export function runHoldList(
  { url, isJson, reach, recursive }: DatasetCommand,
  word: string | undefined,
): Promise<void> {
  const selection = { ...parseSelection(word, "@"), recursive };
  return withReadAccess(url, reach, async (access) => {
    const holds = holdsOf(await findSnapshots(access, selection));
    const rows = holds.map((hold) => [versionText(hold), hold.tag]);
    await print(isJson, { holds }, tableOr("no holds", ["SNAPSHOT", "TAG"], rows));
  });
}

type Hold = Record<"dataset" | "name" | "guid" | "tag", string>;

function holdLines(verb: string, holds: readonly Hold[]): readonly string[] {
  return holds.map((hold) => `${verb} the hold "${hold.tag}" on "${versionText(hold)}"`);
}

function holdsOf(snapshots: readonly SnapshotInfo[]): readonly Hold[] {
  return snapshots.flatMap(({ dataset, name, guid, holds }) =>
    holds.map((tag) => ({ dataset, name, guid, tag })),
  );
}

function cellsOf(info: BookmarkInfo, sign: Sign): readonly string[] {
  return [versionText({ ...info, sign }), timeText(info.createdMs), info.guid];
}
