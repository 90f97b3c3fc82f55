/*
 * Deletes received objects that no item of the volume refers to any more, in the present or in a snapshot. An object that came with its
 * store is deleted only after a run has released it, because its sender has deleted it.
 *
 * Objects arrive before the items that refer to them. So a transfer holds a named lock as shared from its first question about objects
 * until its snapshot is accepted, and a sweep holds it exclusively. The objects of an interrupted transfer stay while it has a partial
 * receive.
 */
import { HoldfastError, type ObjectVersion, unlessError } from "@holdfast/environment/internal";
import type { ChangedEntry } from "@holdfast/item-store";
import type { Dataset } from "@holdfast/datasets";
import { parseObjectReference, type PlainStore, type ReceivedMark } from "@holdfast/object-store/internal";
import { type EndpointParts, GONE } from "./endpoint-parts.ts";
import { givenStores } from "./given-stores.ts";
import { isCache, objectKey } from "./object-lists.ts";
import { OTHER_OBJECT } from "./object-stream.ts";
import { replicaIds } from "./received-objects.ts";
import type { EndpointMember } from "./endpoint-member.ts";

/** The named lock between transfers and sweeps. */
export const OBJECTS_LOCK = "holdfast:received-objects";

/** The most objects that one pass over the items checks. They take some tens of MiB of memory. */
export const CANDIDATES_MAX = 200_000;

/** Deletions that share a commit. */
const DELETED_AT_ONCE = 64;

/** The most attempts to scan one dataset in a sweep. On a full and busy volume, each scan may expire. */
const SCANS_MAX = 3;

const EXPIRED: readonly string[] = ["ERR_HOLDFAST_SCAN_EXPIRED"];

/** Which objects a sweep is about. */
export interface SweepScope {
  /** Only objects that were received for replicas in this dataset's subtree are swept. */
  readonly root: string;
  /**
   * Limits the sweep to these objects, by `objectKey`. By default it covers all objects that were received because an item referred to
   * them.
   */
  readonly released?: ReadonlySet<string> | undefined;
}

/** Deletes the unreferenced objects of a scope. Does nothing while a transfer with objects is in progress. */
export async function sweepObjects(
  parts: EndpointParts,
  { root, released }: SweepScope,
  signal: AbortSignal,
): Promise<void> {
  const { member } = parts;
  const stores = await givenStores(parts, signal);
  const lock = stores.size === 0 ? undefined : await member.namedLocks.tryLock(OBJECTS_LOCK, { signal });
  if (lock === undefined) return;
  const remove = async ({ store, name, version }: ObjectVersion): Promise<unknown> =>
    await stores.get(store)?.delete(name, { ifVersion: version, signal });
  try {
    const replicas = new Set(await replicaIds(parts, root, signal));
    for (const { dataset } of await member.receiving.partials({ signal })) replicas.delete(dataset);
    const isCandidate = (object: ObjectVersion, mark: ReceivedMark): boolean =>
      replicas.has(mark.dataset) && (released?.has(objectKey(object)) ?? mark.isWithStore !== true);
    for await (const candidates of candidatesIn(stores.values(), isCandidate, signal)) {
      // Another job may prune meanwhile, or scans may keep expiring. An incomplete scan proves nothing, so the objects stay until the
      // next sweep.
      const unnamed = await unlessError(withoutNamed(member, candidates, signal), ...GONE, ...EXPIRED);
      if (unnamed === undefined) return;
      // After a promotion the objects belong to the dataset's users.
      const current = await replicaIds(parts, root, signal);
      if (![...replicas].every((id) => current.has(id))) return;
      for (let at = 0; at < unnamed.length; at += DELETED_AT_ONCE) {
        if (!lock.isHeld) throw lock.signal.reason;
        await Promise.all(
          unnamed
            .slice(at, at + DELETED_AT_ONCE)
            .map((object) => unlessError(remove(object), ...OTHER_OBJECT)),
        );
      }
    }
  } finally {
    await lock.release();
  }
}

async function* candidatesIn(
  stores: Iterable<PlainStore>,
  isCandidate: (object: ObjectVersion, mark: ReceivedMark) => boolean,
  signal: AbortSignal,
): AsyncGenerator<readonly ObjectVersion[]> {
  const found: ObjectVersion[] = [];
  for (const store of [...stores].filter((each) => !isCache(each)))
    for await (const page of store.pages({ isFolded: false, signal })) {
      for (const { name, head } of page) {
        if (head?.attributes.received === undefined) continue;
        const object = { store: store.name, name, version: head.attributes.version };
        if (isCandidate(object, head.attributes.received)) found.push(object);
      }
      if (found.length >= CANDIDATES_MAX) yield found.splice(0);
    }
  if (found.length > 0) yield found;
}

async function withoutNamed(
  member: EndpointMember,
  objects: readonly ObjectVersion[],
  signal: AbortSignal,
): Promise<readonly ObjectVersion[]> {
  const left = new Map(objects.map((object) => [objectKey(object), object]));
  for await (const page of everyVersion(member, signal)) {
    for (const { value } of page) {
      const object = value && parseObjectReference(value);
      if (object !== undefined) left.delete(objectKey(object));
    }
    if (left.size === 0) break;
  }
  return [...left.values()];
}

/**
 * Yields the items of all datasets and snapshots. Current items are read first: a value that is overwritten meanwhile is then either in a
 * snapshot that is listed afterwards, or gone.
 */
async function* everyVersion(
  member: EndpointMember,
  signal: AbortSignal,
): AsyncGenerator<readonly ChangedEntry[]> {
  for (const name of await member.datasets({ signal })) {
    const dataset = await member.dataset(name, { signal });
    yield* presentOf(dataset, signal);
    let from: string | undefined;
    for (const snapshot of await dataset.snapshots({ signal })) {
      yield* dataset.changePages({ from, to: snapshot.name, signal });
      from = snapshot.name;
    }
  }
}

/**
 * Yields the current items. An expired scan restarts, because resuming after its last key would miss a value that has moved to an earlier
 * key.
 */
async function* presentOf(dataset: Dataset, signal: AbortSignal): AsyncGenerator<readonly ChangedEntry[]> {
  for (let count = 1; ; count += 1) {
    try {
      return yield* dataset.pages({ signal });
    } catch (error) {
      if (count === SCANS_MAX || !(error instanceof HoldfastError && EXPIRED.includes(error.code)))
        throw error;
    }
  }
}
