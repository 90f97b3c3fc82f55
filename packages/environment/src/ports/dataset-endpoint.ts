/*
 * The ports of replication: a side that has datasets with versions, and sends or receives them.
 *
 * A dataset is a file system, a subvolume or a part of a volume. Its path is relative to the endpoint's root: "home/ada", or "" for the
 * root itself. An endpoint only executes steps and verifies their results. The planner chooses the steps, by the same rules for all
 * endpoints.
 */

/** A named past state of a dataset. A snapshot has the data; a bookmark only identifies the state. */
export interface DatasetVersion {
  readonly kind: "snapshot" | "bookmark";
  /** Identifies the state. The GUID is equal on every side that has the state, even if the names differ. */
  readonly guid: string;
  /** Increases from older to newer versions within one dataset on one side. The values of two sides are not comparable. */
  readonly order: bigint;
  /** The name of the snapshot or bookmark, without the name of its dataset. */
  readonly name: string;
  /** When the version was created, in milliseconds since 1970, by the clock of the machine that created it. For display and for pruning. */
  readonly createdMs: number;
  /** True if the snapshot has a hold, and so cannot be destroyed. */
  readonly isHeld?: boolean;
}

/** An interrupted stream whose beginning the receiver has kept. */
export interface PartialReceive {
  /** The GUID of the version that was being transferred. */
  readonly toGuid: string;
  /** The GUID of the stream's base version; absent for a first transfer. */
  readonly fromGuid?: string;
  /** The position to resume from, in the sender's format. */
  readonly position: string;
}

/** The properties of a volume's dataset that no snapshot holds. */
export interface DatasetSettings {
  readonly isReadOnly: boolean;
  readonly user: Readonly<Record<string, string>>;
}

/** A dataset as it is now. */
export interface DatasetState {
  /** The dataset's path below the endpoint's root; "" is the root itself. */
  readonly path: string;
  /** True if the dataset has no data and exists only as the parent of other datasets. */
  readonly isPlaceholder: boolean;
  /** True if the dataset is empty and exists only because the system always has it. A first transfer may replace it. */
  readonly isVacant?: boolean;
  /** True if the dataset receives its snapshots from another side. A local snapshot would prevent further receives, so jobs create none. */
  readonly isReplica?: boolean;
  /** The dataset's snapshots and bookmarks, in any order. */
  readonly versions: readonly DatasetVersion[];
  readonly partial?: PartialReceive;
  /** The dataset's settings. Only datasets of a volume have settings. */
  readonly settings?: DatasetSettings;
}

/** Data below a sender's root that belongs to none of its datasets, so that no stream can transfer it. */
export interface DatasetOmission {
  /** The path of the data below the root. A dataset that only contains other datasets may have the same path. */
  readonly path: string;
  /** A human-readable description of the data and of possible remedies. */
  readonly reason: string;
}

/** The capabilities of an endpoint, and the commands that resolve its conflicts manually. */
export interface EndpointTraits {
  /** True if the base of an incremental stream must be the newest snapshot that the receiver has. */
  readonly baseIsNewest: boolean;
  /** True if a sender can use a version as a base after its snapshot was destroyed. */
  readonly bookmarks: boolean;
  /** True if several versions can go in one stream. */
  readonly ranges: boolean;
  /** True if `receive` verifies that its version exists. Otherwise a run reads the dataset after each stream. */
  readonly verifiesReceive?: boolean;
  /** True if `setAside` cannot move the endpoint's root, which is the root of a pool or a mount point. */
  readonly isRootFixed?: boolean;
  /** Commands that an operator can run. `{dataset}`, `{snapshot}` and `{place}` are placeholders for the names, quoted for a shell. */
  readonly remedies: {
    /** Renames the dataset, to make room for a first transfer. */
    readonly setAside?: string;
    /** The command that renames the dataset to `{place}`, a placeholder for the new name. */
    readonly rename?: string;
    /** Rolls the dataset back to `{snapshot}` and destroys all later changes. */
    readonly rollBack?: string;
  };
}

/** One stream: takes a receiver from one version to a later one. */
export interface TransferStep {
  /** The version that the receiver already has; undefined for a full first transfer. */
  readonly from?: DatasetVersion;
  /** The versions between `from` and `to` that the stream includes, oldest first. */
  readonly through: readonly DatasetVersion[];
  readonly to: DatasetVersion;
  /** The beginning of the stream, which the receiver already has. */
  readonly partial?: PartialReceive;
  /**
   * Set if a transfer between volumes carries these objects instead of a dataset's items. Such a transfer creates no
   * snapshot.
   */
  readonly objects?: readonly WantedObject[];
  /**
   * In a transfer between volumes: true if the stream's items refer to stored objects. The receiver must not have
   * deleted those objects since the sender asked which of them it lacks.
   */
  readonly namesObjects?: boolean;
  /**
   * In a transfer of objects: true if whole object stores are being copied, rather than the objects that items refer
   * to. Each object is then sent in its current version.
   */
  readonly isOfStores?: boolean;
  /**
   * In a transfer of objects: the stores whose limits were copied from the sender. The transfer may exceed those
   * limits, because a replica also keeps older objects.
   */
  readonly copiedLimits?: readonly string[];
}

/**
 * Lets a stream bypass this process when local commands both write and read it: the operating system moves the bytes between them. Either
 * side may ignore it.
 *
 * The receiver sets `receiver` after it has taken a piece. It thereby promises to forward each later piece unchanged before it asks for the
 * next one. The sender may then move the rest of the stream there directly, and ends its own iterator afterwards.
 */
export interface StreamBypass {
  /**
   * The destination to which the sender may move the stream's bytes directly. It is opaque except to endpoints of the
   * same package.
   */
  receiver?: object | undefined;
  /** Called by the sender with the number of additional bytes that took the bypass. */
  moved(bytes: number): void;
}

/** A stream on its way to a receiver. */
export interface TransferStream extends AsyncIterable<Uint8Array> {
  /**
   * Lets the operating system move the stream from the sending command to the receiving one. Absent if this process
   * must see the bytes, for example to limit the bandwidth.
   */
  readonly bypass?: StreamBypass | undefined;
}

/** One version of an object on a volume. */
export interface ObjectVersion {
  readonly store: string;
  readonly name: string;
  readonly version: string;
}

/** An object that a receiver lacks. */
export interface WantedObject extends ObjectVersion {
  /** The number of bytes that the receiver already has from an interrupted transfer. */
  readonly offset?: number | undefined;
  /**
   * When a whole volume is copied: the version of this object that the receiver has now, and that the transfer
   * replaces.
   */
  readonly replaces?: string | undefined;
  /** True if the receiver's version of this object (`replaces`) was received because an item refers to it. */
  readonly replacesNamed?: boolean | undefined;
}

/** One page of a list of objects. A page may be empty although more pages follow. */
export interface ObjectsPage {
  /** The identity of the volume that has the objects. */
  readonly sender: string;
  readonly objects: readonly ObjectVersion[];
  /** The position of the next page; the last page has none. */
  readonly next?: string | undefined;
  /** In the copy of a whole volume: the receiver's paths of all datasets of the copy. Objects received for any of them may be replaced. */
  readonly peers?: readonly string[] | undefined;
  /**
   * True if the objects are offered as part of copying whole object stores, so that no stream of a dataset's items
   * follows.
   */
  readonly isOfStores?: boolean | undefined;
}

/** Objects that a receiver does not have. */
export interface LackingObjects {
  readonly wanted: readonly WantedObject[];
  /** The objects whose names belong to other objects at the receiver, which this sender may not replace. */
  readonly taken: readonly ObjectVersion[];
}

/** The volume behind an endpoint. */
export interface VolumeFacts {
  /** The URL of the volume. The display name of a dataset consists of this URL, "#" and the dataset's name. */
  readonly url: string;
  /** Equal for all paths to one volume, and different for a copy; undefined if the volume does not exist. */
  readonly identity?: string | undefined;
  readonly sizeBytes: number;
  /** The permission bits of the volume's file; undefined if the volume is not a file, or the bits are unknown. */
  readonly mode?: number | undefined;
  readonly label?: string | undefined;
  readonly votes?: number | undefined;
  /** True if the volume is a file, and this caller is allowed to request its growth. */
  readonly mayGrow?: boolean | undefined;
  /** If the volume does not exist: the highest folder of its path that is missing too. */
  readonly missingFolder?: string | undefined;
}

/** An object store or a cache, without its objects. */
export interface StoreDescription {
  readonly name: string;
  readonly limitBytes?: number | undefined;
  readonly origin?: string | undefined;
  /**
   * The settings of a cache store other than its limit and origin, encoded as bytes. Only stores that are caches have
   * this field.
   */
  readonly note?: readonly number[] | undefined;
}

/** A part of the list of stores. */
export interface StoresPage {
  readonly stores: readonly StoreDescription[];
  /** The position of the next page; the last page has none. */
  readonly next?: string | undefined;
  /** True if the endpoint has all datasets of its volume. */
  readonly isWhole: boolean;
  /** True if the endpoint may use only some stores. It lists no others, and changes the settings of none. */
  readonly isConfined: boolean;
}

/** One page of the list of received objects. A partly received object has an `offset`. */
export interface ReceivedPage extends ObjectsPage {
  readonly objects: readonly WantedObject[];
}

/** The calls that copy what a volume has outside its datasets' snapshots, such as object stores and settings. */
export interface VolumeCopyCalls {
  stores(position: string | undefined, signal?: AbortSignal): Promise<StoresPage>;
  /**
   * Creates a store or changes its settings, and resolves with the resulting store. A cache cannot become an ordinary store, or the
   * reverse. A confined endpoint only creates stores without settings.
   */
  putStore(store: StoreDescription, signal?: AbortSignal): Promise<StoreDescription | undefined>;
  /** Changes the settings of a replica or a placeholder. User properties that only this dataset has are kept. */
  putSettings(path: string, settings: DatasetSettings, signal?: AbortSignal): Promise<void>;
  /**
   * Rolls a replica back to one of its snapshots, and destroys the later ones. It undoes a replication run that did not
   * finish.
   */
  readonly rollBack?: ((path: string, to: DatasetVersion, signal?: AbortSignal) => Promise<void>) | undefined;
  /** Lists the objects that were received for these datasets. */
  receivedObjects(
    paths: readonly string[],
    position: string | undefined,
    signal?: AbortSignal,
  ): Promise<ReceivedPage>;
  /** Marks received objects that their sender has deleted, for the next {@link sweepReleased}. The endpoint may forget the marks. */
  releaseObjects(objects: readonly ObjectVersion[], signal?: AbortSignal): Promise<void>;
  /**
   * Deletes the objects that were marked as deleted at the sender, unless an item still refers to them. Resolves with
   * false if work remains: call it again.
   */
  sweepReleased(signal?: AbortSignal): Promise<boolean>;
}

/**
 * The calls with which a replication job maintains a backup volume. They change only replicas and placeholder datasets,
 * and never the endpoint's root.
 */
export interface VolumeUpkeepCalls {
  /** Records a completed backup in the source's status. It does nothing unless the endpoint has the whole volume. */
  recordBackup(signal?: AbortSignal): Promise<void>;
  /**
   * Reassigns one page of the objects that were received for the datasets `paths` to the dataset `heir`. Resolves with
   * the position of the next page.
   */
  passObjects(
    paths: readonly string[],
    heir: string,
    position: string | undefined,
    signal?: AbortSignal,
  ): Promise<string | undefined>;
  /** Renames a replica with those below it. */
  renameReplica(path: string, newPath: string, signal?: AbortSignal): Promise<void>;
  /** Destroys a replica with its snapshots, and those below it. */
  destroyReplica(path: string, signal?: AbortSignal): Promise<void>;
}

/** The calls that a Holdfast volume offers in addition to its datasets. Each call does a bounded amount of work, except `create` and `grow`. */
export interface VolumeCalls {
  /** The calls with which a replication job maintains its replicas. */
  readonly upkeep: VolumeUpkeepCalls;
  /** The calls that copy the data of a volume that is in no snapshot. */
  readonly copying: VolumeCopyCalls;
  describe(signal?: AbortSignal): Promise<VolumeFacts>;
  /**
   * Creates the volume if it does not exist. With `mainMark`, its dataset `main` starts as a placeholder that has this
   * value as its copy mark (the user property "holdfast:copy").
   */
  create(sizeBytes: number, signal?: AbortSignal, label?: string, mainMark?: string): Promise<void>;
  /** Grows the volume to at least this size, if {@link VolumeFacts.mayGrow}. */
  grow?(sizeBytes: number, signal?: AbortSignal): Promise<void>;
  /** Lists the objects that the items in one incremental or full transfer of a dataset refer to. */
  namedObjects(
    path: string,
    step: TransferStep,
    position: string | undefined,
    signal?: AbortSignal,
  ): Promise<ObjectsPage>;
  /**
   * Lists one page of the objects of all stores that are not caches. It is empty if the endpoint covers only a part of
   * the volume.
   */
  storedObjects(position: string | undefined, signal?: AbortSignal): Promise<ObjectsPage>;
  /**
   * Returns those objects of `page` that this volume lacks. With `path`, no unreferenced object is deleted until the
   * next stream of items for that dataset has ended.
   */
  lackingObjects(path: string | undefined, page: ObjectsPage, signal?: AbortSignal): Promise<LackingObjects>;
  /** Deletes objects that were received for items, and that no item refers to any more. Resolves with false if work remains: call it again. */
  sweepObjects(signal?: AbortSignal): Promise<boolean>;
}

/** The calls that both senders and receivers offer. A call may fail with any error, and ends soon after its signal aborts. */
export interface DatasetEndpoint {
  /**
   * The additional calls of an endpoint that is a Holdfast volume. Only another volume can read the streams of such an
   * endpoint.
   */
  readonly volume?: VolumeCalls | undefined;
  /** The display name of a dataset: "tank/home/ada" for the path "home/ada". */
  nameOf(path: string): string;
  traits(signal?: AbortSignal): Promise<EndpointTraits>;
  /** Lists the root and all datasets below it, parents before their children. The list is empty if the root does not exist. */
  datasets(signal?: AbortSignal): AsyncIterable<DatasetState>;
  /** Reads the current state of one dataset; undefined if the dataset does not exist. */
  dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined>;
  /**
   * Makes a snapshot of each of these datasets, at one moment where the system can do that. An error that concerns one of them may have its
   * display name as the fact `dataset`.
   */
  createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void>;
  /** Destroys snapshots, each only if it still has the given GUID. Held snapshots remain, and the call fails after destroying the others. */
  destroySnapshots(path: string, versions: readonly DatasetVersion[], signal?: AbortSignal): Promise<void>;
  /** Returns the warnings since the last call: problems that caused no failure but need attention, such as warnings of system commands. */
  takeWarnings?(signal?: AbortSignal): Promise<readonly string[]>;
  close(): Promise<void>;
}

/** The side that data comes from. `job` identifies a source and a target; a job never releases the holds of another job. */
export interface DatasetSender extends DatasetEndpoint {
  /** Lists the data that a copy of all the sender's datasets would lack. Absent if the datasets contain all data. */
  omissions?(signal?: AbortSignal): Promise<readonly DatasetOmission[]>;
  /** Keeps the step's versions from being destroyed until {@link settle}. May be repeated. */
  protect(path: string, step: TransferStep, job: string, signal?: AbortSignal): Promise<void>;
  /** Estimates the size of the stream in bytes; undefined if no estimate is possible. */
  estimateBytes(path: string, step: TransferStep, signal?: AbortSignal): Promise<number | undefined>;
  /** Produces the stream, which is aborted when its reader stops iterating. A piece is valid until the next piece is requested. */
  send(
    path: string,
    step: TransferStep,
    signal?: AbortSignal,
    bypass?: StreamBypass,
  ): AsyncIterable<Uint8Array>;
  /**
   * Records that the receiver has `to`, so that the next transfer can use it as a base, and releases everything else that was held for
   * this job on this dataset. Without `to`, the call only releases. It may be repeated.
   */
  settle(path: string, to: DatasetVersion | undefined, job: string, signal?: AbortSignal): Promise<void>;
  /** Removes all that {@link protect} and {@link settle} have left for this job on this dataset. May be repeated. */
  readonly forget?: ((path: string, job: string, signal?: AbortSignal) => Promise<void>) | undefined;
  /**
   * For a sender without bookmarks: returns the GUIDs of the snapshots that {@link settle} has noted as the base of any
   * job's next incremental stream. Pruning must keep them.
   */
  readonly bases?: ((path: string, signal?: AbortSignal) => Promise<readonly string[]>) | undefined;
}

/** The side that data goes to. */
export interface DatasetReceiver extends DatasetEndpoint {
  /**
   * Identifies the pool or file system that contains the root, or would contain it. Two disks mounted in turn at one place have different
   * ids. Resolves with undefined if there is no such storage. A volume reports its identity through {@link VolumeCalls.describe} instead.
   */
  readonly storageId?: ((signal?: AbortSignal) => Promise<string | undefined>) | undefined;
  /** Creates an empty dataset in place of a missing parent. */
  createPlaceholder(path: string, signal?: AbortSignal): Promise<void>;
  /** Discards the received part of a stream that will not be resumed. */
  discardPartial(path: string, signal?: AbortSignal): Promise<void>;
  /**
   * Receives a stream. Resolves only when the step's last version exists, as verified by its GUID. The received data is read-only if the
   * system supports that. A placeholder is replaced; nothing else is ever rolled back or overwritten.
   */
  receive(path: string, step: TransferStep, bytes: TransferStream, signal?: AbortSignal): Promise<void>;
}
