/* The calls on snapshots, bookmarks, holds and the changes between two moments. */
import {
  type BookmarkInfo,
  type ChangedEntry,
  type ChangesEstimate,
  type SnapshotInfo,
  USER_KEY_BYTES_MAX,
} from "@holdfast/item-store/internal";
import { binary, bool, openMessage, optional, uint53 } from "@holdfast/wire-format/internal";
import { LOCAL_LIMITS, MESSAGE_ITEMS_MAX } from "../limits.ts";
import { type Base, IN_DATASET, type InDataset } from "../messages/in-dataset.ts";
import { SentChange } from "../messages/item-messages.ts";
import { listOf, Nothing, Word } from "../messages/kinds.ts";
import { subtreeOf, toManage, toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

/** Asks for one page of changes. The GUIDs make all pages belong to the same two moments. */
export interface ChangesRequest extends InDataset {
  readonly from: string | undefined;
  readonly fromGuid: string | undefined;
  readonly to: string;
  readonly toGuid: string | undefined;
  readonly after: Uint8Array | undefined;
  readonly prefix: Uint8Array | undefined;
  readonly limit: number;
}

const BASE = { ...IN_DATASET, name: Word, guid: optional(Word) };
const MOMENT = { dataset: Word, name: Word, guid: Word, creation: uint53, createdMs: uint53 };
const Bookmark = openMessage<BookmarkInfo>("BookmarkInfo", MOMENT);
const Snapshot = openMessage<Omit<SnapshotInfo, "isEphemeral">>("SnapshotInfo", {
  ...MOMENT,
  holds: listOf(Word),
});
const Snapshots = openMessage<{ found: readonly SnapshotInfo[] }>("Snapshots", { found: listOf(Snapshot) });
const Bound = optional(binary(USER_KEY_BYTES_MAX));
const Changes = openMessage<ChangesRequest>("ReadChanges", {
  ...IN_DATASET,
  from: optional(Word),
  fromGuid: optional(Word),
  to: Word,
  toGuid: optional(Word),
  after: Bound,
  prefix: Bound,
  limit: uint53,
});

/** Lists the snapshots or the bookmarks of a dataset. */
export type ListCall<Info> = Call<InDataset, { found: readonly Info[] }>;

/** Takes snapshots of one moment. */
export const takeSnapshots: Call<
  { datasets: readonly string[]; name: string; recursive: boolean },
  { found: readonly SnapshotInfo[] }
> = {
  command: 40,
  kind: "write",
  isBulk: true,
  request: openMessage("TakeSnapshots", { datasets: listOf(Word), name: Word, recursive: bool }),
  reply: Snapshots,
  needs: ({ datasets, recursive }) =>
    datasets.flatMap((name) => subtreeOf(name, { recursive })).map((name) => toWrite("dataset", name)),
  run: async ({ datasets, name, recursive }, { client: { volume } }) => ({
    found: await volume.snapshot(datasets, name, { recursive }),
  }),
};

/** Takes a snapshot of the dataset of a handle, and with `recursive` of those below it. */
export const takeSnapshot: Call<InDataset & { name: string; recursive: boolean }, SnapshotInfo> = {
  command: 177,
  kind: "write",
  isBulk: true,
  request: openMessage("TakeSnapshot", { ...IN_DATASET, name: Word, recursive: bool }),
  reply: Snapshot,
  needs: ({ dataset, recursive }) =>
    subtreeOf(dataset, { recursive }).map((name) => toWrite("dataset", name)),
  run: async ({ dataset, id, name, recursive }, { client }) =>
    (await client.openings.present(dataset, id)).snapshot(name, { recursive }),
};

/** Lists snapshots, oldest first. */
export const listSnapshots: ListCall<SnapshotInfo> = {
  command: 41,
  kind: "read",
  isBulk: true,
  worksAtRest: true,
  request: openMessage("ListSnapshots", IN_DATASET),
  reply: Snapshots,
  needs: ({ dataset }) => [toRead("dataset", dataset)],
  run: async ({ dataset, id }, { client }) => ({
    found: await (await client.openings.present(dataset, id)).snapshots(),
  }),
};

/** Destroys a snapshot. */
export const destroySnapshot: Call<Base & { recursive: boolean }, object> = {
  command: 42,
  kind: "write",
  isBulk: true,
  request: openMessage("DestroySnapshot", { ...BASE, recursive: bool }),
  reply: Nothing,
  needs: ({ dataset, recursive }) =>
    subtreeOf(dataset, { recursive }).map((name) => toManage("dataset", name)),
  async run({ dataset, id, name, guid, recursive }, { client }) {
    await (await client.openings.present(dataset, id)).destroySnapshot(name, { guid, recursive });
    return {};
  },
};

/** Makes a bookmark of `source`, a snapshot or a "#bookmark". The GUID is that of the source. */
export const createBookmark: Call<Base & { source: string }, BookmarkInfo> = {
  command: 43,
  kind: "write",
  isBulk: true,
  request: openMessage("CreateBookmark", { ...BASE, source: Word }),
  reply: Bookmark,
  needs: ({ dataset }) => [toWrite("dataset", dataset)],
  run: async ({ dataset, id, name, guid, source }, { client }) =>
    (await client.openings.present(dataset, id)).bookmark(source, name, { guid }),
};

/** Lists bookmarks, oldest first. */
export const listBookmarks: ListCall<BookmarkInfo> = {
  command: 44,
  kind: "read",
  isBulk: true,
  worksAtRest: true,
  request: openMessage("ListBookmarks", IN_DATASET),
  reply: openMessage("Bookmarks", { found: listOf(Bookmark) }),
  needs: ({ dataset }) => [toRead("dataset", dataset)],
  run: async ({ dataset, id }, { client }) => ({
    found: await (await client.openings.present(dataset, id)).bookmarks(),
  }),
};

/** Destroys a bookmark. */
export const destroyBookmark: Call<Base, object> = {
  command: 45,
  kind: "write",
  isBulk: true,
  request: openMessage("DestroyBookmark", BASE),
  reply: Nothing,
  needs: ({ dataset }) => [toManage("dataset", dataset)],
  async run({ dataset, id, name, guid }, { client }) {
    await (await client.openings.present(dataset, id)).destroyBookmark(name, { guid });
    return {};
  },
};

/** Makes or releases a hold. */
export const setHold: Call<Base & { tag: string; isHeld: boolean }, object> = {
  command: 46,
  kind: "write",
  isBulk: true,
  request: openMessage("SetHold", { ...BASE, tag: Word, isHeld: bool }),
  reply: Nothing,
  needs: ({ dataset }) => [toManage("dataset", dataset)],
  async run({ dataset, id, name, guid, tag, isHeld }, { client }) {
    const items = await client.openings.present(dataset, id);
    await (isHeld ? items.hold(name, tag, { guid }) : items.release(name, tag, { guid }));
    return {};
  },
};

/** Reads changes until a message is full. */
export const readChanges: Call<ChangesRequest, { changes: readonly ChangedEntry[]; isLast: boolean }> = {
  command: 47,
  kind: "read",
  isBulk: true,
  worksAtRest: true,
  isLong: true,
  request: Changes,
  reply: openMessage("Changes", { changes: listOf(SentChange), isLast: bool }),
  needs: ({ dataset }) => [toRead("dataset", dataset)],
  async run({ dataset, id, ...options }, { client }) {
    const changes: ChangedEntry[] = [];
    let bytes = 0;
    for await (const page of (await client.openings.present(dataset, id)).changePages(options)) {
      for (const change of page) {
        changes.push(change);
        bytes += change.key.length + (change.value?.length ?? 0);
      }
      if (changes.length >= MESSAGE_ITEMS_MAX || bytes >= LOCAL_LIMITS.page.bytesMax)
        return { changes, isLast: false };
    }
    return { changes, isLast: true };
  },
};

/** Estimates the size of a list of changes. */
export const estimateChanges: Call<ChangesRequest, ChangesEstimate> = {
  command: 175,
  kind: "read",
  isBulk: true,
  request: Changes,
  reply: openMessage("ChangesEstimate", { itemCount: uint53, sizeBytes: uint53 }),
  needs: ({ dataset }) => [toRead("dataset", dataset)],
  run: async ({ dataset, id, ...options }, { client, signal }) =>
    (await client.openings.present(dataset, id)).estimateChanges({ ...options, signal }),
};
