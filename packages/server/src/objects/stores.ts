/* Changes of whole stores. */
import {
  OBJECT_STORES_MAX,
  ObjectRefusal,
  type PutStoreRequest,
  type StoreOutcome,
  type StoreState,
} from "@holdfast/object-store/internal";
import { RefusedError } from "../refusals.ts";
import type { ObjectChange } from "./object-change.ts";
import type { ObjectTree } from "./tree/object-tree.ts";

/** The store of an id. @throws {@link RefusedError} when there is none. */
export async function knownStore(tree: ObjectTree, id: number): Promise<StoreState> {
  const store = await tree.stores.get(id);
  if (store === undefined) throw new RefusedError(ObjectRefusal.unknownStore, `there is no store ${id}`);
  return store;
}

/** Creates a store or changes its settings, as far as the request allows. */
export async function putStore(
  { trees, tree, news }: ObjectChange,
  request: PutStoreRequest,
): Promise<StoreOutcome> {
  const { name, settings } = request;
  if (name === "") throw new RangeError("a store needs a name");
  const known = await tree.stores.named(name);
  if (known !== undefined && !request.mayChange) return { store: known.id, isCreated: false };
  if (known === undefined && !request.mayCreate)
    throw new RefusedError(ObjectRefusal.unknownStore, "no store has this name");
  if (known === undefined && (await tree.stores.list()).length >= OBJECT_STORES_MAX)
    throw new RefusedError(ObjectRefusal.tooManyStores, `a volume has at most ${OBJECT_STORES_MAX} stores`);
  const id = known?.id ?? (await tree.ledger.nextId());
  await trees.datasets.backup.note({ type: "store", id });
  await tree.stores.put(name, { id, settings });
  news.push((listener) => listener.onStoreChanged?.(id));
  return { store: id, isCreated: known === undefined };
}

/** Removes a store, and leaves its objects to the reaper. */
export async function dropStore({ trees, tree, news }: ObjectChange, name: string): Promise<StoreOutcome> {
  const store = await tree.stores.named(name);
  if (store === undefined) return { store: 0, isCreated: false };
  await trees.datasets.backup.note({ type: "store", id: store.id });
  await tree.stores.remove(store);
  await tree.droppedStores.add(store.id);
  news.push((listener) => listener.onStoreDropped?.(store.id));
  return { store: store.id, isCreated: false };
}

/** @throws {@link RefusedError} when a store may not hold so many bytes. */
export function checkLimit({ settings: { limitBytes } }: StoreState, bytes: number): void {
  if (limitBytes !== undefined && bytes > limitBytes)
    throw new RefusedError(
      ObjectRefusal.overLimit,
      `${bytes} bytes exceed the store's limit of ${limitBytes}`,
    );
}
