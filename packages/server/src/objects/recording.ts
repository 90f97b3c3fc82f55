/*
 * Extents enter and leave objects.
 *
 * The change that records an extent also revokes the writer's grant of its blocks, and no byte of an object is recorded twice (O2).
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import {
  type AdoptDraftRequest,
  OBJECT_EXTENT_BYTES_MAX,
  type ObjectExtent,
  type ObjectHead,
  ObjectRefusal,
  type RecordExtentsReply,
  type RecordExtentsRequest,
} from "@holdfast/object-store/internal";
import { RefusedError } from "../refusals.ts";
import type { ObjectChange } from "./object-change.ts";
import { checkLimit, knownStore } from "./stores.ts";
import type { ObjectTree } from "./tree/object-tree.ts";

/** Names an extent of a cached object. */
export interface ExtentPlace {
  readonly object: number;
  readonly offset: number;
  /** The extent's first block, which distinguishes it from a replacement at the same offset. */
  readonly start: bigint;
}

/** Extents, and the member that holds their blocks. */
export interface Written {
  readonly rid: bigint;
  readonly extents: readonly ObjectExtent[];
}

/** Adds extents to a cached object, to a draft of `rid`, or to a new draft. */
export async function recordExtents(
  change: ObjectChange,
  rid: bigint,
  { store, object, extents }: RecordExtentsRequest,
): Promise<RecordExtentsReply> {
  const { tree } = change;
  const known = await tree.head(object);
  if (known?.isCached === true) return await fillHoles(change, known, { rid, extents });
  const draft = await draftOf(tree, rid, { store, draft: object });
  const head = await addExtents(change, draft, { rid, extents });
  // The draft may replace the store's whole content, so only the draft's own size is checked against the limit.
  checkLimit(await knownStore(tree, store), head.filledBytes);
  await tree.putHead(head);
  if (object === 0) await tree.drafts.add(rid, head.id);
  return { object: head.id, taken: extents.map(() => true) };
}

/** Passes a draft from an evicted member to `rid` (O13). @throws {@link RefusedError} */
export async function adoptDraft(
  { tree, trees }: ObjectChange,
  rid: bigint,
  { store, draft, owner }: AdoptDraftRequest,
): Promise<ObjectHead> {
  if (draft === 0 || (await trees.members.receipt(owner)) === undefined)
    throw new RefusedError(
      ObjectRefusal.unknownObject,
      `draft ${draft} does not belong to an evicted member`,
    );
  const head = await draftOf(tree, owner, { store, draft });
  await tree.drafts.delete(owner, draft);
  await tree.drafts.add(rid, draft);
  return head;
}

/** The head of a draft of `rid`; for the id 0, a new one that is not in the tree yet. @throws {@link RefusedError} */
export async function draftOf(
  tree: ObjectTree,
  rid: bigint,
  { store, draft }: { readonly store: number; readonly draft: number },
): Promise<ObjectHead> {
  if (draft === 0) return await newHead(tree, store);
  const head = await tree.head(draft);
  if (head?.store !== store || !(await tree.drafts.has(rid, draft)))
    throw new RefusedError(
      ObjectRefusal.unknownObject,
      `the requester has no draft ${draft} in store ${store}`,
    );
  return head;
}

/** An empty object with a new id. */
export async function newHead(tree: ObjectTree, store: number): Promise<ObjectHead> {
  return emptyHead({ id: await tree.ledger.nextId(), store });
}

/** An object without bytes or a name. */
export function emptyHead({ id, store }: Pick<ObjectHead, "id" | "store">): ObjectHead {
  const attributes = { size: 0, version: "", modifiedMs: 0 };
  return { id, store, attributes, filledBytes: 0, blocks: 0, isNamed: false, isCached: false, usedMs: 0 };
}

/** Adds extents that must not overlap others, and returns the head for the caller to write. */
export async function addExtents(
  change: ObjectChange,
  head: ObjectHead,
  written: Written,
): Promise<ObjectHead> {
  const added = await addMissing(change, head, written);
  if (added.length < written.extents.length) throw new RangeError(`extents of object ${head.id} overlap`);
  return counted(head, added, 1);
}

/** Makes a hole of an extent, and frees its blocks at once (O8). False if the object has no such extent. */
export async function forgetExtent(
  change: ObjectChange,
  { object, offset, start }: ExtentPlace,
): Promise<boolean> {
  const { tree } = change;
  const head = await tree.head(object);
  if (head === undefined) return false;
  if (!head.isCached) throw new RefusedError(ObjectRefusal.wrongKind, `object ${object} has no origin`);
  const extent = await tree.extents.firstIn({ object, start: offset, end: offset + 1 });
  if (extent?.offset !== offset || extent.start !== start) return false;
  await tree.extents.remove(object, extent);
  await tree.putHead(counted(head, [extent], -1));
  await change.free(extent);
  return true;
}

async function fillHoles(
  change: ObjectChange,
  before: ObjectHead,
  written: Written,
): Promise<RecordExtentsReply> {
  const added = await addMissing(change, before, written);
  if (added.length > 0) {
    const head = counted(before, added, 1);
    await change.tree.putHead(head);
    change.news.push((listener) => listener.onRecorded?.(head, added, written.rid));
  }
  return { object: before.id, taken: written.extents.map((extent) => added.includes(extent)) };
}

/** Adds and returns the extents that overlap none of the object's extents. */
async function addMissing(
  { trees, tree }: ObjectChange,
  head: ObjectHead,
  { rid, extents }: Written,
): Promise<readonly ObjectExtent[]> {
  const added: ObjectExtent[] = [];
  for (const extent of extents) {
    checkExtent(extent, head.isCached ? head.attributes.size : Number.MAX_SAFE_INTEGER);
    const range = { object: head.id, start: extent.offset, end: extent.offset + extent.bytes };
    if ((await tree.extents.firstIn(range)) !== undefined) continue;
    if (extent.lengthBlocks > 0) await trees.members.revoke(rid, extent);
    await tree.extents.add(head.id, extent);
    added.push(extent);
  }
  return added;
}

/** Keeps an invalid extent of a faulty member out of the tree, where it would make readers fail. */
function checkExtent({ offset, bytes, lengthBlocks, seal }: ObjectExtent, size: number): void {
  const fits = lengthBlocks === 0 ? bytes === seal.length : bytes <= lengthBlocks * BLOCK_BYTES;
  if (!fits || bytes < 1 || bytes > OBJECT_EXTENT_BYTES_MAX || offset + bytes > size)
    throw new RangeError(
      `${bytes} bytes at ${offset} in ${lengthBlocks} blocks are not an extent of this object`,
    );
}

function counted(head: ObjectHead, extents: readonly ObjectExtent[], sign: 1 | -1): ObjectHead {
  return {
    ...head,
    filledBytes: extents.reduce((sum, { bytes }) => sum + sign * bytes, head.filledBytes),
    blocks: extents.reduce((sum, { lengthBlocks }) => sum + sign * lengthBlocks, head.blocks),
  };
}
