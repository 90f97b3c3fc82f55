/* What a resting member gets from the world, and what shows that its reads take the check. */
import type { Cancel, Clock } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets";
import type { OpenMemberOptions } from "@holdfast/member/internal";
import type { ClusterWorld } from "../scenario/cluster.ts";

const LOOK_MS = 1000;

/** The member rests, and sees the writes of all processes as the times of a file show them. */
export function restOptionsOf(
  { watched: { disk } }: ClusterWorld,
  clock: Clock,
): Pick<OpenMemberOptions, "rests" | "watchWrites"> {
  return {
    rests: true,
    watchWrites(onLook) {
      const lookLater = (seenCount: number): Cancel =>
        clock.at(clock.now() + LOOK_MS, () => {
          cancel = lookLater(disk.landedCount);
          onLook(disk.landedCount > seenCount);
        });
      let cancel = lookLater(disk.landedCount);
      return () => cancel();
    },
  };
}

/** Counts the gets that end within their call. Such a get reads the device only for its check. */
export function countQuickGets(
  dataset: Dataset,
  { watched: { disk }, counters }: ClusterWorld,
): (key: string) => Promise<Uint8Array | undefined> {
  return (key) => {
    const before = disk.quickReadCount;
    const known = dataset.tryGet(key);
    if (known === undefined) return dataset.get(key);
    counters.add(disk.quickReadCount > before ? "read-checked" : "read-leased");
    return Promise.resolve(known.value);
  };
}
