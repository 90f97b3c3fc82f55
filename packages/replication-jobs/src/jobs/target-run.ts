/*
 * The calls that a run makes to both sides to keep a cursor for each target.
 */
import {
  type DatasetEndpoint,
  type DatasetReceiver,
  type DatasetSender,
  type DatasetState,
  messageOf,
} from "@holdfast/environment/internal";
import { changeDataset, type PatienceOptions, withPatience } from "@holdfast/replication/internal";
import { targetId } from "@holdfast/text";
import { type ReplicationJobTargets, UNIDENTIFIED } from "./job-targets.ts";
import type { WatchedListing } from "./watched-listing.ts";

/** Gets the id of a target. Undefined if its volume or pool does not exist. */
export function identifyTarget(
  job: string,
  target: DatasetReceiver,
  patience: PatienceOptions,
): Promise<string | undefined> {
  const name = target.nameOf("");
  return withPatience(patience, `the answer of ${name}`, async (end) => {
    if (target.volume !== undefined) {
      const { identity, url } = await target.volume.describe(end);
      // Only the first word of the identity, the fsid, is used. The host and the device after it change when a
      // disk is plugged in again.
      const storage = identity?.split(" ", 1)[0];
      return storage === undefined ? undefined : targetId({ job, storage, root: name.slice(url.length + 1) });
    }
    if (target.storageId === undefined) return UNIDENTIFIED;
    const storage = await target.storageId(end);
    return storage === undefined ? undefined : targetId({ job, storage, root: name });
  });
}

/** All datasets of a side. */
export function listDatasets(
  side: DatasetEndpoint,
  whose: "source" | "target",
  patience: PatienceOptions,
): Promise<readonly DatasetState[]> {
  return withPatience(patience, `the list of the ${whose}'s datasets`, async (end, moved) => {
    const states: DatasetState[] = [];
    for await (const state of side.datasets(end)) {
      moved();
      states.push(state);
    }
    return states;
  });
}

/** Removes the cursors of forgotten targets, and resolves with warnings. The next run retries failed removals. */
export async function removeForgotten(
  targets: ReplicationJobTargets,
  { endpoint, states }: WatchedListing<DatasetSender>,
  patience: PatienceOptions,
): Promise<readonly string[]> {
  const marked = [...states.values()].filter(({ versions }) =>
    versions.some(
      ({ kind, isHeld }) => kind === "bookmark" || isHeld === true || endpoint.bases !== undefined,
    ),
  );
  const warnings: string[] = [];
  for (const target of targets.forgotten) {
    try {
      for (const { path } of marked)
        await changeDataset(
          patience,
          { side: endpoint, path },
          `removing a cursor of ${endpoint.nameOf(path)}`,
          async (end) => {
            if (endpoint.forget === undefined) throw new Error("the source's host needs a newer release");
            await endpoint.forget(path, target.cursor, end);
          },
        );
      targets.drop(target);
    } catch (error) {
      if (patience.signal.aborted) break;
      warnings.push(
        `the bookmarks of the forgotten target ${target.id} are still at the source: ${messageOf(error)}`,
      );
    }
  }
  return warnings;
}
