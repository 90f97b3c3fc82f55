/*
 * The two ways to resolve a conflict at a target volume. Both may be interrupted and repeated.
 */
import type { Dataset } from "@holdfast/datasets/internal";
import {
  type Entry,
  isCollection,
  isValuesMark,
  MAIN_DATASET_NAME,
  PLAIN_PROPERTIES,
  SnapshotError,
  type SnapshotInfo,
  SNAPSHOTS_MAX,
  temporarySnapshotName,
  USER_PROPERTIES_MAX,
} from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { COPY_MARK, copyMarkOf, type DatasetVersion, encodeJson } from "@holdfast/environment/internal";
import type { Volume } from "@holdfast/volume-node";
import { snapshotName } from "./replication-job.ts";

/** Items that one transaction deletes. */
const DELETED_AT_ONCE = 256;

/** Makes a dataset a replica that ends with this snapshot. Resolves with the names of the later snapshots, which are destroyed. */
export async function resetDataset(
  dataset: Dataset,
  snapshot: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { creation } = await dataset.at(snapshot).info({ signal });
  const later = (await dataset.snapshots({ signal })).filter((each) => each.creation > creation);
  refuseHeld(later);
  await dataset.rollback(snapshot, { demote: true, signal });
  for (const { name, guid } of later) await dataset.destroySnapshot(name, { guid, signal });
  return later.map(({ name }) => name);
}

/** Moves a dataset with its snapshots to a free name, and resolves with that name. */
export async function setDatasetAside(volume: Volume, name: string, signal: AbortSignal): Promise<string> {
  const names = new Set(await volume.datasets({ signal }));
  let newName = `${name}.old`;
  for (let number = 2; names.has(newName); number += 1) newName = `${name}.old-${number}`;
  if (name === MAIN_DATASET_NAME) await moveMain(volume, newName, signal);
  else await volume.renameDataset(name, newName, { signal });
  return newName;
}

/** `main` cannot be renamed, so it is copied and then emptied. Nothing is deleted that the copy does not have. */
async function moveMain(volume: Volume, newName: string, signal: AbortSignal): Promise<void> {
  const main = await volume.dataset(MAIN_DATASET_NAME, { signal });
  const snapshots = await main.snapshots({ signal });
  refuseHeld(snapshots);
  const { isReceiving, isReadOnly, user } = await main.info({ signal });
  const endpoint = await volume.endpoint();
  // The objects that were received for `main` are reassigned to the new name. Otherwise the next run would delete those
  // that the source of `main` lacks.
  if (isReceiving) {
    await endpoint.createPlaceholder(newName, signal);
    let next: string | undefined;
    do next = await endpoint.volume.upkeep.passObjects([MAIN_DATASET_NAME], newName, next, signal);
    while (next !== undefined);
    await main.promote({ force: true, signal });
  } else await endpoint.adoptObjects?.(MAIN_DATASET_NAME, signal);
  const nowMs = nodeClock.wallMs();
  // The snapshot for the copy gets a lasting name only if the dataset is below its limit of snapshots. Otherwise it is temporary.
  const hasRoom = snapshots.length < SNAPSHOTS_MAX;
  const name = hasRoom
    ? snapshotName("set-aside", nowMs)
    : temporarySnapshotName("set-aside", volume.rid, Math.floor(nowMs));
  const last = await main.snapshot(name, { signal });
  const copied =
    (await endpoint.dataset(MAIN_DATASET_NAME, signal))?.versions.filter(({ kind }) => kind === "snapshot") ??
    [];
  let from: DatasetVersion | undefined;
  for (const to of copied) {
    const step = { ...(from === undefined ? {} : { from }), through: [], to };
    await endpoint.receive(newName, step, endpoint.send(MAIN_DATASET_NAME, step, signal), signal);
    from = to;
  }
  const copy = await volume.dataset(newName, { signal });
  if (!isReceiving) await copy.promote({ signal });
  else if (new Set([COPY_MARK, ...Object.keys(user)]).size <= USER_PROPERTIES_MAX) {
    const mark = encodeJson({ ...copyMarkOf(user), part: MAIN_DATASET_NAME, restore: undefined });
    await copy.setProperties({ user: { [COPY_MARK]: mark } }, { signal });
  }
  if (isReadOnly) await copy.setProperties({ readOnly: isReadOnly }, { signal });
  await main.setProperties(
    { readOnly: false, user: isCollection({ user }) ? PLAIN_PROPERTIES : {} },
    { signal },
  );
  const plain = await volume.dataset(MAIN_DATASET_NAME, { signal });
  await endpoint.destroySnapshots(MAIN_DATASET_NAME, copied, signal);
  for await (const page of copy.at(last.name).pages({ signal }))
    for (let at = 0; at < page.length; at += DELETED_AT_ONCE)
      await deleteUnchanged(plain, page.slice(at, at + DELETED_AT_ONCE), signal);
  // The encoding has left with the values. A source that records none would not replace it.
  for (const [property, value] of Object.entries(user))
    if (isValuesMark({ name: property, value }))
      await plain.setProperties({ user: { [property]: undefined } }, { signal });
  // The snapshot that was taken only to copy `main` is destroyed if it was temporary, or if the copy is a replica with
  // other snapshots. There it would count as a restore point that the other datasets lack.
  if (!hasRoom || (isReceiving && snapshots.length > 0)) await copy.destroySnapshot(name, { signal });
}

function deleteUnchanged(dataset: Dataset, entries: readonly Entry[], signal: AbortSignal): Promise<void> {
  return dataset.transaction(
    async (transaction) => {
      for (const { key, value } of entries) {
        const current = await transaction.get(key);
        if (current !== undefined && Buffer.compare(current, value) === 0) transaction.delete(key);
      }
    },
    { signal },
  );
}

/** Throws if a snapshot is held. Call it before changing anything. */
function refuseHeld(snapshots: readonly SnapshotInfo[]): void {
  const held = snapshots.find(({ holds }) => holds.length > 0);
  if (held !== undefined)
    throw new SnapshotError(
      "ERR_HOLDFAST_SNAPSHOT_HELD",
      { dataset: held.dataset, name: held.name },
      held.holds.join(", "),
    );
}
