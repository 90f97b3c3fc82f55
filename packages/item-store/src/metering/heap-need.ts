/* Lets the host refuse one call with very many keys before it exhausts the JavaScript heap, which would end the process. */
import { MIB } from "@holdfast/environment/internal";

/** The heap that each key of a call will take, beyond its argument. Measured on Node.js 26. */
export const KEY_HEAP_BYTES = {
  read: 500,
  /** A write of a transaction, at its commit. */
  committed: 450,
  /** The same for a longer value, which is not packed and so has most of its heap already. */
  committedLong: 150,
  /** The changes of a batch. One that must wait for a larger volume is held twice. */
  batchPut: 1600,
  batchDeletion: 1000,
} as const;

/** A call that needs less is not checked. */
export const CHECKED_HEAP_BYTES: number = 4 * MIB;

let shortage: ((neededBytes: number) => number | undefined) | undefined;

/** Sets the one function that answers {@link freeHeapBelow}. */
export function onHeapNeed(listener: (neededBytes: number) => number | undefined): void {
  shortage = listener;
}

/** The free bytes of the heap, if they are fewer than `neededBytes`. */
export function freeHeapBelow(neededBytes: number): number | undefined {
  return neededBytes < CHECKED_HEAP_BYTES ? undefined : shortage?.(neededBytes);
}
