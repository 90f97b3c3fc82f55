/* Scans of a database. Each goes on under the next membership, behind the last item that it has shown, and in the same moment. */
import { copyBytes } from "@holdfast/environment";
import { ResumableScan, type Snapshot } from "@holdfast/item-store";
import type { Dataset, Entry, ScanOptions } from "@holdfast/member";
import { equalBytes } from "@holdfast/wire-format";
import type { Lasting } from "../lasting/lasting.ts";
import type { Scope } from "./scope.ts";

type Pages = AsyncGenerator<readonly Entry[], void, void>;

/** A scan of a dataset. */
export function lastingScan(
  scope: Scope,
  dataset: Lasting<Dataset>,
  options: ScanOptions,
): AsyncGenerator<Entry, void, void> {
  const scan = new ResumableScan(options);
  return entriesOf(
    scope,
    dataset.resume((items) => scan.pages(items), options.signal),
  );
}

/** A scan of a snapshot, which must be the same one under each membership. */
export function lastingPastScan(
  scope: Scope,
  snapshot: Lasting<Snapshot>,
  options: ScanOptions,
): AsyncGenerator<Entry, void, void> {
  const bound = (options.reverse ?? options.isReverse) === true ? "to" : "from";
  let missingCount = options.limit ?? Infinity;
  let last: Uint8Array | undefined;
  async function* rest(items: Snapshot): Pages {
    // Bounds are included, so the last key comes again, unless its item has ended since.
    const left = last === undefined ? options : { ...options, [bound]: last, limit: missingCount + 1 };
    for await (const all of items.pages(left)) {
      const isAgain = last !== undefined && all[0] !== undefined && equalBytes(all[0].key, last);
      const page = all.slice(isAgain ? 1 : 0).slice(0, missingCount);
      const key = page.at(-1)?.key;
      if (key === undefined) continue;
      last = copyBytes(key);
      missingCount -= page.length;
      yield page;
    }
  }
  return entriesOf(scope, snapshot.resume(rest, options.signal));
}

/** Only a step under way keeps the process alive: a loop may be left without `return`. */
async function* entriesOf(scope: Scope, pages: Pages): AsyncGenerator<Entry, void, void> {
  const next = (): Promise<IteratorResult<readonly Entry[], void>> => scope.call(() => pages.next());
  try {
    for (let page = await next(); page.done !== true; page = await next())
      for (const entry of page.value) yield { ...entry, value: copyBytes(entry.value) };
  } finally {
    await pages.return();
  }
}
