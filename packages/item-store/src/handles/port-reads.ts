/* The reads that a member's datasets and snapshots have in common. */
import type { MaybePromise } from "@holdfast/environment/internal";
import { beginningAgain } from "../scans/begin-again.ts";
import { itemsOf, type Pages, pagesOf } from "../scans/scan-steps.ts";
import type { Bytes, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { DatasetPort } from "./dataset-port.ts";
import type { PagesPort } from "./items-port.ts";
import { planOf, type ScanPlan } from "./scan-options.ts";

/** Reads through a `DatasetPort`. */
export class PortReads implements PagesPort {
  readonly port: DatasetPort;

  constructor(port: DatasetPort) {
    this.port = port;
  }

  view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, signal?: AbortSignal): MaybePromise<T> {
    return this.port.view(key, read, signal);
  }

  getMany(keys: readonly Bytes[], signal?: AbortSignal): MaybePromise<(Uint8Array | undefined)[]> {
    return this.port.getMany(keys, signal);
  }

  pages(range: ScanOptions, values: ScanPlan["values"] = "copied"): Pages {
    const { port } = this;
    const plan = planOf(port.keys, range, values);
    return pagesOf({ tryAll: () => port.tryScan(plan), pages: () => port.pages(plan) });
  }

  scan<T>(range: ScanOptions, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void> {
    return itemsOf(this.pages(range, "lent"), itemOf);
  }

  count(range: ItemRangeOptions): Promise<number> {
    return beginningAgain(async () => {
      let count = 0;
      for await (const page of this.pages(range, "counted")) {
        count += page.length;
        range.onProgress?.(count);
      }
      return count;
    });
  }
}
