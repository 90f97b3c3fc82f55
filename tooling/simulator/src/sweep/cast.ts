import type { ObjectLoad } from "../objects/object-load.ts";
import type { Host } from "../scenario/fleet.ts";
import type { SnapshotLoad } from "../snapshots/snapshot-load.ts";

/** What an operation of the crash sweep works with. */
export interface SweptCast {
  readonly objects: ObjectLoad;
  readonly snapshots: SnapshotLoad;
  readonly writer: Host;
  readonly reader: Host;
  /** Ends the preparation: writes count from here. */
  readonly begin: () => void;
}
