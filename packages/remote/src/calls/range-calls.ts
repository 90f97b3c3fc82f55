/* The calls on ranges of keys. Each does a bounded step. */
import { LONG_VALUE_BYTES_MAX, type WatchEvent, type WatchPage } from "@holdfast/item-store/internal";
import { binary, bool, openMessage, optional, uint } from "@holdfast/wire-format/internal";
import { DatasetName, ItemKey, PageRange, ScanPage, Source } from "../messages/item-messages.ts";
import { listOf, Word } from "../messages/kinds.ts";
import { pagesIn } from "../messages/page-range.ts";
import { Handle } from "../protocol.ts";
import { toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";
import { pollWatcher } from "./poll-watcher.ts";
import { firstStretch } from "./stretch.ts";

/** Asks for a scan. */
export interface ScanRequest {
  readonly source: Source;
  readonly range: PageRange;
  /** True if only the number of the items is wanted. */
  readonly isCount: boolean;
}

/** Reads or counts the first items. If more items follow, the scan stays open under the call's handle. */
export const beginScan: Call<ScanRequest, ScanPage> = {
  command: 211,
  kind: "read",
  isBulk: true,
  request: openMessage("BeginScan", { source: Source, range: PageRange, isCount: bool }),
  reply: ScanPage,
  needs: ({ source }) => [toRead("dataset", source.dataset.name)],
  async run({ source, range, isCount }, execution) {
    const { client, signal } = execution;
    const items = await client.items(source);
    return await client.openScan(
      pagesIn((scan) => items.pages({ ...scan, signal }), range),
      { isCount },
      execution,
    );
  },
};

/** Reads or counts the next items of a scan. */
export const continueScan: Call<Handle, ScanPage> = {
  command: 212,
  kind: "read",
  isBulk: true,
  request: Handle,
  reply: ScanPage,
  needs: () => [],
  run: ({ handle }, { client }) => client.scans.next(handle),
};

/** Deletes the next items of a range. `after` is undefined at its end. */
export const deleteItems: Call<
  { dataset: DatasetName; range: PageRange },
  { count: number; after: Uint8Array | undefined }
> = {
  command: 213,
  kind: "write",
  isBulk: true,
  request: openMessage("RangeStep", { dataset: DatasetName, range: PageRange }),
  reply: openMessage("RangeStepped", { count: uint, after: optional(ItemKey) }),
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, range }, { client, signal }) {
    const items = await client.openings.dataset(dataset);
    // One more shows whether the range goes on.
    const step = { ...range, limit: Math.min(range.limit, client.step.itemsMax + 1) };
    const stretch = await firstStretch(
      () => pagesIn((scan) => items.pages({ ...scan, signal }), step),
      client.step,
    );
    if (stretch === undefined) return { count: 0, after: undefined };
    const { first, final, isLast } = stretch;
    const { limit, isReverse } = range;
    const bounds = isReverse ? { from: final, to: first } : { from: first, to: final };
    const count = await items.deleteRange({ ...bounds, limit, reverse: isReverse, signal });
    return { count, after: isLast ? undefined : final };
  },
};

/** Asks for changes. */
export interface WatchRequest {
  readonly dataset: DatasetName;
  readonly prefix: Uint8Array;
  readonly from: string | undefined;
  /** How long to wait for a change, up to 10 s. 0 asks only for the starting position. */
  readonly waitMs: number;
}

const Bytes = binary(LONG_VALUE_BYTES_MAX);

/** The next changes after a position, or none after the wait. */
export const watchItems: Call<WatchRequest, WatchPage> = {
  command: 214,
  kind: "watch",
  request: openMessage("WatchItems", {
    dataset: DatasetName,
    prefix: Bytes,
    from: optional(Word),
    waitMs: uint,
  }),
  reply: openMessage("WatchPage", {
    events: listOf(
      openMessage<WatchEvent>("WatchEvent", { key: Bytes, value: optional(Bytes), position: Word }),
    ),
    position: Word,
  }),
  needs: ({ dataset }) => [toRead("dataset", dataset.name)],
  run: async ({ dataset, prefix, from, waitMs }, { client, signal }) =>
    await pollWatcher(
      (await client.openings.dataset(dataset)).watch({ prefix, from, signal }),
      waitMs,
      client.clock,
    ),
};
