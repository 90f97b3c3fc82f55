/*
 * Commands on single items and on ranges of them.
 */
import { isUtf8 } from "node:buffer";
import type { Entry } from "@holdfast/member";
import type { AccessScan } from "../../access.ts";
import { checkItem } from "../../check-item.ts";
import { FileError, NotFoundError } from "../exit-codes.ts";
import { type KeyEncoding, nameOfKey } from "../key-encoding.ts";
import { print, toJson, writeOut } from "../output.ts";
import { type ReachOptions, withAccess, withReadAccess } from "../reach.ts";
import { type ExportedRecord, toExported, toExportedKey } from "../record-format.ts";
import { bytesOf } from "../typed-words.ts";
import { pinnedSource } from "../find-moments.ts";

/** More than the longest value, so that a longer one is still refused as such. */
const STANDARD_INPUT_BYTES_MAX = 16 * 1024 * 1024;

/** Where a command works. */
export interface ItemsTarget {
  readonly url: string;
  readonly dataset: string;
  readonly isJson: boolean;
}

/** Prints the value of a key as it is; with `--json`, as an exported record. */
export async function runGet(
  { url, dataset, isJson }: ItemsTarget,
  key: Buffer,
  reach: ReachOptions,
): Promise<void> {
  checkItem(key, undefined);
  await withReadAccess(url, reach, async (access) => {
    const value = await access.get(dataset, key);
    if (value === undefined)
      throw new NotFoundError(`there is no key ${nameOfKey(key)} in dataset "${dataset}"`);
    if (isJson) {
      await print(true, toExported({ key, value }), []);
      return;
    }
    await writeOut(value);
    if (process.stdout.isTTY) await writeOut("\n");
  });
}

/** Puts one value; `-` reads it from standard input. */
export async function runPut(
  { url, dataset, isJson }: ItemsTarget,
  item: { readonly key: Buffer; readonly value: string },
  reach: ReachOptions,
): Promise<void> {
  const { key } = item;
  const value = item.value === "-" ? await standardInput() : bytesOf(item.value);
  checkItem(key, value);
  await withAccess(url, reach, async (access) => {
    await access.batch(dataset, [{ key, value }]);
    await print(isJson, { ...toExportedKey(key), bytes: value.length, dataset }, []);
  });
}

/** Deletes keys, all at once. */
export async function runDelete(
  { url, dataset, isJson }: ItemsTarget,
  keys: readonly Buffer[],
  reach: ReachOptions,
): Promise<void> {
  for (const key of keys) checkItem(key, undefined);
  await withAccess(url, reach, async (access) => {
    await access.batch(
      dataset,
      keys.map((key) => ({ key })),
    );
    await print(isJson, { deleted: keys.length, dataset }, []);
  });
}

/** Prints items in order: key and value with a tab between, or one JSON record a line. */
export function runScan(
  { url, dataset, isJson }: ItemsTarget,
  { keyEncoding, ...scan }: AccessScan & { readonly keyEncoding: KeyEncoding },
  reach: ReachOptions,
): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    for await (const page of access.pages(await pinnedSource(access, dataset), scan)) {
      const text = page.map(
        (entry) => `${isJson ? toJson(toExported(entry)) : itemText(entry, keyEncoding)}\n`,
      );
      if (!(await writeOut(text.join("")))) return;
    }
  });
}

/** Key and value with a tab between. */
export function itemText(entry: Entry, keyEncoding: KeyEncoding): string {
  const { key, value } = keyEncoding === "utf8" ? toExported(entry) : withKeyIn(keyEncoding, entry);
  return `${key}\t${value}`;
}

function withKeyIn(encoding: KeyEncoding, { key, value }: Entry): Pick<ExportedRecord, "key" | "value"> {
  return {
    key: Buffer.from(key).toString(encoding),
    value: Buffer.from(value).toString(isUtf8(value) ? "utf8" : "base64"),
  };
}

/** Standard input, to its end or to more than a value can have. */
async function standardInput(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of process.stdin) {
      // Standard input gives bytes.
      chunks.push(chunk as Buffer);
      bytes += chunks.at(-1)?.length ?? 0;
      if (bytes > STANDARD_INPUT_BYTES_MAX) break;
    }
  } catch (error) {
    throw new FileError("read", "standard input", error);
  }
  return Buffer.concat(chunks);
}
