/*
 * Commands that print the items of a range.
 */
import type { Entry } from "@holdfast/item-store";
import type { KeyEncoding } from "@holdfast/text";
import type { AccessScan } from "@holdfast/volume-node";
import { hintAtOthers } from "../output/empty-dataset.ts";
import { itemText, keyText } from "../output/item-text.ts";
import { toJson, writeOut } from "../output/output.ts";
import { type ValueReader, valueReaderOf } from "../output/structured-text.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { type ItemsPlace, withItems } from "../reach/with-items.ts";
import { toExported, toExportedKey } from "../options/record-format.ts";
import { pinnedSource } from "../options/find-moments.ts";

/** The volume and dataset that a command works on. */
export interface ItemsTarget extends ItemsPlace {
  readonly isJson: boolean;
}

/** Prints items in order: key and value with a tab between, or one JSON record a line. */
export function runScan(
  target: ItemsTarget,
  {
    keyEncoding,
    keysOnly,
    ...scan
  }: AccessScan & { readonly keyEncoding: KeyEncoding; readonly keysOnly: boolean },
  reach: ReachOptions,
): Promise<void> {
  const { dataset, isJson } = target;
  return withItems(target, { ...reach, use: "reading" }, async (access) => {
    const source = await pinnedSource(access, dataset);
    const read = await valueReaderOf(access, dataset);
    let isEmpty = true;
    for await (const page of access.pages(source, scan)) {
      isEmpty &&= page.length === 0;
      const text = page.map((entry) => `${scanLine(entry, { isJson, keysOnly, keyEncoding }, read)}\n`);
      if (!(await writeOut(text.join("")))) return;
    }
    const isWhole = [scan.prefix, scan.from, scan.to].every((bound) => bound === undefined);
    if (isEmpty && isWhole && !isJson && dataset === "main") await hintAtOthers(access, dataset, isJson);
  });
}

/** The line of one item. */
export function scanLine(
  entry: Entry,
  {
    isJson,
    keysOnly,
    keyEncoding,
  }: { readonly isJson: boolean; readonly keysOnly: boolean; readonly keyEncoding: KeyEncoding },
  read: ValueReader,
): string {
  if (isJson) return toJson(keysOnly ? toExportedKey(Buffer.from(entry.key)) : toExported(entry, read));
  return keysOnly ? keyText(entry.key, keyEncoding) : itemText(entry, keyEncoding, read);
}
