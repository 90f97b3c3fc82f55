/*
 * The load of snapshots in one run.
 */
import type { RandomStream } from "../world/random-stream.ts";

/** Who uses snapshots. */
export interface SnapshotsConfig {
  /** Clients that take snapshots of the datasets under the other loads. */
  readonly cutClientCount: number;
  /** Clients that write, roll back, clone and replicate datasets of their own. */
  readonly copyClientCount: number;
}

/** The loads that can be asked for. "mainly" is both, with few clients and little else. */
export const SNAPSHOT_LOADS = ["none", "cuts", "copies", "both", "mainly"] as const;

/** One of {@link SNAPSHOT_LOADS}. */
export type SnapshotLoadKind = (typeof SNAPSHOT_LOADS)[number];

/** A run without snapshots. */
export const NO_SNAPSHOTS: SnapshotsConfig = { cutClientCount: 0, copyClientCount: 0 };

const SEED_SHARE = 0.4;

/** Draws the load; `wished` decides its kind. */
export function drawSnapshots(random: RandomStream, wished: SnapshotLoadKind | undefined): SnapshotsConfig {
  const drawn = random.chance(SEED_SHARE) ? random.pick(["cuts", "copies", "both"]) : "none";
  const kind = wished ?? drawn;
  if (kind === "none") return NO_SNAPSHOTS;
  if (kind === "mainly") return { cutClientCount: 1, copyClientCount: 2 };
  return {
    cutClientCount: kind === "copies" ? 0 : random.fork("cuts").between(1, 3),
    copyClientCount: kind === "cuts" ? 0 : random.fork("copies").between(2, 4),
  };
}
