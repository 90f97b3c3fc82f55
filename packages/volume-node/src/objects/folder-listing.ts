/*
 * One folder of a store, with file names.
 *
 * An object "a" must be renamed if there is a folder "a/", which is listed later: "a.txt" sorts between them. So entries are taken in batches, and the store
 * is asked about a folder only if a batch ends between the two.
 */
import {
  type FolderEntry,
  type ListFolderOptions,
  OBJECT_NAME_BYTES_MAX,
  type ObjectStore,
} from "@holdfast/object-store/internal";
import { FILE_SUFFIX, fileNameOf } from "./file-names.ts";

const BATCH_ENTRIES = 128;

/** The entries below `prefix`. */
export async function* listFiles(
  store: ObjectStore,
  prefix: string,
  options: ListFolderOptions,
): AsyncIterable<{ readonly fileName: string; readonly entry: FolderEntry }> {
  let cached: true | undefined;
  const entries = store.listFolder(prefix, { ...options, onPartial: () => void (cached = true) });
  for await (const batch of inBatches(entries)) {
    const names = new Set(batch.map(({ name }) => name));
    const cutAt = batch.length === BATCH_ENTRIES ? batch.at(-1)?.name : undefined;
    for (const entry of batch) {
      const part = entry.name.slice(prefix.length);
      if (entry.type === "folder") {
        yield { fileName: fileNameOf(part.slice(0, -1)), entry };
        continue;
      }
      // Tools for S3 mark a folder with an empty object of the folder's name.
      if (part === "" && entry.size === 0) continue;
      const folder = `${entry.name}/`;
      const isUndecided = cutAt !== undefined && cutAt.startsWith(entry.name) && cutAt < folder;
      const isShadowed = isUndecided
        ? await hasFolder(store, entry.name, { signal: options.signal, cached })
        : names.has(folder);
      yield { fileName: fileNameOf(part) + (isShadowed ? FILE_SUFFIX : ""), entry };
    }
  }
}

/** True if the name of any object begins with `name` and "/". */
export async function hasFolder(
  store: ObjectStore,
  name: string,
  options: ListFolderOptions,
): Promise<boolean> {
  if (Buffer.byteLength(name) >= OBJECT_NAME_BYTES_MAX) return false;
  for await (const _ of store.listFolder(`${name}/`, { ...options, limit: 1 })) return true;
  return false;
}

async function* inBatches(entries: AsyncIterable<FolderEntry>): AsyncIterable<readonly FolderEntry[]> {
  const batch: FolderEntry[] = [];
  for await (const entry of entries) if (batch.push(entry) === BATCH_ENTRIES) yield batch.splice(0);
  yield batch;
}
