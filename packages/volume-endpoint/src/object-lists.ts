/*
 * The lists of objects that a sender offers, in pages that fit a message and take a bounded time.
 */
import {
  hexId,
  MIB,
  type ObjectsPage,
  type ObjectVersion,
  type ReceivedPage,
  utf8,
  type WantedObject,
} from "@holdfast/environment/internal";
import type { ChangesOptions } from "@holdfast/item-store";
import type { Dataset } from "@holdfast/datasets";
import { type KeptObject, parseObjectReference } from "@holdfast/object-store";
import { storeInfo, type PlainStore } from "@holdfast/object-store/internal";
import type { EndpointParts } from "./endpoint-parts.ts";
import { givenStores } from "./given-stores.ts";
import { positionAfter } from "./key-position.ts";
import { isUnfinished } from "./received-mark.ts";

/** A page travels in one message. */
const PAGE_OBJECTS_MAX = 256;
const PAGE_BYTES_MAX = 64 * 1024;

/** Limits on the data that is searched for one page, so that the caller sees progress. */
const SEARCHED_BYTES_MAX = 32 * MIB;
const SEARCHED_OBJECTS_MAX = 16_384;

/** A string that identifies one version of an object. */
export function objectKey({ store, name, version }: ObjectVersion): string {
  return JSON.stringify([store, name, version]);
}

/** True if the store has an origin. */
export function isCache({ state }: PlainStore): boolean {
  return storeInfo(state, 0).isCache;
}

/** The first page of the objects that these changes name. */
export async function namedObjects(
  parts: EndpointParts,
  dataset: Dataset,
  changes: ChangesOptions,
): Promise<ObjectsPage> {
  const page = new ListPage(parts);
  // Without object stores, there is no need to read the changes a second time.
  if ((await parts.stores(changes.signal)).size === 0) return page.end(undefined);
  let searchedBytes = 0;
  for await (const entries of dataset.changePages(changes))
    for (const { key, value } of entries) {
      const object = value && parseObjectReference(value);
      if (object !== undefined) page.add(object);
      searchedBytes += key.length + (value?.length ?? 0);
      if (page.isFull || searchedBytes >= SEARCHED_BYTES_MAX) return page.end(positionAfter(key));
    }
  return page.end(undefined);
}

/** A page of all whole objects outside caches. */
export function storedObjects(
  parts: EndpointParts,
  position: string | undefined,
  signal: AbortSignal | undefined,
): Promise<ObjectsPage> {
  return listedObjects(parts, { position, signal }, (object) => !isUnfinished(object));
}

/** A page of the objects that were received for these datasets, unfinished ones included. */
export function objectsReceivedFor(
  parts: EndpointParts,
  datasets: ReadonlySet<bigint>,
  listing: Listing,
): Promise<ReceivedPage> {
  return listedObjects(
    parts,
    listing,
    ({ head: { attributes } }) =>
      attributes.received !== undefined && datasets.has(attributes.received.dataset),
  );
}

interface Listing {
  /** Where the listing resumes, as "STORE/NAME". */
  readonly position: string | undefined;
  readonly signal: AbortSignal | undefined;
}

async function listedObjects(
  parts: EndpointParts,
  { position, signal }: Listing,
  isWanted: (object: KeptObject) => boolean,
): Promise<ReceivedPage> {
  const page = new ListPage(parts);
  const [first = "", ...rest] = position?.split("/") ?? [];
  const stores = [...(await givenStores(parts, signal)).values()].filter(
    (store) => store.name >= first && !isCache(store),
  );
  let searchedCount = 0;
  for (const store of stores.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const after = store.name === first ? rest.join("/") : "";
    for await (const entries of store.pages({ after, isFolded: false, signal }))
      for (const { name, head } of entries) {
        if (head !== undefined && isWanted({ name, head })) page.add(entryOf(store.name, { name, head }));
        searchedCount += 1;
        if (page.isFull || searchedCount >= SEARCHED_OBJECTS_MAX) return page.end(`${store.name}/${name}`);
      }
  }
  return page.end(undefined);
}

function entryOf(store: string, object: KeptObject): WantedObject {
  const { version, size } = object.head.attributes;
  return { store, name: object.name, version, ...(isUnfinished(object) && { offset: size }) };
}

class ListPage {
  readonly #sender: string;
  readonly #objects: Map<string, ObjectVersion> = new Map();
  #bytes = 0;

  constructor({ member }: EndpointParts) {
    this.#sender = hexId(member.fsid);
  }

  get isFull(): boolean {
    return this.#objects.size >= PAGE_OBJECTS_MAX || this.#bytes >= PAGE_BYTES_MAX;
  }

  add(object: ObjectVersion): void {
    const key = objectKey(object);
    if (this.#objects.has(key)) return;
    this.#objects.set(key, object);
    this.#bytes += utf8.encode(key).length;
  }

  end(next: string | undefined): ObjectsPage {
    return { sender: this.#sender, objects: [...this.#objects.values()], next };
  }
}
