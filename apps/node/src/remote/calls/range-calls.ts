/* The calls on ranges of keys. Each does a bounded step, and the member keeps nothing between two of them. */
import type { WatchPage } from "@holdfast/item-store";
import { message, optional, uint } from "@holdfast/wire-format";
import { AdminPage, PageRange } from "../../admin/admin-protocol.ts";
import { type PageSize, readPage } from "../../admin/scan-pages.ts";
import { pollWatcher, readWatched } from "../../calls/watch-calls.ts";
import { PAGE_BYTES, PAGE_ITEMS_MAX } from "../limits.ts";
import { toRead, toWrite } from "../rights.ts";
import type { ClientCall, Execution } from "./client-call.ts";
import { DatasetName, ItemKey, Name, Source } from "./item-messages.ts";

/** Counts or deletes the next items of a range. `after` is undefined at its end. */
export type StepCall = ClientCall<
  { dataset: DatasetName; range: PageRange },
  { count: number; after: Uint8Array | undefined }
>;

const SENT: PageSize = { itemsMax: PAGE_ITEMS_MAX, bytesMax: PAGE_BYTES };

/** Items that do not travel cost less. */
const VISITED: PageSize = { itemsMax: 4 * PAGE_ITEMS_MAX, bytesMax: 4 * PAGE_BYTES };

const StepRequest: StepCall["request"] = message("RangeStep", { dataset: DatasetName, range: PageRange });
const StepReply: StepCall["reply"] = message("RangeStepped", { count: uint, after: optional(ItemKey) });

/** Reads the next items. */
export const scanItems: ClientCall<{ source: Source; range: PageRange }, AdminPage> = {
  command: 211,
  kind: "read",
  isBulk: true,
  request: message("ScanItems", { source: Source, range: PageRange }),
  reply: AdminPage,
  needs: ({ source }) => [toRead("dataset", source.dataset.name)],
  run: (request, execution) => pageOf(request, execution, SENT),
};

/** Counts the next items. */
export const countItems: StepCall = {
  command: 212,
  kind: "read",
  isBulk: true,
  request: StepRequest,
  reply: StepReply,
  needs: ({ dataset }) => [toRead("dataset", dataset.name)],
  async run({ dataset, range }, execution) {
    const { entries, isLast } = await pageOf(
      { source: { dataset, snapshot: undefined }, range },
      execution,
      VISITED,
    );
    return { count: entries.length, after: isLast ? undefined : entries.at(-1)?.key };
  },
};

/** Deletes the next items. */
export const deleteItems: StepCall = {
  command: 213,
  kind: "write",
  isBulk: true,
  request: StepRequest,
  reply: StepReply,
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, range }, execution) {
    const { client, signal } = execution;
    const { entries, isLast } = await pageOf(
      { source: { dataset, snapshot: undefined }, range },
      execution,
      VISITED,
    );
    const [from, to] = [entries[0]?.key, entries.at(-1)?.key];
    if (from === undefined || to === undefined) return { count: 0, after: undefined };
    const count = await (await client.openings.dataset(dataset)).deleteRange({ from, to, signal });
    return { count, after: isLast ? undefined : to };
  },
};

/** Waits for the changes behind a position. */
export const watchItems: ClientCall<
  { dataset: DatasetName; prefix: Uint8Array; from: string | undefined; waitMs: number },
  WatchPage
> = {
  command: 214,
  kind: "watch",
  request: message("WatchItems", {
    dataset: DatasetName,
    prefix: ItemKey,
    from: optional(Name),
    waitMs: uint,
  }),
  reply: readWatched.reply,
  needs: ({ dataset }) => [toRead("dataset", dataset.name)],
  run: async ({ dataset, prefix, from, waitMs }, { client, signal }) =>
    await pollWatcher((await client.openings.dataset(dataset)).watch({ prefix, from, signal }), waitMs),
};

async function pageOf(
  { source, range }: { readonly source: Source; readonly range: PageRange },
  { client, signal }: Execution,
  size: PageSize,
): Promise<AdminPage> {
  const items = await client.openings.items(source);
  return await readPage((scan) => items.pages({ ...scan, signal }), range, size);
}
