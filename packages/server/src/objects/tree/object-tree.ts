/*
 * The objects tree (docs/internals/formats/objects.md). Changes belong to the commit that is being made.
 *
 * Each head is reached by exactly one name, draft mark or dropped mark, so no object can be lost track of (O3). Nothing is kept in memory
 * beside the tree, so undoing a change of the tree undoes all of it.
 */
import type { Extent } from "@holdfast/alloc-extent";
import type { BTree } from "@holdfast/btree";
import { utf8 } from "@holdfast/environment";
import { ObjectHead, ObjectKey, ObjectSection, objectTreeEntry } from "@holdfast/object-store/internal";
import type { VolumeState } from "@holdfast/volume";
import { StoredExtents } from "./extent-map.ts";
import { keysUnder } from "./key-range.ts";
import { Ledger } from "./ledger.ts";
import { Marks } from "./marks.ts";
import { MissingTable } from "./missing-table.ts";
import { NameTables } from "./name-tables.ts";
import { StoreTable } from "./store-table.ts";

/** True if a volume has ever had a store. */
export function hasObjects({ objectsRoot }: VolumeState): boolean {
  return objectsRoot.address !== 0n;
}

/** The heads of objects, and the other sections of their tree. */
export class ObjectTree {
  readonly ledger: Ledger;
  readonly stores: StoreTable;
  readonly names: NameTables;
  readonly extents: StoredExtents;
  readonly missing: MissingTable;
  /** Objects that are being written. */
  readonly drafts: Marks<[owner: bigint, object: number]>;
  /** Objects whose blocks are to be freed. */
  readonly dropped: Marks<[object: number]>;
  /** Stores whose objects are to be dropped. */
  readonly droppedStores: Marks<[store: number]>;
  readonly #tree: BTree;

  constructor(tree: BTree) {
    this.#tree = tree;
    this.ledger = new Ledger(tree);
    this.stores = new StoreTable(tree);
    this.names = new NameTables(tree, this.ledger);
    this.extents = new StoredExtents(tree, this.ledger);
    this.missing = new MissingTable(tree);
    this.drafts = new Marks(tree, ObjectSection.draft);
    this.dropped = new Marks(tree, ObjectSection.dropped);
    this.droppedStores = new Marks(tree, ObjectSection.droppedStore);
  }

  async head(id: number): Promise<ObjectHead | undefined> {
    const value = await this.#tree.get(headKey(id));
    return value && ObjectHead.decode(value);
  }

  /** The object that has a name. */
  async find(store: number, name: string): Promise<ObjectHead | undefined> {
    const id = await this.names.get(store, utf8.encode(name));
    return id === 0 ? undefined : await this.head(id);
  }

  /** Writes a head, and keeps the counts of its store. */
  async putHead(head: ObjectHead): Promise<void> {
    const before = await this.head(head.id);
    await this.#tree.put(headKey(head.id), ObjectHead.encode(head));
    if (head.isNamed || before?.isNamed === true) await this.stores.recount(before, head);
  }

  /** Removes a head that has no name. False if there was none. */
  removeHead(id: number): Promise<boolean> {
    return this.#tree.delete(headKey(id));
  }

  /** Gives an object a name that is free. */
  async name(head: ObjectHead, name: string): Promise<ObjectHead> {
    const [named, bytes] = [{ ...head, isNamed: true }, utf8.encode(name)];
    await this.names.set(head.store, bytes, head.id);
    await this.putHead(named);
    if (head.isCached) await this.#tree.put(useKey(head), bytes);
    return named;
  }

  /** Removes the name of an object, and marks it as dropped. */
  async unname(head: ObjectHead, name: string): Promise<void> {
    await this.names.set(head.store, utf8.encode(name), 0);
    await this.putHead({ ...head, isNamed: false });
    if (head.isCached) await this.#tree.delete(useKey(head));
    await this.dropped.add(head.id);
  }

  /** The name of a cached object; undefined if it has lost it. */
  async cachedName(head: ObjectHead): Promise<string | undefined> {
    const value = await this.#tree.get(useKey(head));
    return value && utf8.decode(value);
  }

  /** Records a use of a cached object, if it has a name. */
  async touch(head: ObjectHead, usedMs: number): Promise<void> {
    const name = await this.#tree.get(useKey(head));
    if (name === undefined) return;
    await this.#tree.delete(useKey(head));
    await this.#tree.put(useKey({ ...head, usedMs }), name);
    await this.putHead({ ...head, usedMs });
  }

  /** The ids of a store's cached objects, the least recently used first. */
  async *byUse(store: number): AsyncGenerator<number, void, void> {
    for await (const { key } of this.#tree.scan(keysUnder(ObjectKey.of(ObjectSection.use, [store]))))
      yield Number(ObjectKey.word(key, 2));
  }

  /** Every run of blocks that the tree owns. Reads all objects, so it is for audits. */
  async *ownedRuns(): AsyncGenerator<{ readonly object: number; readonly extent: Extent }, void, void> {
    for await (const { key, value } of this.#tree.scan(keysUnder(ObjectKey.of(ObjectSection.object)))) {
      const entry = objectTreeEntry(key, value);
      if (entry.type === "extent" && entry.extent.lengthBlocks > 0) yield entry;
    }
  }
}

function headKey(id: number): Uint8Array {
  return ObjectKey.of(ObjectSection.object, [id]);
}

function useKey({ store, usedMs, id }: ObjectHead): Uint8Array {
  return ObjectKey.of(ObjectSection.use, [store, usedMs, id]);
}
