/* What the calls use of a volume. */
import type { Clock } from "@holdfast/environment";
import type { ListLocksOptions } from "@holdfast/lock-client";
import type { LockList } from "@holdfast/lock-protocol";
import type { Member } from "@holdfast/member";

/** A volume that answers calls. */
export interface ServedVolume extends Pick<
  Member,
  | "fsid"
  | "olderProcesses"
  | "dataset"
  | "createDataset"
  | "renameDataset"
  | "destroyDataset"
  | "datasetInfos"
  | "snapshot"
  | "batch"
  | "transaction"
  | "itemOwner"
  | "objects"
  | "objectStores"
  | "dropObjectStore"
  | "statfs"
  | "space"
  | "status"
  | "tune"
  | "fence"
> {
  locks(options: ListLocksOptions): Promise<LockList>;
  /** The figures of the status page. They are sent as JSON. */
  overview(): Promise<object>;
}

/** The part that a volume at rest has. */
export type ServedVolumeAtRest = Pick<
  ServedVolume,
  "dataset" | "datasetInfos" | "space" | "status" | "locks"
>;

/** The parts of a member that are needed to serve clients with a key. */
export type ServingMember = Pick<Member, "label" | "lockRelay" | "sessionOwners" | "ending">;

/** Where calls run. */
export interface Host {
  readonly volume: ServedVolume;
  readonly clock: Clock;
  /** Absent where no client with a key is served. */
  readonly member?: ServingMember;
}
