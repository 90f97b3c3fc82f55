/*
 * A read-only store for datasets.
 */
import { errorClass, type ErrorClass, type ErrorOf } from "@holdfast/environment/internal";
import { type DatasetDirectory, ItemsAtRest } from "@holdfast/item-store/internal";
import type { DatasetStore } from "@holdfast/datasets/internal";
import type { Key } from "@holdfast/wire-format";

/** A write was attempted on a volume that is open for reading only. */
export interface ReadOnlyError extends ErrorOf<"ERR_HOLDFAST_READ_ONLY"> {}
export const ReadOnlyError: ErrorClass<ReadOnlyError> = errorClass(
  { name: "ReadOnlyError", code: "ERR_HOLDFAST_READ_ONLY", category: "usage" },
  () =>
    "the volume is open for reading only: writes, locks and snapshots need a member, which must have the right to write to it",
);

/** Reads items, and refuses to write. */
export class ItemStoreAtRest extends ItemsAtRest implements DatasetStore {
  directory: DatasetDirectory | undefined;
  readonly transact: () => Promise<never> = refuseWrite;
  readonly transaction: () => Promise<never> = refuseWrite;

  async view<T>(key: Key, read: (value: Uint8Array | undefined) => T, signal?: AbortSignal): Promise<T> {
    return read(await this.get(key, signal));
  }

  /** Always misses: every answer needs a check of the device. */
  tryGet(): undefined {
    return undefined;
  }
}

/** Rejects with {@link ReadOnlyError}, for any call that needs a member. */
export function refuseWrite(): Promise<never> {
  return Promise.reject(new ReadOnlyError());
}

/** Like {@link refuseWrite}, for a synchronous call. */
export function refuseAtOnce(): never {
  throw new ReadOnlyError();
}
