/*
 * The audit of the objects tree: its counters agree with its extents, and each extent has a way to be freed. That way leads through a
 * head to a name, a draft of a member, or the list of dropped objects.
 */
import type { ObjectExtent, ObjectHead, ObjectTreeEntry } from "@holdfast/object-store";
import { CHUNK_BLOCKS } from "@holdfast/segment";
import type { Medium } from "../world/medium.ts";
import type { BlockRun } from "./block-runs.ts";

type Entries = readonly ObjectTreeEntry[];

/** The blocks that the tree owns. */
export function objectRuns(entries: Entries): (BlockRun & { readonly object: number })[] {
  return ofType(entries, "extent")
    .filter(({ extent }) => extent.lengthBlocks > 0)
    .map(({ object, extent: { start, lengthBlocks } }) => ({ object, start, lengthBlocks }));
}

/** Finds recorded blocks that a loss of power would take away now. */
export function checkDurable(entries: Entries, medium: Medium): string[] {
  return objectRuns(entries)
    .filter((run) => !blocksOf(run).every((block) => medium.isDurable(block)))
    .map(
      ({ object, start }) => `the extent of object ${object} at block ${start} is recorded, but not durable`,
    );
}

/** What must be gone once no call is open. */
export function objectLeftovers(entries: Entries): string[] {
  return [
    ...ofType(entries, "draft").map(({ object, owner }) => `object ${object} is still a draft of ${owner}`),
    ...ofType(entries, "dropped").map(({ object }) => `the dropped object ${object} is not freed`),
    ...ofType(entries, "dropped-store").map(({ store }) => `the dropped store ${store} is not freed`),
    ...ofType(entries, "store")
      .filter(({ id, settings: { limitBytes = Infinity } }) =>
        ofType(entries, "counts").some(({ store, filledBytes }) => store === id && filledBytes > limitBytes),
      )
      .map(({ name }) => `the store ${name} is over its limit`),
  ];
}

/** Complaints about the tree of any commit. */
export function auditObjects(entries: Entries): string[] {
  const named = ofType(entries, "head")
    .map(({ head }) => head)
    .filter(({ isNamed }) => isNamed);
  const stores = new Set(ofType(entries, "store").map(({ id }) => id));
  const blocks = sum(objectRuns(entries), (run) => run.lengthBlocks);
  return [
    ...ofType(entries, "totals").flatMap((totals) => compare("the objects tree", totals, { blocks })),
    ...ofType(entries, "counts")
      .filter(({ store }) => stores.has(store))
      .flatMap((counts) => {
        const heads = named.filter(({ store }) => store === counts.store);
        return compare(`store ${counts.store}`, counts, {
          objectCount: heads.length,
          sizeBytes: sum(heads, (head) => head.attributes.size),
          filledBytes: sum(heads, (head) => head.filledBytes),
          blocks: sum(heads, (head) => head.blocks),
        });
      }),
    ...named.flatMap((head) => checkObject(head, extentsOf(entries, head.id))),
    ...checkReferences(entries),
    ...checkChunks(entries),
  ];
}

function checkObject(head: ObjectHead, extents: readonly ObjectExtent[]): string[] {
  const { id, isCached, attributes } = head;
  const filledBytes = sum(extents, ({ bytes }) => bytes);
  const complaints = compare(`object ${id}`, head, {
    filledBytes,
    blocks: sum(extents, (one) => one.lengthBlocks),
  });
  if (
    extents.some(
      ({ offset, bytes }, index) => offset + bytes > (extents[index + 1]?.offset ?? attributes.size),
    )
  )
    complaints.push(`an extent of object ${id} overlaps the next one, or the end`);
  if (!isCached && filledBytes < attributes.size) complaints.push(`object ${id} has a name and a hole`);
  return complaints;
}

function checkReferences(entries: Entries): string[] {
  const heads = ofType(entries, "head").map(({ head }) => head.id);
  const names = ofType(entries, "name");
  const referred = new Set([
    ...[...names, ...ofType(entries, "draft"), ...ofType(entries, "dropped")].map(({ object }) => object),
    ...names.map(({ table }) => table),
    ...ofType(entries, "appended").map(({ draft }) => draft),
    ...ofType(entries, "store").map(({ id }) => id),
    ...ofType(entries, "dropped-store").map(({ store }) => store),
  ]);
  const present = [
    ...heads,
    ...ofType(entries, "extent").map(({ object }) => object),
    ...names.map(({ parent }) => parent),
  ];
  return [
    ...present.filter((id) => !referred.has(id)).map((id) => `nothing in the objects tree refers to ${id}`),
    ...[...names, ...ofType(entries, "use")]
      .filter(({ object }) => object !== 0 && !heads.includes(object))
      .map(({ type, object }) => `a ${type} refers to object ${object}, which has no head`),
  ];
}

/** Exactly the chunks of which objects own a part have an entry. */
function checkChunks(entries: Entries): string[] {
  const uncounted = new Map(
    ofType(entries, "chunk").map(({ start, ownedBlocks }) => [Number(start), -ownedBlocks]),
  );
  for (const block of objectRuns(entries).flatMap(blocksOf)) {
    const chunk = block - (block % CHUNK_BLOCKS);
    uncounted.set(chunk, (uncounted.get(chunk) ?? 0) + 1);
  }
  return [...uncounted]
    .filter(([, count]) => count !== 0 && count !== CHUNK_BLOCKS)
    .map(([chunk]) => `the blocks of objects in chunk ${chunk} are miscounted`);
}

function blocksOf({ start, lengthBlocks }: BlockRun): number[] {
  const blocks: number[] = [];
  for (let block = Number(start); blocks.length < lengthBlocks; block++) blocks.push(block);
  return blocks;
}

/** In the order of their offsets, with those of appended drafts. */
function extentsOf(entries: Entries, id: number): ObjectExtent[] {
  return entries.flatMap((entry) => {
    if (entry.type === "extent" && entry.object === id) return [entry.extent];
    if (entry.type !== "appended" || entry.object !== id) return [];
    return extentsOf(entries, entry.draft).map((extent) => ({
      ...extent,
      offset: entry.offset + extent.offset,
    }));
  });
}

function compare(subject: string, counted: object, found: Readonly<Record<string, number>>): string[] {
  return Object.entries(counted)
    .filter(([name, value]) => name in found && found[name] !== value)
    .map(([name, value]) => `${subject} counts ${value} as ${name}, but has ${found[name]}`);
}

function ofType<Type extends ObjectTreeEntry["type"]>(
  entries: Entries,
  type: Type,
): Extract<ObjectTreeEntry, { type: Type }>[] {
  return entries.filter((entry): entry is Extract<ObjectTreeEntry, { type: Type }> => entry.type === type);
}

function sum<Item>(items: readonly Item[], valueOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}
