/*
 * Offers a dataset's puts and deletions to the lane, the fast path for plain writes to the server. The calling layer
 * must keep the order of calls itself (D42).
 */
import { HoldfastError, isRangeError, isTypeError } from "@holdfast/environment/internal";
import {
  type Change,
  type DatasetPort,
  FRAME_BYTES_MAX,
  FRAME_CALLS_MAX,
  hasValidEnd,
  isPermanent,
  type Operation,
} from "@holdfast/item-store/internal";

/**
 * Applies changes atomically through the lane, and calls `otherwise` if that has written nothing. No earlier write of these keys may be
 * in flight. The caller has checked the fields of the changes, and leaves their bytes unchanged.
 */
export function writeByLane(
  port: DatasetPort,
  changes: readonly Change[],
  otherwise: () => Promise<void>,
): Promise<void> {
  const { live, life } = port;
  if (live?.hasLane !== true || port.holdsCollection) return otherwise();
  const writes = writesOf(port, changes);
  if (writes === undefined) return otherwise();
  const call = { writes, isIncrement: false };
  const offered =
    life === undefined
      ? live.tryLane(call)
      : life.tryDuring(() => live.tryLane(call) ?? Promise.resolve(undefined));
  return offered?.then((verdict) => (verdict === undefined ? otherwise() : undefined)) ?? otherwise();
}

/** Converts changes to operations. Returns undefined if they are invalid, or too large for the lane. */
function writesOf(port: DatasetPort, changes: readonly Change[]): readonly Operation[] | undefined {
  if (changes.length > FRAME_CALLS_MAX) return undefined;
  const writes: Operation[] = [];
  let sizeBytes = 0;
  try {
    for (const change of changes) {
      const { value } = change;
      sizeBytes += value?.length ?? 0;
      if (sizeBytes > FRAME_BYTES_MAX || !hasValidEnd(change)) return undefined;
      if (value === undefined && !isPermanent(change)) return undefined;
      writes.push(port.operationOf(change));
    }
    return writes;
  } catch (error) {
    // An invalid change falls back from the lane to the regular write path, which raises the same error with the
    // argument names of the user's call.
    if (error instanceof HoldfastError || isTypeError(error) || isRangeError(error)) return undefined;
    throw error;
  }
}
