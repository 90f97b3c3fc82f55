/*
 * The lists of objects that a sender offers, in pages that fit a message and take a bounded time.
 */
import { hexId, MIB, type ObjectsPage, type ObjectVersion, utf8 } from "@holdfast/environment";
import type { ChangesOptions, Dataset } from "@holdfast/item-store";
import { parseObjectReference } from "@holdfast/object-store";
import { storeInfo } from "../objects/object-info.ts";
import type { PlainStore } from "../objects/plain-store.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { givenStores } from "./given-stores.ts";
import { positionAfter } from "./key-position.ts";

/** A page travels in one message. */
const PAGE_OBJECTS_MAX = 256;
const PAGE_BYTES_MAX = 64 * 1024;

/** Bytes of items that are searched for one page, so that the caller sees progress. */
const SEARCHED_BYTES_MAX = 32 * MIB;

/** Equal for equal versions. */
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
  const page = new Page(parts);
  // A volume without objects is spared the second reading of its changes.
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

/** A page of all objects outside caches. A position is "STORE/NAME". */
export async function storedObjects(
  parts: EndpointParts,
  position: string | undefined,
  signal: AbortSignal | undefined,
): Promise<ObjectsPage> {
  const page = new Page(parts);
  const [first = "", ...rest] = position?.split("/") ?? [];
  const stores = [...(await givenStores(parts, signal)).values()].filter(
    (store) => store.name >= first && !isCache(store),
  );
  for (const store of stores.toSorted((a, b) => (a.name < b.name ? -1 : 1)))
    for await (const { name, version } of store.list({
      after: store.name === first ? rest.join("/") : "",
      signal,
    })) {
      page.add({ store: store.name, name, version });
      if (page.isFull) return page.end(`${store.name}/${name}`);
    }
  return page.end(undefined);
}

class Page {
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
