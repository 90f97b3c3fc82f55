/* `holdfast object list`, `stat`, `rm` and `destroy`. */
import { OriginError, visible } from "@holdfast/environment";
import {
  checkObjectName,
  type DeleteOptions,
  type FolderEntry,
  type ListFolderOptions,
  ObjectError,
  type ObjectInfo,
  type ObjectStore,
} from "@holdfast/object-store/internal";
import { formatSize, parseLimit, tableLines, UsageError } from "@holdfast/text";
import { warnOfLeftOut } from "../output/left-out.ts";
import { print, toJson, writeOut } from "../output/output.ts";
import { type StoreCommand, type StoresCommand, withStore, withStores } from "../reach/with-stores.ts";

/** The options of `list`. */
export interface ListFlags {
  readonly prefix?: string;
  readonly after?: string;
  readonly limit?: string;
  readonly folders?: boolean;
  readonly cached?: boolean;
}

/** The options of `rm`. */
export interface RemoveFlags {
  readonly force?: boolean;
  readonly ifVersion?: string;
}

/** Lines are gathered up to this length for one write. */
const BATCH_LENGTH = 16_384;

/** Deletions in flight; they share commits. */
const DELETIONS_AT_A_TIME = 64;

/** Lists the stores. */
export function runStoreList(command: StoresCommand, flags: ListFlags): Promise<void> {
  const stray = (["prefix", "after", "limit", "folders", "cached"] as const).find(
    (name) => flags[name] !== undefined,
  );
  if (stray !== undefined) throw new UsageError(`--${stray} needs the name of a store`);
  return withStores(command, async (volume, { signal }) => {
    const stores = await volume.objectStores({ signal });
    const rows = stores.map(({ name, objectsCount, usedBytes, limitBytes, isCache, origin }) => [
      name,
      String(objectsCount),
      formatSize(usedBytes),
      limitBytes === undefined ? "-" : formatSize(limitBytes),
      origin ?? (isCache ? "known to fillers only" : "-"),
    ]);
    await print(
      command.isJson,
      { stores },
      tableLines([["STORE", "OBJECTS", "USED", "LIMIT", "ORIGIN"], ...rows]),
    );
  });
}

/** Prints one line for each object, as they come. */
export function runObjectList(
  command: StoreCommand,
  argument: string | undefined,
  flags: ListFlags,
): Promise<void> {
  if (argument !== undefined && flags.prefix !== undefined)
    throw new UsageError("the prefix is given twice: omit one");
  const { prefix = argument ?? "", after, cached, folders = false } = flags;
  const limit = parseLimit(flags.limit);
  return withStore(command, async (store, calls) => {
    let outage: string | undefined;
    const options: ListFolderOptions = {
      ...calls,
      after,
      limit,
      cached,
      onPartial: (reason) => void (outage = reason),
      onLeftOut: (entry) => warnOfLeftOut(command.isJson, entry),
    };
    let text = "";
    for await (const entry of folders
      ? store.listFolder(prefix, options)
      : store.list({ ...options, prefix })) {
      text += `${command.isJson ? toJson(entry) : lineOf(entry)}\n`;
      if (text.length < BATCH_LENGTH) continue;
      if (!(await writeOut(text))) return;
      text = "";
    }
    await writeOut(text);
    if (outage !== undefined)
      throw new OriginError(
        "ERR_HOLDFAST_ORIGIN_UNAVAILABLE",
        `the listing has only what the cache holds, as with --cached: ${outage}`,
      );
  });
}

/** Shows one object. */
export function runObjectStat(command: StoreCommand, name: string): Promise<void> {
  return withStore(command, async (store, options) => {
    const object = await store.stat(name, options);
    if (object === undefined) throw missingObjects(store, [name]);
    const { size, filledBytes, version, modifiedMs, contentType, sha256 } = object;
    const facts = {
      name,
      size: exactSize(size),
      fetched: filledBytes < size ? exactSize(filledBytes) : undefined,
      version,
      modified: timeText(modifiedMs),
      type: contentType,
      sha256,
    };
    const rows = Object.entries(facts).flatMap(([label, text]) =>
      text === undefined ? [] : [[label, text]],
    );
    await print(command.isJson, { store: store.name, ...object }, tableLines(rows));
  });
}

/** Deletes objects. A missing one does not keep the others from being deleted. */
export function runObjectRemove(
  command: StoreCommand,
  names: readonly string[],
  { force = false, ifVersion }: RemoveFlags,
): Promise<void> {
  if (ifVersion !== undefined && names.length > 1) throw new UsageError("--if-version takes one object");
  return withStore(command, async (store, { signal }) => {
    const outcome = await deleteObjects(store, names, { ifVersion, signal });
    if (force || outcome.deleted.length > 0)
      await print(command.isJson, { store: store.name, ...outcome }, []);
    if (!force && outcome.missing.length > 0) throw missingObjects(store, outcome.missing);
  });
}

/** Deletes a store, if the operator has confirmed it. */
export function runStoreDestroy(
  command: StoreCommand,
  { yes = false }: { readonly yes?: boolean },
): Promise<void> {
  const { url, store, isJson } = command;
  if (!yes)
    throw new UsageError(
      `this would delete the store "${store}" of ${url} with all its objects, and cannot be undone. Nothing was done; add --yes to destroy it`,
    );
  return withStores(command, async (volume, { signal }) => {
    if (!(await volume.dropObjectStore(store, { signal })))
      throw new ObjectError("ERR_HOLDFAST_OBJECT_STORE_UNKNOWN", { store }, "does not exist");
    await print(isJson, { store }, [`destroyed store "${visible(store)}"`]);
  });
}

/** Deletes each name once, and nothing if one of them is invalid. */
export async function deleteObjects(
  store: ObjectStore,
  names: readonly string[],
  options: DeleteOptions,
): Promise<Record<"deleted" | "missing", string[]>> {
  const distinct = [...new Set(names)];
  for (const name of distinct) checkObjectName("a name", name);
  const existed: boolean[] = [];
  for (let at = 0; at < distinct.length; at += DELETIONS_AT_A_TIME) {
    const batch = distinct.slice(at, at + DELETIONS_AT_A_TIME);
    existed.push(...(await Promise.all(batch.map((name) => store.delete(name, options)))));
  }
  return {
    deleted: distinct.filter((_, index) => existed[index]),
    missing: distinct.filter((_, index) => !existed[index]),
  };
}

function missingObjects(store: ObjectStore, [name = "", ...others]: readonly string[]): ObjectError {
  const rest = others.length === 0 ? "" : `, nor do ${others.length} more of the given names`;
  return new ObjectError("ERR_HOLDFAST_OBJECT_UNKNOWN", { store: store.name, name }, `does not exist${rest}`);
}

function lineOf(entry: ObjectInfo | FolderEntry): string {
  const [time, size] = "size" in entry ? [timeText(entry.modifiedMs), String(entry.size)] : ["-", "folder"];
  return `${time.padEnd(20)}  ${size.padStart(13)}  ${visible(entry.name)}`;
}

function exactSize(bytes: number): string {
  return bytes < 1024 ? `${bytes} bytes` : `${bytes} bytes (${formatSize(bytes)})`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, "");
}
