/* The datasets of a volume as the planner of replication sees them. */
import type { DatasetState, DatasetVersion, PartialReceive } from "@holdfast/environment";
import { type BookmarkInfo, type DatasetInfo, MAIN_DATASET_NAME } from "@holdfast/item-store/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import { positionAfter } from "./key-position.ts";
import type { EndpointMember } from "./endpoint-member.ts";

/** The partial receives, by the number of their dataset. */
export async function partialsOf(
  member: EndpointMember,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<bigint, PartialReceive>> {
  const partials = await member.receiving.partials({ signal });
  return new Map(
    partials.map(({ dataset, fromGuid, toGuid, after }) => [
      dataset,
      { toGuid, ...(fromGuid === undefined ? {} : { fromGuid }), position: positionAfter(after) },
    ]),
  );
}

/** The state of a dataset, without its path and its partial receive. */
export async function stateOf(
  member: EndpointMember,
  info: DatasetInfo,
  signal: AbortSignal | undefined,
): Promise<Omit<DatasetState, "path">> {
  const dataset = await member.dataset(info.name, { signal });
  const [snapshots, bookmarks] = await Promise.all([
    dataset.snapshots({ signal }),
    dataset.bookmarks({ signal }),
  ]);
  return {
    isPlaceholder: info.isPlaceholder,
    isReplica: info.isReceiving,
    isVacant: info.name === MAIN_DATASET_NAME && snapshots.length === 0 && (await isEmpty(dataset, signal)),
    settings: { isReadOnly: info.isReadOnly, user: info.user },
    versions: [
      // An ephemeral snapshot may end at any moment, so no replica may build on it.
      ...snapshots
        .filter(({ isEphemeral }) => isEphemeral !== true)
        .map((snapshot) => ({
          ...versionOf("snapshot", snapshot),
          isHeld: snapshot.holds.length > 0,
        })),
      ...bookmarks.map((bookmark) => versionOf("bookmark", bookmark)),
    ],
  };
}

function versionOf(
  kind: DatasetVersion["kind"],
  { name, guid, creation, createdMs }: BookmarkInfo,
): DatasetVersion {
  return { kind, name, guid, order: BigInt(creation), createdMs };
}

async function isEmpty(dataset: Dataset, signal: AbortSignal | undefined): Promise<boolean> {
  for await (const page of dataset.pages({ limit: 1, ...(signal === undefined ? {} : { signal }) }))
    if (page.length > 0) return false;
  return true;
}
