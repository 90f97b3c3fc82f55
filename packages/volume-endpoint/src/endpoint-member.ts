import type { SignalOptions } from "@holdfast/environment";
import type {
  CreateDatasetOptions,
  DatasetInfo,
  DatasetInfosOptions,
  DestroyDatasetOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "@holdfast/item-store";
import type { Dataset } from "@holdfast/datasets";
import type { Lock, LockOptions, TryLockOptions } from "@holdfast/lock-client";
import type { ObjectStore, ObjectStoreOptions } from "@holdfast/object-store";
import type { PartialStream, ReceiveOptions, Receiver } from "./receiver.ts";

/** The part of a member's interface that an endpoint uses. */
export interface EndpointMember {
  readonly fsid: bigint;
  readonly namedLocks: {
    lock(name: string, options?: LockOptions): Promise<Lock>;
    tryLock(name: string, options?: TryLockOptions): Promise<Lock | undefined>;
  };
  readonly receiving: {
    begin(name: string, options: ReceiveOptions): Promise<Receiver>;
    partials(options?: SignalOptions): Promise<readonly PartialStream[]>;
    tokenEpoch(options?: SignalOptions): Promise<bigint>;
    discard(name: string, options?: SignalOptions): Promise<void>;
  };
  dataset(name: string, options?: SignalOptions): Promise<Dataset>;
  datasets(options?: SignalOptions): Promise<readonly string[]>;
  datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]>;
  createDataset(name: string, options?: CreateDatasetOptions): Promise<Dataset>;
  renameDataset(name: string, newName: string, options?: SignalOptions): Promise<void>;
  destroyDataset(name: string, options?: DestroyDatasetOptions): Promise<void>;
  snapshot(
    datasets: readonly string[],
    name: string,
    options?: SnapshotOptions,
  ): Promise<readonly SnapshotInfo[]>;
  objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
  dropObjectStore(name: string, options?: SignalOptions): Promise<boolean>;
}
