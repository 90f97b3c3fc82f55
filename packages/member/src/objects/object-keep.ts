/*
 * The objects of one moment (O12 in docs/internals/protocols/objects.md): the listing, corrected by the server's log of what changed meanwhile.
 * The moment lies between `begin` and `list`. An object that is created during the listing may be included.
 */
import {
  ExtentMap,
  type KeptObject,
  ObjectCommand,
  ObjectReader,
  type RangeOptions,
  storeInfo,
  type StoreState,
} from "@holdfast/object-store/internal";
import { MemberStore, type StoreParts } from "./member-store.ts";

/** A store with its objects. A cache has none: its origin keeps them. */
export interface KeptStore {
  readonly state: StoreState;
  readonly objects: readonly KeptObject[];
}

/** One keep of this member. */
export class ObjectKeep {
  readonly number: number;
  readonly #parts: StoreParts;
  #before: readonly StoreState[] = [];

  constructor(parts: StoreParts, number: number) {
    this.#parts = parts;
    this.number = number;
  }

  async begin(): Promise<void> {
    const { client } = this.#parts;
    await client.changeKeep(ObjectCommand.beginKeep, { keep: this.number, bound: 0 });
    this.#before = (await client.stores({}, {})).stores;
  }

  /** Lists the objects as of the moment. Undefined if a store was dropped meanwhile, or the server has lost the log. */
  async list(signal: AbortSignal | undefined): Promise<readonly KeptStore[] | undefined> {
    const [{ client }, keep] = [this.#parts, this.number];
    const { count: earlyCount } = await client.readKeep({ keep, bound: Number.MAX_SAFE_INTEGER }, { signal });
    const { stores } = await client.stores({}, { signal });
    const found = new Map<number, Map<string, KeptObject>>();
    for (const state of stores) found.set(state.id, await this.listStore(state, signal));
    const log = await this.#log(signal);
    if (log === undefined || this.#before.some(({ id }) => !found.has(id))) return undefined;
    // The first change after the moment records the version that the name had then. An earlier change counts only if the name no longer
    // exists.
    for (const [index, former] of [...log.entries()].reverse()) {
      const objects = found.get(former.head.store);
      if (index >= earlyCount || objects?.has(former.name) === false) objects?.set(former.name, former);
    }
    const kept = stores.map((state) => ({ state, objects: [...(found.get(state.id)?.values() ?? [])] }));
    const bound = kept
      .flatMap(({ objects }) => objects)
      .reduce((last, { head }) => Math.max(last, head.id), 0);
    await client.changeKeep(ObjectCommand.narrowKeep, { keep, bound });
    return kept;
  }

  /** The stores of a volume that nobody changes. It needs no {@link begin}. */
  async listUnchanging(signal: AbortSignal | undefined): Promise<readonly KeptStore[]> {
    const kept: KeptStore[] = [];
    for (const state of (await this.#parts.client.stores({}, { signal })).stores)
      kept.push({ state, objects: [...(await this.listStore(state, signal)).values()] });
    return kept;
  }

  /** Streams the bytes of a listed version. A later append does not change them. */
  stream(store: string, { name, head }: KeptObject, options: RangeOptions): AsyncIterable<Uint8Array> {
    const { client, extents, ended, onRead } = this.#parts;
    const place = { store, name };
    const map = new ExtentMap((start, end) => client.locate({ object: head.id, start, end }, { place }));
    const { size } = head.attributes;
    const onDamage = (): void => this.#parts.onDamage?.({ ...place, object: head.id });
    return new ObjectReader({ place, size, map, extents, gaps: undefined, ended, onRead, onDamage }).stream(
      options,
    );
  }

  /** Releases the kept objects. Idempotent. */
  end(): Promise<void> {
    return this.#parts.client.changeKeep(ObjectCommand.narrowKeep, { keep: this.number, bound: 0 });
  }

  /** The objects that a store has during the call, by name. */
  async listStore(state: StoreState, signal: AbortSignal | undefined): Promise<Map<string, KeptObject>> {
    const objects = new Map<string, KeptObject>();
    if (storeInfo(state, 0).isCache) return objects;
    for await (const page of new MemberStore(state, this.#parts).pages({
      isFolded: false,
      isForKeep: true,
      signal,
    }))
      for (const { name, head } of page) if (head !== undefined) objects.set(name, { name, head });
    return objects;
  }

  async #log(signal: AbortSignal | undefined): Promise<readonly KeptObject[] | undefined> {
    const log: KeptObject[] = [];
    for (let count = Infinity; log.length < count;) {
      const page = await this.#parts.client.readKeep({ keep: this.number, bound: log.length }, { signal });
      if (!page.isWhole) return undefined;
      count = Math.min(count, page.count);
      log.push(...page.entries);
    }
    return log;
  }
}
