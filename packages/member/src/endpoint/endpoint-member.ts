import type { SignalOptions } from "@holdfast/environment";
import type {
  CreateDatasetOptions,
  Dataset,
  DatasetInfo,
  DatasetInfosOptions,
  DestroyDatasetOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "@holdfast/item-store";
import type { ObjectStore, ObjectStoreOptions } from "@holdfast/object-store";
import type { NamedLocks } from "../locks/named-locks.ts";
import type { Receiving } from "../receiving/receiving.ts";

/** The part of a member's interface that an endpoint uses. */
export interface EndpointMember {
  readonly fsid: bigint;
  readonly namedLocks: Pick<NamedLocks, "lock" | "tryLock">;
  readonly receiving: Pick<Receiving, "partials" | "tokenEpoch" | "begin" | "discard">;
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
