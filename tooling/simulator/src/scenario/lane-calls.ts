/*
 * Writes as `open` makes them: by the lane, and on the general way if it declines.
 *
 * Nothing here keeps an order (D42). Each client awaits its write, and writes of different clients may land in any order.
 */
import type { Change, LifetimeOptions } from "@holdfast/item-store/internal";
import { type Dataset, incrementTogether, portOf, writeByLane } from "@holdfast/datasets/internal";
import type { ItemStore } from "@holdfast/sharing";
import type { Counters } from "./counters.ts";

/** Like `dataset.batch`, in a run with or without the lane. */
export function batch(
  dataset: Dataset,
  changes: readonly Change[],
  hasLane: boolean | undefined,
): Promise<void> {
  const general = (): Promise<void> => dataset.batch(changes);
  return hasLane === true ? writeByLane(portOf(dataset), changes, general) : general();
}

/** Like `dataset.increment`. */
export async function incrementByLane(
  dataset: Dataset,
  key: string,
  by: number,
  options: LifetimeOptions,
): Promise<number> {
  const [outcome] = (await incrementTogether(portOf(dataset), key, [{ by, options }], undefined)).outcomes;
  if (typeof outcome === "number") return outcome;
  throw outcome ?? new Error("an increment has no outcome");
}

/** Counts how the calls end that enter the lane of a store. */
export function countLaneCalls(store: ItemStore, counters: Counters): void {
  const tryLane = store.tryLane.bind(store);
  store.tryLane = (call) => {
    const kind = call.isIncrement ? "increment" : "write";
    const offered = tryLane(call);
    void offered?.then(
      (verdict) => counters.add(`lane ${kind} ${verdict === undefined ? "declined" : "done"}`),
      () => counters.add(`lane ${kind} failed`),
    );
    return offered;
  };
}
