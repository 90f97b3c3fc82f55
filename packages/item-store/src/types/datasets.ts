/* The public types for the properties and options of datasets. */

/** The reason why a dataset rejects writes. "restoring" means that a rollback or a clone is filling the dataset. */
export type WriteBan = "read-only" | "placeholder" | "receiving" | "restoring";

/** The current name, state and properties of a dataset. */
export interface DatasetInfo {
  /** The full name, such as "shop/orders". */
  readonly name: string;
  /** The numeric id. It does not change on a rename, and is never reused within the volume. */
  readonly id: bigint;
  /** The creation time in milliseconds since 1970, by the server's clock; 0 for `main` and for datasets created by release 0.1.0. */
  readonly createdMs: number;
  /** True if a user has set the `readOnly` property. Writes are then rejected. */
  readonly isReadOnly: boolean;
  /** True if the dataset exists only as the parent of other datasets. It rejects writes, but replication may fill it. */
  readonly isPlaceholder: boolean;
  /** True if the dataset is a replica. It rejects writes until it is promoted. */
  readonly isReceiving: boolean;
  /** True while a rollback or a clone is filling the dataset. It rejects writes during that time. */
  readonly isRestoring: boolean;
  /** The first id that `allocateIds` has not yet allocated. */
  readonly nextId: bigint;
  /** The user-defined properties. */
  readonly user: Readonly<Record<string, string>>;
}

/** Changes to the properties of a dataset. Omitted properties keep their values. Child datasets do not inherit properties. */
export interface DatasetProperties {
  readonly readOnly?: boolean;
  /** Only a dataset without items and snapshots can become a placeholder. */
  readonly placeholder?: boolean;
  /** User-defined properties to set. The value undefined removes a property. */
  readonly user?: Readonly<Record<string, string | undefined>>;
}

/** Options of a call that waits for the server. */
export interface DatasetCallOptions {
  /** Cancels the wait. A change that was already sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of allocating ids. */
export interface AllocateIdsOptions extends DatasetCallOptions {
  /**
   * If true, the ids come from a range that this member has reserved in advance. This is faster.
   * The ids are still unique, but they have gaps and do not increase across processes.
   */
  readonly pooled?: boolean | undefined;
}

/** Options of creating a dataset. */
export interface CreateDatasetOptions extends DatasetCallOptions {
  /** Creates missing ancestors too, as ordinary datasets. */
  readonly parents?: boolean | undefined;
  readonly properties?: DatasetProperties;
}

/** Options of renaming a dataset. */
export interface RenameDatasetOptions extends DatasetCallOptions {
  /** Creates the missing ancestors of the new name. */
  readonly parents?: boolean;
}

/** Options of destroying a dataset. */
export interface DestroyDatasetOptions extends DatasetCallOptions {
  /** Also destroys the dataset's snapshots and descendants. The call still fails if any of their snapshots has a hold. */
  readonly recursive?: boolean;
}

/** Options of listing datasets. */
export interface DatasetInfosOptions extends DatasetCallOptions {
  /** Lists only this dataset and its descendants. */
  readonly under?: string | undefined;
}

/** Options of `promote`. */
export interface PromoteOptions {
  /** Also promotes a dataset of an unfinished restore or first copy. */
  readonly force?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}
