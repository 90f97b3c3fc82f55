/* The changes that caches make in the objects tree. */
import { OBJECT_LABEL_BYTES_MAX, type ObjectHead } from "@holdfast/object-store/internal";
import { type Description, type FetchFailure, noteOf, ObjectNote } from "@holdfast/on-demand/internal";
import { nameCached } from "../objects/naming.ts";
import type { ObjectChange } from "../objects/object-change.ts";
import type { Apply } from "../objects/object-commits.ts";
import type { Objects } from "../objects/objects.ts";
import { type ExtentPlace, forgetExtent } from "../objects/recording.ts";

/** Commits a change, and frees what it has dropped. */
export async function commitChange<T>(objects: Objects, apply: Apply<T>): Promise<T> {
  const { value, dropped } = await objects.commits.mutate(apply);
  await objects.reaper.free(dropped);
  return value;
}

/** Records the origin's description of a name. A different version, size or digest makes a new object (P6). */
export async function enterDescription(
  change: ObjectChange,
  place: { readonly store: number; readonly name: string },
  { attributes, ...noted }: Description,
): Promise<void> {
  const found = await change.tree.find(place.store, place.name);
  const old = found !== undefined && isSameContent(found.attributes, attributes) ? found : undefined;
  if (old === undefined) await discard(change, found);
  const isVerified = old !== undefined && noteOf(old).isVerified;
  await change.tree.missing.delete(place.store, place.name);
  await nameCached(change, {
    ...place,
    attributes: {
      ...attributes,
      modifiedMs: attributes.modifiedMs || (old?.attributes.modifiedMs ?? change.nowMs),
      sha256: attributes.sha256 ?? old?.attributes.sha256,
      note: ObjectNote.encode({ ...noted, checkedMs: change.nowMs, isVerified }),
    },
  });
}

/** After the origin's refusal, a version is served only when the origin has confirmed it again, also during an outage (P10). Its bytes stay. */
export async function enterRefusal(
  { tree }: ObjectChange,
  { store, name }: { readonly store: number; readonly name: string },
): Promise<void> {
  const head = await tree.find(store, name);
  if (head === undefined || noteOf(head).reuse !== undefined) return;
  await tree.putHead({
    ...head,
    attributes: { ...head.attributes, note: ObjectNote.encode({ ...noteOf(head), reuse: "fresh" }) },
  });
}

/** Records for later servers that the origin lacks a name. Does nothing if the volume is nearly full or the cache was dropped. */
export async function enterMissing(
  change: ObjectChange,
  { store, name, failure }: { readonly store: number; readonly name: string; readonly failure: FetchFailure },
  { space }: Objects,
): Promise<void> {
  const { tree, trees, nowMs } = change;
  const headers = (failure.headers?.length ?? 0) > OBJECT_LABEL_BYTES_MAX ? undefined : failure.headers;
  const known = await tree.missing.get(store, name);
  // Programs probe the same names again and again, which must not cost a commit each time.
  if (known !== undefined && known.headers === headers) return;
  if ((await tree.stores.get(store)) === undefined || !(await space.mayGrow(trees))) return;
  await tree.missing.put(store, name, { notedMs: nowMs, headers });
}

/** Removes names that the origin now has from the table of missing names. Returns the names that did not fit into this change. */
export async function forgetMissing(
  change: ObjectChange,
  store: number,
  names: readonly string[],
): Promise<readonly string[]> {
  for (const [index, name] of names.entries()) {
    if (!change.takeStep()) return names.slice(index);
    await change.tree.missing.delete(store, name);
  }
  return [];
}

/** Removes the name of a cached object, if it still has one. The next reader asks the origin. */
export async function discard(change: ObjectChange, head: ObjectHead | undefined): Promise<void> {
  const name = head && (await change.tree.cachedName(head));
  if (head !== undefined && name !== undefined) await change.unname(head, name);
}

/**
 * Frees an extent, leaving a hole. The object becomes unverified, because the bytes that refill the hole are not yet checked against the
 * digest.
 */
export async function punch(change: ObjectChange, place: ExtentPlace): Promise<boolean> {
  if (!(await forgetExtent(change, place))) return false;
  await noteVerified(change, { object: place.object, isVerified: false });
  return true;
}

/** Notes whether an object matches its digest. An object with holes never counts as verified. */
export async function noteVerified(
  { tree }: ObjectChange,
  verdict: { readonly object: number; readonly isVerified: boolean },
): Promise<void> {
  const head = await tree.head(verdict.object);
  if (head?.isCached !== true) return;
  const note = noteOf(head);
  const isVerified = verdict.isVerified && head.filledBytes === head.attributes.size;
  if (note.isVerified === isVerified) return;
  await tree.putHead({
    ...head,
    attributes: { ...head.attributes, note: ObjectNote.encode({ ...note, isVerified }) },
  });
}

function isSameContent(a: ObjectHead["attributes"], b: ObjectHead["attributes"]): boolean {
  const isSameDigest =
    a.sha256 === undefined || b.sha256 === undefined || a.sha256.join() === b.sha256.join();
  return a.version === b.version && a.size === b.size && isSameDigest;
}
