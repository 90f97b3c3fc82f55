/*
 * Maintenance calls on the target of a replication. A client may be confined to `root`, so each call checks by itself that it changes
 * only replicas below it.
 */
import { type ObjectVersion, unlessError, type VolumeUpkeepCalls } from "@holdfast/environment/internal";
import type { DatasetInfo } from "@holdfast/item-store";
import type { ReceivedMark } from "@holdfast/object-store";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { objectsReceivedFor } from "./object-lists.ts";
import { OTHER_OBJECT } from "./object-stream.ts";

/** The calls of an endpoint with this root. */
export function replicaUpkeep(parts: EndpointParts, root: string): VolumeUpkeepCalls {
  const { member } = parts;
  const nameOf = (path: string): string => [root, path].filter((part) => part !== "").join("/");
  const checkSubtree = async (path: string, signal: AbortSignal | undefined): Promise<void> => {
    if (path === "") throw new RangeError("the root of a side cannot be renamed or destroyed");
    for (const info of await member.datasetInfos({ under: nameOf(path), signal })) replicaId(info);
  };
  return {
    async recordBackup(signal) {
      if (root === "" && parts.givenStores === undefined) await parts.backedUp?.(signal);
    },
    async passObjects(paths, heir, position, signal) {
      const idOf = async (path: string): Promise<bigint> =>
        replicaId(await (await member.dataset(nameOf(path), { signal })).info({ signal }));
      const [formers, dataset] = [new Set(await Promise.all(paths.map(idOf))), await idOf(heir)];
      const { objects, next } = await objectsReceivedFor(parts, formers, { position, signal });
      await changeMarks(parts, objects, { change: (mark) => ({ ...mark, dataset }), signal });
      return next;
    },
    async renameReplica(path, newPath, signal) {
      await checkSubtree(path, signal);
      await member.renameDataset(nameOf(path), nameOf(newPath), { signal });
    },
    async destroyReplica(path, signal) {
      await checkSubtree(path, signal);
      await member.destroyDataset(nameOf(path), { recursive: true, signal });
    },
  };
}

/** Removes the marks of the objects that were received for a dataset. Abandoned parts keep theirs, so that pruning finds them. */
export async function adoptObjects(
  parts: EndpointParts,
  dataset: bigint,
  signal: AbortSignal | undefined,
): Promise<void> {
  let position: string | undefined;
  do {
    const { objects, next } = await objectsReceivedFor(parts, new Set([dataset]), { position, signal });
    const whole = objects.filter(({ offset }) => offset === undefined);
    await changeMarks(parts, whole, { change: () => undefined, signal });
    position = next;
  } while (position !== undefined);
}

async function changeMarks(
  parts: EndpointParts,
  objects: readonly ObjectVersion[],
  {
    change,
    signal,
  }: { change: (mark: ReceivedMark) => ReceivedMark | undefined; signal: AbortSignal | undefined },
): Promise<void> {
  const stores = await parts.stores(signal);
  const changeOne = async ({ store, name, version }: ObjectVersion): Promise<void> => {
    const head = await stores.get(store)?.head(name, { signal });
    if (head?.attributes.received === undefined) return;
    const attributes = { ...head.attributes, received: change(head.attributes.received) };
    await stores.get(store)?.rename({ formerName: name, name }, { attributes, ifVersion: version, signal });
  };
  await Promise.all(objects.map((object) => unlessError(changeOne(object), ...OTHER_OBJECT)));
}

function replicaId({ id, name, isReceiving, isPlaceholder }: DatasetInfo): bigint {
  if (isReceiving || isPlaceholder) return id;
  throw new VolumeEndpointError("ERR_HOLDFAST_REPLICA_CONFLICT", `"${name}" is not a replica`);
}
