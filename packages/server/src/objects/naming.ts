/*
 * Objects gain and lose their names.
 *
 * One change tests the conditions, names the new object and drops the old one (O4). An object that is not cached gets a name only if its
 * extents hold each of its bytes.
 */
import { utf8 } from "@holdfast/environment";
import {
  type DeleteObjectRequest,
  type ObjectAttributes,
  type ObjectHead,
  ObjectRefusal,
  type PublishObjectRequest,
} from "@holdfast/object-store/internal";
import { RefusedError } from "../refusals.ts";
import type { ObjectChange } from "./object-change.ts";
import { addExtents, draftOf, newHead } from "./recording.ts";
import { checkLimit, knownStore } from "./stores.ts";
import type { ObjectTree } from "./tree/object-tree.ts";

/** A version that an origin has described. */
export interface Described {
  readonly store: number;
  readonly name: string;
  readonly attributes: ObjectAttributes;
}

/** A request, and the member that sent it. */
export interface Publication extends PublishObjectRequest {
  readonly rid: bigint;
}

/** Creates, replaces or lengthens the object of a name. */
export async function publishObject(change: ObjectChange, request: Publication): Promise<ObjectHead> {
  const { name, attributes, isAppend, isCached } = request;
  checkName(name);
  const store = await knownStore(change.tree, request.store);
  const old = await change.tree.find(store.id, name);
  if (request.ifAbsent && old !== undefined) throw new RefusedError(ObjectRefusal.exists, "the name exists");
  checkVersion(old, request.ifVersion);
  await change.noteForBackup(store, name, old);
  if (request.formerName !== undefined) {
    await change.noteForBackup(
      store,
      request.formerName,
      await change.tree.find(store.id, request.formerName),
    );
    const renamed = await formerWithAttributes(change.tree, request.formerName, request);
    if (request.formerName === name) {
      await change.tree.putHead(renamed);
      return renamed;
    }
    await change.tree.names.set(store.id, utf8.encode(request.formerName), 0);
    if (old !== undefined) await change.unname(old, name);
    return await change.tree.name(renamed, name);
  }
  if (isAppend && (isCached || old?.isCached === true))
    throw new RefusedError(ObjectRefusal.wrongKind, "a cached object changes only at its origin");
  const gainedBytes = attributes.size - (isAppend ? 0 : (old?.filledBytes ?? 0));
  if (!isCached && gainedBytes > 0) checkLimit(store, store.counts.filledBytes + gainedBytes);
  if (isAppend && old !== undefined) return await append(change, old, request);
  const head = await finishDraft(change, request);
  if (old !== undefined) await change.unname(old, name);
  return await change.tree.name(head, name);
}

/** Drops the object of a name. False if there is none. */
export async function deleteObject(
  change: ObjectChange,
  { store, name, ifVersion }: DeleteObjectRequest,
): Promise<boolean> {
  const state = await knownStore(change.tree, store);
  const head = await change.tree.find(store, name);
  checkVersion(head, ifVersion);
  if (head === undefined) return false;
  await change.noteForBackup(state, name, head);
  await change.unname(head, name);
  return true;
}

/** Binds a name to a version from its origin. A different version becomes a new object. An object that a user has put is never replaced. */
export async function nameCached(
  change: ObjectChange,
  { store, name, attributes }: Described,
): Promise<ObjectHead> {
  const { tree, nowMs } = change;
  checkName(name);
  await knownStore(tree, store);
  const old = await tree.find(store, name);
  if (old?.isCached === false) return old;
  if (old?.attributes.version === attributes.version && old.attributes.size === attributes.size) {
    await tree.putHead({ ...old, attributes });
    return { ...old, attributes };
  }
  if (old !== undefined) await change.unname(old, name);
  return await tree.name(
    { ...(await newHead(tree, store)), attributes, isCached: true, usedMs: nowMs },
    name,
  );
}

/** Only the replication that wrote an object may give it another name or another mark. */
async function formerWithAttributes(
  tree: ObjectTree,
  formerName: string,
  request: Publication,
): Promise<ObjectHead> {
  const { store, attributes, draft, extents } = request;
  if (draft !== 0 || extents.length > 0) throw new RangeError("a renamed object gets no other bytes");
  const head = await tree.find(store, formerName);
  if (head?.attributes.received === undefined || head.isCached || head.attributes.size !== attributes.size)
    throw new RefusedError(ObjectRefusal.otherVersion, "the former name does not have these bytes");
  return { ...head, attributes };
}

async function finishDraft(change: ObjectChange, request: Publication): Promise<ObjectHead> {
  const { rid, attributes, isCached } = request;
  const draft = await addExtents(change, await draftOf(change.tree, rid, request), request);
  const head = { ...draft, attributes, isCached, usedMs: isCached ? change.nowMs : 0 };
  await checkWhole(change.tree, head);
  if (request.draft !== 0) await change.tree.drafts.delete(rid, head.id);
  return head;
}

async function append(change: ObjectChange, old: ObjectHead, request: Publication): Promise<ObjectHead> {
  change.keeps.note({ name: request.name, head: old });
  const { size, contentType = old.attributes.contentType } = request.attributes;
  const attributes = {
    ...request.attributes,
    size: old.attributes.size + size,
    contentType,
    sha256: undefined,
  };
  const head = { ...(await lengthened(change, old, request)), attributes };
  await checkWhole(change.tree, head);
  await change.tree.putHead(head);
  return head;
}

async function lengthened(change: ObjectChange, old: ObjectHead, request: Publication): Promise<ObjectHead> {
  const offset = old.attributes.size;
  if (request.draft === 0) {
    const extents = request.extents.map((extent) => ({ ...extent, offset: offset + extent.offset }));
    return await addExtents(change, old, { rid: request.rid, extents });
  }
  const { id, filledBytes, blocks } = await finishDraft(change, request);
  await change.tree.removeHead(id);
  if (filledBytes > 0) await change.tree.extents.attach(old.id, { draft: id, offset });
  return { ...old, filledBytes: old.filledBytes + filledBytes, blocks: old.blocks + blocks };
}

/** Extents never overlap, so they hold each byte if their sum is the size and none reaches beyond it. */
async function checkWhole(
  tree: ObjectTree,
  { id, attributes: { size }, filledBytes, isCached }: ObjectHead,
): Promise<void> {
  const beyond = await tree.extents.firstIn({ object: id, start: size, end: Number.MAX_SAFE_INTEGER });
  if (beyond !== undefined || (!isCached && filledBytes !== size))
    throw new RangeError(`the extents of object ${id} are not its ${size} bytes`);
}

function checkVersion(head: ObjectHead | undefined, ifVersion: string | undefined): void {
  if (ifVersion !== undefined && head?.attributes.version !== ifVersion)
    throw new RefusedError(ObjectRefusal.otherVersion, "the name does not have this version");
}

function checkName(name: string): void {
  if (name === "") throw new RangeError("an object needs a name");
}
