/*
 * The locks of a dataset: 256 for its items, and its gate.
 */
import type { LockRange } from "@holdfast/lock-protocol";
import type { KeyRange } from "@holdfast/wire-format";
import { LOCK_PREFIX_BYTES, lockRangeOf } from "./lock-ranges.ts";
import { DATASET_ZONE, datasetOf, datasetRange, USER_ITEM_TYPE } from "./user-key.ts";

const TYPE_OFFSET = 9;

/** The type byte in a gate's key. No item has this type, so a gate covers no item. */
const GATE_TYPE = 0;

/** The lock of the items whose user keys begin with this byte. */
export function itemLockOf(dataset: bigint, firstByte: number): LockRange {
  const { start } = datasetRange(dataset);
  start[LOCK_PREFIX_BYTES - 1] = firstByte;
  return lockRangeOf(start);
}

/** The gate of a dataset. */
export function gateLockOf(dataset: bigint): LockRange {
  const { start } = datasetRange(dataset);
  start[TYPE_OFFSET] = GATE_TYPE;
  return lockRangeOf(start);
}

/** The dataset whose items a lock covers; undefined for other locks. */
export function datasetOfItemLock({ start }: KeyRange): bigint | undefined {
  return start[0] === DATASET_ZONE && start[TYPE_OFFSET] === USER_ITEM_TYPE ? datasetOf(start) : undefined;
}

/** The dataset whose gate a lock is; undefined for other locks. */
export function datasetOfGate({ start }: Pick<KeyRange, "start">): bigint | undefined {
  return start[0] === DATASET_ZONE && start[TYPE_OFFSET] === GATE_TYPE ? datasetOf(start) : undefined;
}
