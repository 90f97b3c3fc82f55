/* `holdfast diff`: prints the keys that were written between two moments. */
import type { ChangedEntry } from "@holdfast/item-store";
import { checkItem, nameWithin, parseSecondVersion, parseVersion, readChanges } from "@holdfast/remote";
import { type KeyEncoding, LIMIT_MAX, parseKey, parseLimit } from "@holdfast/text";
import { guidOf } from "../options/find-moments.ts";
import { toExported, toExportedKey } from "../options/record-format.ts";
import { checkRange } from "../options/item-flags.ts";
import { itemText, keyText } from "../output/item-text.ts";
import { toJson, writeOut } from "../output/output.ts";
import { type ValueReader, valueReaderOf } from "../output/structured-text.ts";
import { withItems } from "../reach/with-items.ts";
import type { DatasetCommand } from "./dataset.ts";

/** The options, as they were typed. */
export interface DiffFlags {
  readonly after?: string;
  readonly prefix?: string;
  readonly limit?: string;
  readonly keysOnly?: boolean;
  readonly keyEncoding: KeyEncoding;
}

/** Prints changes in key order, one a line. */
export function runDiff(
  { url, isJson, reach }: DatasetCommand,
  words: { readonly from: string; readonly to: string },
  flags: DiffFlags,
): Promise<void> {
  const from = parseVersion(words.from, ["@", "#"]);
  const to = parseSecondVersion(words.to, from, "@");
  const prefix = boundOf(flags.prefix, flags);
  let after = boundOf(flags.after, flags);
  checkRange({ prefix, after }, "read");
  let left = parseLimit(flags.limit) ?? Infinity;
  const lineOf = (change: ChangedEntry, read: ValueReader): string =>
    isJson ? toJson(changeRecord(change, flags, read)) : changeText(change, flags, read);
  return withItems({ url, dataset: to.dataset }, { ...reach, use: "reading" }, async (access) => {
    const [fromGuid, toGuid] = [await guidOf(access, from), await guidOf(access, to)];
    const request = { dataset: to.dataset, from: nameWithin(from), fromGuid, to: to.name, toGuid, prefix };
    const read = await valueReaderOf(access, to.dataset);
    while (left > 0) {
      const { changes, isLast } = await access.call(readChanges, {
        ...request,
        after,
        limit: Math.min(left, LIMIT_MAX),
      });
      const isRead = await writeOut(changes.map((change) => `${lineOf(change, read)}\n`).join(""));
      if (isLast || !isRead) return;
      after = changes.at(-1)?.key;
      left -= changes.length;
    }
  });
}

/** The key or prefix in an option, unless that is absent or empty. */
export function boundOf(word: string | undefined, { keyEncoding }: DiffFlags): Uint8Array | undefined {
  if (word === undefined || word === "") return undefined;
  const key = parseKey(word, keyEncoding);
  checkItem(key, undefined);
  return key;
}

/** A change for `--json`. */
export function changeRecord(
  { key, value }: ChangedEntry,
  { keysOnly = false }: DiffFlags,
  read: ValueReader,
): object {
  if (value === undefined) return { ...toExportedKey(Buffer.from(key)), isDeleted: true };
  return keysOnly ? toExportedKey(Buffer.from(key)) : toExported({ key, value }, read);
}

/** A change as a line. */
export function changeText(
  { key, value }: ChangedEntry,
  { keysOnly = false, keyEncoding }: DiffFlags,
  read: ValueReader,
): string {
  if (value !== undefined && !keysOnly) return `+\t${itemText({ key, value }, keyEncoding, read)}`;
  return `${value === undefined ? "-" : "+"}\t${keyText(key, keyEncoding)}`;
}
