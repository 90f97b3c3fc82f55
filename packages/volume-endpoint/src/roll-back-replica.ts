/* Undoes the changes that an unfinished run has made to a replica. The rollback may be interrupted and repeated. */
import { copyMarkOf, type DatasetVersion } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets";
import { VolumeEndpointError } from "./endpoint-error.ts";

/** See `VolumeCopyCalls.rollBack`. */
export async function rollBackReplica(
  dataset: Dataset,
  { name, guid }: DatasetVersion,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { isReceiving, user } = await dataset.info({ signal });
  const { creation } = await dataset.at(name).info({ signal });
  const later = (await dataset.snapshots({ signal })).filter(
    (each) => each.creation > creation && each.isEphemeral !== true,
  );
  if (!isReceiving || copyMarkOf(user)?.isUnfinished !== true || later.some(({ holds }) => holds.length > 0))
    throw new VolumeEndpointError(
      "ERR_HOLDFAST_REPLICA_CONFLICT",
      `"${dataset.name}" is not the replica of an unfinished run, or a snapshot after "${name}" is held`,
    );
  await dataset.rollback(name, { guid, demote: true, signal });
  for (const each of later) await dataset.destroySnapshot(each.name, { guid: each.guid, signal });
}
