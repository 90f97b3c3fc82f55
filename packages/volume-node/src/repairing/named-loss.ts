/*
 * A repair discards only the data that its check has reported (V19). Later reads may fail on more blocks, temporarily or only from another
 * host.
 */
import type { DamagedItems, Finding } from "@holdfast/check";
import { BLOCK_BYTES, type DeviceError } from "@holdfast/environment";
import { ObjectDamagedError } from "@holdfast/object-store";
import type { DatasetLoss, SegmentLoss } from "@holdfast/volume";

/** True if the finding covers all data that repairing the segment would discard. */
export function namesLoss(
  { items = [], lostRowsCount = 0 }: Finding,
  { rowCount, losses }: SegmentLoss,
): boolean {
  return rowCount <= lostRowsCount && losses.every((loss) => items.some((named) => covers(named, loss)));
}

/** True if the read of an object has failed in the blocks of the finding. A newer version of the object has other blocks. */
export function namesFailure(
  { block = 0, object }: Finding,
  error: ObjectDamagedError | DeviceError,
): boolean {
  const { start = 0, end = 0 } = object ?? {};
  const failed =
    error instanceof ObjectDamagedError
      ? Number(error.facts.block)
      : Number(error.facts.offsetBytes) / BLOCK_BYTES;
  return block <= failed && failed < block + Math.ceil((end - start) / BLOCK_BYTES);
}

function covers(named: DamagedItems, { dataset, from, to }: DatasetLoss): boolean {
  return (
    named.dataset === dataset &&
    (named.from === undefined || (from !== undefined && Buffer.compare(named.from, from) <= 0)) &&
    (named.to === undefined || (to !== undefined && Buffer.compare(to, named.to) <= 0))
  );
}
