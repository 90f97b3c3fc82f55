/*
 * What users can know and choose about a dataset.
 */

/** Why a dataset accepts no writes. "restoring": a rollback or a clone is filling it. */
export type WriteBan = "read-only" | "placeholder" | "receiving" | "restoring";

/** A dataset as it is now. */
export interface DatasetInfo {
  /** Its whole name, such as "shop/orders". */
  readonly name: string;
  /** Its number. A rename keeps it, and no other dataset of the volume ever gets it. */
  readonly id: bigint;
  /** Milliseconds since 1970, by the server's clock; 0 for `main` and for datasets that release 0.1.0 made. */
  readonly createdMs: number;
  /** Writes are refused because a user has said so. */
  readonly isReadOnly: boolean;
  /** It exists only as the parent of other datasets. Writes are refused, and replication may fill it. */
  readonly isPlaceholder: boolean;
  /** It is a replica. Writes are refused until it is promoted. */
  readonly isReceiving: boolean;
  /** A rollback or a clone is filling it. Writes are refused meanwhile. */
  readonly isRestoring: boolean;
  /** The first id that `allocateIds` has not given. */
  readonly nextId: bigint;
  /** The user's own properties. */
  readonly user: Readonly<Record<string, string>>;
}

/** Changes of properties. Those that are absent stay as they are. Children do not inherit properties. */
export interface DatasetProperties {
  readonly readOnly?: boolean;
  /** Another spelling of `readOnly`. */
  readonly isReadOnly?: boolean;
  /** Only a dataset without items and snapshots can become a placeholder. */
  readonly placeholder?: boolean;
  /** Another spelling of `placeholder`. */
  readonly isPlaceholder?: boolean;
  /** A name with the value undefined is removed. */
  readonly user?: Readonly<Record<string, string | undefined>>;
}

/** Options of a call that waits for the server. */
export interface DatasetCallOptions {
  /** Ends the wait. A change that was already sent may still take effect. */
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
  /** Destroys its snapshots and the datasets below it too. A hold on any of their snapshots still prevents it. */
  readonly recursive?: boolean;
}

/** Options of listing datasets. */
export interface DatasetInfosOptions extends DatasetCallOptions {
  /** Only this dataset and those below it. */
  readonly under?: string | undefined;
}
