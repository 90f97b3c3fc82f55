/*
 * Destroys a dataset together with the ledger of its size limit. `destroyDataset` has no option `recursive`, so its
 * errors suggest commands instead.
 */
import { hasCode, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { type DatasetInfo, DatasetStateError, isCopySnapshot, pastOf } from "@holdfast/item-store/internal";
import { locationOf } from "@holdfast/monitoring";
import type { VolumePort } from "@holdfast/volume-node";
import { ledgerNameOf } from "../limits/ledger-name.ts";

const NOT_EMPTY = "ERR_HOLDFAST_DATASET_NOT_EMPTY";
const HELD = "ERR_HOLDFAST_DATASET_HELD";

/** A dataset to destroy. */
export interface DoomedDataset {
  readonly url: string;
  readonly name: string;
  /** The dataset and those below it. */
  readonly infos: readonly DatasetInfo[];
}

/** Destroys a dataset, unless it has a user's children, snapshots or holds. */
export async function destroyWithLedger(
  volume: VolumePort,
  { url, name, infos: [top, ...below] }: DoomedDataset,
  signal: AbortSignal | undefined,
): Promise<void> {
  const hasChildren = below.some((child) => child.name !== ledgerNameOf(name));
  const recursive =
    below.length === 1 &&
    !hasChildren &&
    (await pastOf(await volume.dataset(name, { signal })).snapshots(signal)).every(
      (snapshot) => top?.isReceiving === false && isCopySnapshot(snapshot.name),
    );
  try {
    await volume.member.destroyDataset(name, { recursive, signal });
  } catch (error) {
    if (!hasCode(error, HELD, NOT_EMPTY)) throw error;
    const place = [pathOperand(locationOf(url)), name, "--recursive"];
    const list = suggestedCommand(["holdfast", "snapshot", "list", ...place]);
    const destroy = suggestedCommand(["holdfast", "dataset", "destroy", ...place, "--yes"]);
    throw hasCode(error, HELD)
      ? new DatasetStateError(
          HELD,
          name,
          `has a snapshot with a hold: release it first. To see the holds: \`${list}\``,
        )
      : new DatasetStateError(
          NOT_EMPTY,
          name,
          `has ${hasChildren ? "children" : "snapshots"}: destroy them first, or run \`${destroy}\``,
        );
  }
}
