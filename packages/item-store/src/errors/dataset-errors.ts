/*
 * Errors of calls that the state of a dataset forbids.
 */
import { errorClass, type ErrorClass, type ErrorOf, HoldfastError } from "@holdfast/environment/internal";
import type { DatasetInfo, WriteBan } from "../types/datasets.ts";

const BANS: Readonly<Record<WriteBan | "collection", string>> = {
  collection:
    "is a collection, and a plain write would bypass its indexes: use db.collection(), or the commands put, del and import",
  "read-only": "is read-only: clear that property to write to it",
  placeholder: "is a placeholder: promote it to write to it",
  receiving: "is a replica, and read-only: promote it to write to it",
  restoring: "is read-only until its rollback or clone has ended",
};

/** Why a dataset accepts no writes; undefined if it does. */
export function writeBanOf(
  dataset: Pick<DatasetInfo, "isReadOnly" | "isPlaceholder" | "isReceiving" | "isRestoring">,
): WriteBan | undefined {
  if (dataset.isRestoring) return "restoring";
  if (dataset.isPlaceholder) return "placeholder";
  if (dataset.isReceiving) return "receiving";
  return dataset.isReadOnly ? "read-only" : undefined;
}

/** The dataset does not accept writes. The call wrote nothing. */
export class DatasetReadOnlyError extends HoldfastError<
  "ERR_HOLDFAST_DATASET_READ_ONLY",
  { readonly dataset: string; readonly reason: WriteBan | "collection" }
> {
  static override readonly name: string = "DatasetReadOnlyError";

  constructor(dataset: string, reason: WriteBan | "collection") {
    super(
      "ERR_HOLDFAST_DATASET_READ_ONLY",
      reason === "restoring" ? "retry" : "conflict",
      `the dataset "${dataset}" ${BANS[reason]}`,
      { dataset, reason },
    );
  }
}

/** The database does not own the address of its backup any more, so it has ended. The call wrote nothing. */
export interface SupersededError extends ErrorOf<"ERR_HOLDFAST_SUPERSEDED"> {}
export const SupersededError: ErrorClass<SupersededError> = errorClass(
  { name: "SupersededError", code: "ERR_HOLDFAST_SUPERSEDED", category: "conflict" },
  () =>
    'this database has ended, because another database takes over the address of its backup: call that one. To look at this one, pass readOnly. If it is to go on, run "holdfast backup" on it with --take-over or --forget',
);

/** True if a write was refused because its dataset, or the whole volume, takes none. */
export function isWriteBan(error: unknown): boolean {
  return error instanceof DatasetReadOnlyError || error instanceof SupersededError;
}

/** Codes of {@link DatasetStateError}. */
export type DatasetStateCode =
  | "ERR_HOLDFAST_DATASET_NOT_EMPTY"
  | "ERR_HOLDFAST_DATASET_HELD"
  | "ERR_HOLDFAST_DATASET_LIMIT"
  | "ERR_HOLDFAST_REPLICATION_MIXED";

/** The current state of the dataset does not allow this change or its destruction. Nothing was changed. */
export class DatasetStateError extends HoldfastError<DatasetStateCode, { readonly dataset: string }> {
  static override readonly name: string = "DatasetStateError";

  /** @param predicate - The part of the message that follows the name of the dataset. */
  constructor(code: DatasetStateCode, dataset: string, predicate: string) {
    super(code, "conflict", `the dataset "${dataset}" ${predicate}`, { dataset });
  }
}

/** The dataset does not exist, or already exists. */
export class DatasetError extends HoldfastError<
  "ERR_HOLDFAST_DATASET_UNKNOWN" | "ERR_HOLDFAST_DATASET_EXISTS",
  { readonly dataset: string }
> {
  static override readonly name: string = "DatasetError";

  constructor(code: "ERR_HOLDFAST_DATASET_UNKNOWN" | "ERR_HOLDFAST_DATASET_EXISTS", dataset: string) {
    const isUnknown = code === "ERR_HOLDFAST_DATASET_UNKNOWN";
    super(
      code,
      isUnknown ? "usage" : "conflict",
      isUnknown
        ? `there is no dataset "${dataset}": check its name, or create it first`
        : `the dataset "${dataset}" already exists`,
      { dataset },
    );
  }
}

/** A handle was used after its dataset was destroyed. */
export class DatasetDestroyedError extends HoldfastError<
  "ERR_HOLDFAST_DATASET_DESTROYED",
  { readonly dataset: string }
> {
  static override readonly name: string = "DatasetDestroyedError";

  constructor(dataset: string, fate: string = "destroyed") {
    super(
      "ERR_HOLDFAST_DATASET_DESTROYED",
      "usage",
      `the dataset that was opened as "${dataset}" has been ${fate}, so this call had no effect; if the name is in use again, open it again`,
      { dataset },
    );
  }
}
