import type { ObjectLoad } from "../objects/object-load.ts";
import type { Host } from "../scenario/fleet.ts";
import type { SnapshotLoad } from "../snapshots/snapshot-load.ts";
import type { SimulatedWorld } from "../world/world.ts";

/** What an operation of the crash sweep works with. */
export interface SweptCast {
  readonly objects: ObjectLoad;
  readonly snapshots: SnapshotLoad;
  readonly writer: Host;
  readonly reader: Host;
  readonly world: SimulatedWorld;
  /** From now on the writer hears the server so much later. */
  readonly delayWriter: (delayMs: number) => void;
  /** Ends the preparation: writes count from here. */
  readonly begin: () => void;
}
