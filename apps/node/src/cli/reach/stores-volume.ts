import type { LastingObjects } from "@holdfast/volume-node";

/** The stores of a volume, through a membership or with `--connect`. */
export type StoresVolume = Omit<LastingObjects, "ended">;
