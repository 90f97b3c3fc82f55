/* A scan of a database. Until it has shown an item, it may begin again under the next membership. Then it is bound to its moment. */
import { copyBytes } from "@holdfast/environment";
import type { Dataset, Entry, ScanOptions } from "@holdfast/member";
import type { Lasting } from "../lasting/lasting.ts";
import type { Scope } from "./scope.ts";

/** Only a step under way keeps the process alive: a loop may be left without `return`. */
export async function* lastingScan(
  scope: Scope,
  dataset: Lasting<Pick<Dataset, "pages">>,
  options: ScanOptions,
): AsyncGenerator<Entry, void, void> {
  const { pages, first } = await scope.call(() =>
    dataset.repeat(async (items) => {
      const begun = items.pages(options);
      return { pages: begun, first: await begun.next() };
    }, options.signal),
  );
  const next = (): Promise<IteratorResult<readonly Entry[], void>> => pages.next().finally(dataset.hold());
  try {
    for (let page = first; page.done !== true; page = await scope.call(next))
      for (const entry of page.value) yield { ...entry, value: copyBytes(entry.value) };
  } finally {
    await pages.return();
  }
}
