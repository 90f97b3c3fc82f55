/* The stores that a handler answers for. A request never creates one, and a store that is not served looks like a missing one. */
import { isRangeError } from "@holdfast/environment";
import type { ObjectStore, ObjectStoreInfo, ObjectStoreOptions, WaitOptions } from "@holdfast/object-store";
import { HttpRefusal } from "./refusal.ts";

/** The part of a `Volume` that has its object stores. */
export interface StoreSource {
  objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
  objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
}

/** Opens served stores, each once. */
export class ServedStores {
  readonly #source: StoreSource;
  readonly #names: readonly string[];
  readonly #opened: Map<string, ObjectStore> = new Map();

  constructor(source: StoreSource, names: readonly string[]) {
    this.#source = source;
    this.#names = names;
  }

  async list(signal: AbortSignal): Promise<readonly ObjectStoreInfo[]> {
    return (await this.#source.objectStores({ signal })).filter(({ name }) => this.#names.includes(name));
  }

  async open(name: string, signal: AbortSignal): Promise<ObjectStore> {
    const known = this.#opened.get(name);
    if (known !== undefined) return known;
    if (!this.#names.includes(name)) throw new HttpRefusal(404, "there is no such store");
    const store = await this.#source.objects(name, { create: false, signal }).catch((error: unknown) => {
      throw isRangeError(error) ? new HttpRefusal(404, "there is no such store") : error;
    });
    this.#opened.set(name, store);
    return store;
  }

  /** After a store was dropped: its name may belong to a new one. */
  forget(name: string): void {
    this.#opened.delete(name);
  }
}
