/* Lists a cache: the names of its origin, with what the volume knows about them. If the origin cannot list or is down, the volume alone answers. */
import { checkLive } from "@holdfast/environment/internal";
import type {
  FetchOptions,
  FolderEntry,
  ListFolderOptions,
  ListObjectsOptions,
  ObjectInfo,
  ObjectStore,
} from "@holdfast/object-store";
import type { OriginPage, PageEntry } from "@holdfast/on-demand";
import { isAfter } from "./name-order.ts";

/** Where a listing comes from. */
export interface ListingSources {
  readonly volume: Pick<ObjectStore, "listFolder">;
  /** Fetches a page of the origin's listing. Undefined if the listing must come from the volume instead. */
  page(
    place: { readonly name: string; readonly after: string },
    options: FetchOptions,
  ): Promise<OriginPage | undefined>;
}

/** The entries that begin with a prefix, grouped into folders at "/". The caller applies the limit. */
export async function* folderEntries(
  sources: ListingSources,
  prefix: string,
  options: ListFolderOptions,
): AsyncGenerator<FolderEntry> {
  const { signal } = options;
  const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
  const beforePrefix = Array.from(prefix).slice(0, -1).join("");
  let after =
    options.after !== undefined && isAfter(options.after, beforePrefix) ? options.after : beforePrefix;
  const cached = sources.volume.listFolder(prefix, { after: options.after, signal });
  let known: IteratorResult<FolderEntry> | undefined;
  for (let hasMore = true; hasMore;) {
    const page = await sources.page({ name: folder, after }, options);
    if (page === undefined) return yield* sources.volume.listFolder(prefix, { after, signal });
    for (const entry of page.entries) {
      checkLive(signal, "the listing");
      after = entry.name;
      if (isAfter(prefix, entry.name)) continue;
      if (!entry.name.startsWith(prefix)) return;
      if (entry.leftOut !== undefined) {
        options.onLeftOut?.({ name: entry.name, reason: entry.leftOut });
        continue;
      }
      known ??= await cached.next();
      while (known.done !== true && isAfter(entry.name, known.value.name)) known = await cached.next();
      yield joined(entry, known.done === true ? undefined : known.value);
    }
    ({ hasMore } = page);
  }
}

/** All objects that begin with a prefix. The caller applies the limit. */
export async function* objectsBelow(
  sources: ListingSources,
  options: ListObjectsOptions,
): AsyncGenerator<ObjectInfo> {
  const { prefix = "", after = "" } = options;
  // The folder that holds `after` sorts before it, but may have later names.
  const slash = after.startsWith(prefix) ? after.indexOf("/", prefix.length) : -1;
  if (slash >= 0) yield* objectsBelow(sources, { ...options, prefix: after.slice(0, slash + 1) });
  for await (const entry of folderEntries(sources, prefix, options)) {
    if (entry.type === "object") {
      const { type: _, ...info } = entry;
      yield info;
    } else if (isAfter(entry.name, after)) yield* objectsBelow(sources, { ...options, prefix: entry.name });
  }
}

/** The first `limit` entries. */
export async function* limited<T>(entries: AsyncIterable<T>, limit: number = Infinity): AsyncGenerator<T> {
  let leftCount = limit;
  if (leftCount === 0) return;
  for await (const entry of entries) {
    yield entry;
    leftCount -= 1;
    if (leftCount === 0) return;
  }
}

function joined({ name, size, modifiedMs = 0 }: PageEntry, known: FolderEntry | undefined): FolderEntry {
  if (size === undefined) return { type: "folder", name };
  if (known?.type === "object" && known.name === name && known.size === size) return known;
  return { type: "object", name, size, modifiedMs, version: "", filledBytes: 0 };
}
