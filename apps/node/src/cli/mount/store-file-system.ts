import { invariant, type Logger } from "@holdfast/environment";
import { monotonicMs } from "@holdfast/environment/real-time";
import type { Attributes, CallOptions, FileSystem, FolderEntry, OpenFile, Usage } from "@holdfast/fuse";
import {
  type CacheWait,
  type FetchOptions,
  OBJECT_NAME_BYTES_MAX,
  type ObjectInfo,
  type ObjectStore,
} from "@holdfast/object-store/internal";
import { hasFolder, listFiles, type NamedPath, parsePath } from "@holdfast/volume-node";
import { lookUpInCache } from "./cache-lookup.ts";
import { isGone, throwAsErrno } from "./store-errors.ts";

/** At most one log line in this interval, for all waiting programs together. */
const WAIT_NOTICE_MS = 10_000;

const FOLDER: Attributes = { type: "folder" };

/** How to show a store. */
export interface StoreFileSystemOptions {
  readonly isCache: boolean;
  readonly isExecutable: boolean;
  readonly log: Logger;
}

/** The objects of a store or a cache as files, with the slashes in their names as folders. */
export class StoreFileSystem implements FileSystem {
  readonly #store: ObjectStore;
  readonly #options: StoreFileSystemOptions;
  #noticedMs = -Infinity;

  constructor(store: ObjectStore, options: StoreFileSystemOptions) {
    this.#store = store;
    this.#options = options;
  }

  async stat(path: string, { signal }: CallOptions): Promise<Attributes | undefined> {
    const named = parsePath(path);
    if (named === undefined || Buffer.byteLength(named.name) > OBJECT_NAME_BYTES_MAX) return undefined;
    const found = await this.#lookUp(named, this.#waiting(path, signal)).catch(throwAsErrno);
    return found === "folder" ? FOLDER : found && this.#attributesOf(found);
  }

  async *list(
    path: string,
    { after, signal }: CallOptions & { readonly after: string | undefined },
  ): AsyncIterable<FolderEntry> {
    const prefix = path === "" ? "" : `${nameAt(path)}/`;
    if (Buffer.byteLength(prefix) > OBJECT_NAME_BYTES_MAX) return;
    try {
      for await (const { fileName: name, entry } of listFiles(this.#store, prefix, {
        after,
        ...this.#waiting(path, signal),
      })) {
        const cursor = entry.name;
        if (entry.type === "folder") yield { name, cursor, attributes: FOLDER };
        // An origin's listing has no versions.
        else
          yield {
            name,
            cursor,
            attributes: this.#options.isCache ? { type: "file" } : this.#attributesOf(entry),
          };
      }
    } catch (error) {
      throwAsErrno(error);
    }
  }

  async open(
    path: string,
    { version, signal }: CallOptions & { readonly version: string },
  ): Promise<OpenFile | undefined> {
    try {
      const object = await this.#store.open(nameAt(path), { version, ...this.#waiting(path, signal) });
      return {
        read: (offset, into, options) =>
          object.read(offset, into, this.#waiting(path, options.signal)).catch(throwAsErrno),
        close: () => object.close(),
      };
    } catch (error) {
      return isGone(error) ? undefined : throwAsErrno(error);
    }
  }

  async usage({ signal }: CallOptions): Promise<Usage> {
    const { usedBytes, freeBytes, objectsCount } = await this.#store.usage({ signal });
    return { usedBytes, freeBytes, fileCount: objectsCount };
  }

  async #lookUp(
    { name, wanted }: NamedPath,
    options: FetchOptions,
  ): Promise<ObjectInfo | "folder" | undefined> {
    const store = this.#store;
    const { isCache } = this.#options;
    // The volume comes first, so that the paths of cached objects resolve while their origin is down.
    if (wanted !== "file" && (await hasFolder(store, name, { ...options, cached: true }))) return "folder";
    if (wanted === "folder") return isCache ? "folder" : undefined;
    // No object has the empty name, but names may begin with "/".
    if (name === "")
      return wanted === "any" && (await hasFolder(store, name, options)) ? "folder" : undefined;
    return isCache && wanted === "any" ? lookUpInCache(store, name, options) : store.stat(name, options);
  }

  #attributesOf({ size, version, modifiedMs }: ObjectInfo): Attributes {
    return { type: "file", size, version, modifiedMs, isExecutable: this.#options.isExecutable };
  }

  #waiting(path: string, signal: AbortSignal): FetchOptions {
    return { signal, onWait: (wait) => this.#noticeWait(path, wait) };
  }

  #noticeWait(path: string, { message, waitedMs }: CacheWait): void {
    if (monotonicMs() - this.#noticedMs < WAIT_NOTICE_MS) return;
    this.#noticedMs = monotonicMs();
    this.#options.log.warn(
      { event: "mount.waiting", path, reason: message, waitedMs },
      "a program waits for the cache",
    );
  }
}

function nameAt(path: string): string {
  const named = parsePath(path);
  invariant(named !== undefined, "a mount lists and opens only paths that it has found");
  return named.name;
}
