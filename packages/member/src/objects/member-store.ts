/*
 * A store without an origin. A cache builds on it. Arguments have been checked before they arrive here.
 */
import { cancellable } from "@holdfast/environment/internal";
import {
  type AppendOptions,
  type DeleteOptions,
  type ExtentReader,
  type FolderEntry,
  type InnerOpenOptions,
  LISTED_OBJECTS_MAX,
  type ListedObject,
  type ListFolderOptions,
  type ListObjectsOptions,
  type ObjectAttributes,
  ObjectError,
  type ObjectHead,
  type ObjectInfo,
  type ObjectPlace,
  ObjectReader,
  ObjectRefusal,
  type ObjectSource,
  type ObjectStoreInfo,
  type OpenObject,
  type PlainStore,
  type PutOptions,
  type RangeOutcome,
  readByName,
  type ReadOptions,
  refusalError,
  storeInfo,
  type StoreState,
  streamByName,
  type WaitOptions,
} from "@holdfast/object-store/internal";
import type { DamagedObjectReport } from "@holdfast/volume";
import type { ObjectClient } from "./object-client.ts";
import { objectInfo } from "@holdfast/on-demand/internal";
import type { OwnPins } from "./pins.ts";
import type { Upload, Uploads } from "./uploads.ts";

/** The parts that all object stores of one member share. */
export interface StoreParts {
  readonly client: ObjectClient;
  readonly pins: OwnPins;
  readonly uploads: Pick<Uploads, "put" | "writeRange">;
  readonly extents: ExtentReader;
  /** Aborts when the member leaves. */
  readonly ended: AbortSignal;
  readonly onRead: () => void;
  readonly onDamage?: ((object: DamagedObjectReport) => void) | undefined;
}

/** The objects that the volume holds for one store. */
export class MemberStore implements PlainStore {
  readonly id: number;
  readonly name: string;
  readonly state: StoreState;
  readonly #parts: StoreParts;

  constructor(state: StoreState, parts: StoreParts) {
    this.id = state.id;
    this.name = state.name;
    this.state = state;
    this.#parts = parts;
  }

  async put(
    name: string,
    source: ObjectSource,
    options: PutOptions & Pick<Upload, "attributes" | "reservedDraft"> = {},
  ): Promise<ObjectInfo> {
    const upload = { ...options, store: this.id, place: this.#place(name), isAppend: false };
    return objectInfo(name, await this.#parts.uploads.put(upload, source));
  }

  async append(
    name: string,
    source: ObjectSource,
    options: AppendOptions & { readonly attributes?: ObjectAttributes } = {},
  ): Promise<ObjectInfo> {
    const upload = { ...options, store: this.id, place: this.#place(name), isAppend: true };
    return objectInfo(name, await this.#parts.uploads.put(upload, source));
  }

  async rename(
    { formerName, name }: { readonly formerName: string; readonly name: string },
    {
      attributes,
      ifAbsent = false,
      ifVersion,
      signal,
    }: PutOptions & { readonly attributes: ObjectAttributes },
  ): Promise<void> {
    const noBytes = { draft: 0, extents: [], isAppend: false, isCached: false };
    const renaming = this.#parts.client.publish(
      { ...noBytes, store: this.id, formerName, name, attributes, ifAbsent, ifVersion },
      { place: this.#place(name), signal },
    );
    await cancellable(renaming, signal, "naming the object");
  }

  writeRange(
    object: number,
    offset: number,
    chunks: readonly Uint8Array[],
    signal?: AbortSignal,
  ): Promise<RangeOutcome> {
    return this.#parts.uploads.writeRange(
      { store: this.id, place: { store: this.name }, object, offset, signal },
      chunks,
    );
  }

  async head(name: string, { signal }: WaitOptions = {}): Promise<ObjectHead | undefined> {
    const reply = await this.#parts.client.open(
      { store: this.id, name, pin: 0 },
      { place: this.#place(name), signal },
    );
    return reply.head;
  }

  async stat(name: string, options?: WaitOptions): Promise<ObjectInfo | undefined> {
    const head = await this.head(name, options);
    return head === undefined ? undefined : objectInfo(name, head);
  }

  async *list(options: ListObjectsOptions = {}): AsyncGenerator<ObjectInfo, void, void> {
    for await (const page of this.pages({ ...options, isFolded: false }))
      for (const { name, head } of page) if (head !== undefined) yield objectInfo(name, head);
  }

  async *listFolder(
    prefix: string,
    options: ListFolderOptions = {},
  ): AsyncGenerator<FolderEntry, void, void> {
    for await (const page of this.pages({ ...options, prefix, isFolded: true }))
      for (const { name, head } of page)
        yield head === undefined ? { type: "folder", name } : { type: "object", ...objectInfo(name, head) };
  }

  canList(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async open(name: string, { version, signal, gaps }: InnerOpenOptions = {}): Promise<OpenObject> {
    const { pins, extents, ended, onRead } = this.#parts;
    const place = this.#place(name);
    const pinned = await pins.pin(this.id, place, signal);
    if (pinned === undefined) throw this.#unknown(name);
    const { head, map } = pinned;
    if (version !== undefined && version !== head.attributes.version) {
      pins.release(pinned);
      throw refusalError(ObjectRefusal.otherVersion, place);
    }
    const reader = new ObjectReader({
      place,
      size: head.attributes.size,
      map,
      extents,
      gaps: gaps?.(head),
      ended,
      onRead,
      onDamage: () => this.#parts.onDamage?.({ ...place, object: head.id }),
    });
    // Tie the pin to the reader, not to the handle: a stream refers to the reader, and may outlive the handle.
    pins.tieTo(pinned, reader);
    const close = (): Promise<void> => {
      reader.close();
      pins.release(pinned);
      return Promise.resolve();
    };
    return {
      ...objectInfo(name, head),
      read: (offset, into, options = {}) => reader.read(Number(offset), into, options),
      stream: (options = {}) => reader.stream(options),
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  read(name: string, options?: ReadOptions): Promise<Uint8Array> {
    return readByName(this, name, options);
  }

  stream(name: string, options?: ReadOptions): AsyncIterableIterator<Uint8Array> {
    return streamByName(this, name, options);
  }

  delete(name: string, { ifVersion, signal }: DeleteOptions = {}): Promise<boolean> {
    const deleting = this.#parts.client.delete(
      { store: this.id, name, ifVersion },
      { place: this.#place(name), signal },
    );
    return cancellable(deleting, signal, "deleting the object");
  }

  async usage({ signal }: WaitOptions = {}): Promise<ObjectStoreInfo> {
    const { stores, roomBytes } = await this.#parts.client.stores({ name: this.name }, { signal });
    const [state] = stores;
    if (state?.id !== this.id) throw refusalError(ObjectRefusal.unknownStore, { store: this.name });
    return storeInfo(state, roomBytes);
  }

  /** Objects without an origin are always whole. */
  async warm(name: string, options?: WaitOptions): Promise<ObjectInfo> {
    const info = await this.stat(name, options);
    if (info === undefined) throw this.#unknown(name);
    return info;
  }

  fill(): Promise<never> {
    return Promise.reject(this.#noCache());
  }

  cacheStatus(): Promise<never> {
    return Promise.reject(this.#noCache());
  }

  async *pages(
    options: ListObjectsOptions & { readonly isFolded: boolean; readonly isForKeep?: boolean },
  ): AsyncGenerator<readonly ListedObject[], void, void> {
    const { prefix = "", isFolded, isForKeep, signal } = options;
    for (let { after = "", limit = Infinity } = options; limit > 0;) {
      const request = {
        store: this.id,
        prefix,
        after,
        limit: Math.min(limit, LISTED_OBJECTS_MAX),
        isFolded,
        isForKeep,
      };
      const { entries, hasMore } = await this.#parts.client.list(request, {
        place: { store: this.name },
        signal,
      });
      yield entries;
      const final = entries.at(-1);
      if (!hasMore || final === undefined) return;
      after = final.name;
      limit -= entries.length;
    }
  }

  #place(name: string): Required<ObjectPlace> {
    return { store: this.name, name };
  }

  #unknown(name: string): ObjectError {
    return new ObjectError("ERR_HOLDFAST_OBJECT_UNKNOWN", this.#place(name), "does not exist");
  }

  #noCache(): ObjectError {
    return new ObjectError(
      "ERR_HOLDFAST_OBJECT_STORE_KIND",
      { store: this.name },
      "is not a cache: it has no origin",
    );
  }
}
