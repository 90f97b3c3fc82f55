/* `holdfast get`. */
import type { Entry } from "@holdfast/item-store";
import { checkItem } from "@holdfast/remote";
import { type KeyEncoding, nameOfKey, NotFoundError } from "@holdfast/text";
import type { CommandAccess } from "@holdfast/volume-node";
import { pinnedSource } from "../options/find-moments.ts";
import { toExported } from "../options/record-format.ts";
import { itemText, valueOnTerminal } from "../output/item-text.ts";
import { toJson, writeOut } from "../output/output.ts";
import { type ValueReader, valueReaderOf } from "../output/structured-text.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { valuesAtOnce } from "../reach/values-at-once.ts";
import { type FoundCollection, withItems } from "../reach/with-items.ts";
import type { ItemsTarget } from "./items.ts";

/** What to get. */
export interface GetCommand extends ItemsTarget {
  readonly keys: readonly Buffer[];
  readonly keyEncoding: KeyEncoding;
}

interface ValueStyle {
  readonly isJson: boolean;
  readonly hasRecords: boolean;
}

/** Prints the values to standard output. */
export function runGet(command: GetCommand, reach: ReachOptions): Promise<void> {
  for (const key of command.keys) checkItem(key, undefined);
  return withItems(command, { ...reach, use: "reading" }, (access, { hasRecords, collection }) =>
    printValues(access, { ...command, hasRecords }, collection),
  );
}

/** Prints the items that exist, in the order of the call. @throws {@link NotFoundError} afterwards, if others do not. */
async function printValues(
  access: CommandAccess,
  command: GetCommand & ValueStyle,
  collection: FoundCollection | undefined,
): Promise<void> {
  const { dataset, keys } = command;
  const source = keys.length > 1 ? await pinnedSource(access, dataset) : dataset;
  const read = await valueReaderOf(access, dataset);
  const missing: Buffer[] = [];
  const values = await (collection === undefined
    ? valuesAtOnce(access, source, keys)
    : recordsAtOnce(collection, source, keys));
  for (const [index, key] of keys.entries()) {
    const value = values[index];
    if (value === undefined) missing.push(key);
    else if (!(await writeOut(shown({ key, value }, command, read)))) return;
  }
  const [first] = missing;
  if (first === undefined) return;
  const others = missing.length > 1 ? `; ${missing.length} of ${keys.length} keys are missing` : "";
  throw new NotFoundError(`there is no key ${nameOfKey(first)} in dataset "${dataset}"${others}`);
}

async function recordsAtOnce(
  { access }: FoundCollection,
  source: string,
  keys: readonly Buffer[],
): ReturnType<typeof valuesAtOnce> {
  const { innerKey, outerValue } = await import("../collection/record-items.ts");
  const values = await valuesAtOnce(
    access,
    source,
    keys.map((key) => innerKey(key)),
  );
  return values.map((value) => value && outerValue(value));
}

function shown(entry: Entry, command: GetCommand & ValueStyle, read: ValueReader): string | Uint8Array {
  const { isJson, keys, keyEncoding } = command;
  return keys.length > 1 && !isJson
    ? `${itemText(entry, keyEncoding, read)}\n`
    : shownValue(entry, command, read);
}

/** The output for one item. A pipe gets the bytes of a plain value, the JSON of a value with types, and a line for a record. */
export function shownValue(
  entry: Entry,
  { isJson, hasRecords }: ValueStyle,
  read: ValueReader,
): string | Uint8Array {
  if (isJson) return `${toJson(toExported(entry, read))}\n`;
  if (process.stdout.isTTY) return valueOnTerminal(entry.value, read);
  // Without a recorded encoding, the value may be a file that a script has put.
  const json = read.encoding === "json" ? read.typed(entry.value)?.json : undefined;
  return hasRecords ? `${json ?? Buffer.from(entry.value).toString()}\n` : (json ?? entry.value);
}
