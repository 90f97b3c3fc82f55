/*
 * Commands that print the items of a range.
 */
import { QUEUES_DATASET } from "@holdfast/job-queue/internal";
import type { KeyEncoding } from "@holdfast/text";
import type { AccessScan } from "@holdfast/volume-node";
import { itemText } from "../output/item-text.ts";
import { printWarning, toJson, writeOut } from "../output/output.ts";
import { type ReachOptions, withReadAccess } from "../reach/reach.ts";
import { toExported } from "../options/record-format.ts";
import { pinnedSource } from "../options/find-moments.ts";

/** The volume and dataset that a command works on. */
export interface ItemsTarget {
  readonly url: string;
  readonly dataset: string;
  readonly isJson: boolean;
}

/** Prints items in order: key and value with a tab between, or one JSON record a line. */
export function runScan(
  { url, dataset, isJson }: ItemsTarget,
  { keyEncoding, ...scan }: AccessScan & { readonly keyEncoding: KeyEncoding },
  reach: ReachOptions,
): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    let isEmpty = true;
    for await (const page of access.pages(await pinnedSource(access, dataset), scan)) {
      isEmpty &&= page.length === 0;
      const text = page.map(
        (entry) => `${isJson ? toJson(toExported(entry)) : itemText(entry, keyEncoding)}\n`,
      );
      if (!(await writeOut(text.join("")))) return;
    }
    const isWhole = [scan.prefix, scan.from, scan.to].every((bound) => bound === undefined);
    if (isEmpty && isWhole && !isJson && dataset === "main") hintAtOthers(await access.datasets());
  });
}

/** A program that keeps everything in other datasets would seem to have stored nothing. */
function hintAtOthers(datasets: readonly string[]): void {
  const other = datasets.find((name) => !["main", QUEUES_DATASET].includes(name) && !name.includes("/"));
  if (other !== undefined)
    printWarning(false, `the dataset "main" is empty; to read another one, add --dataset ${other}`);
}
