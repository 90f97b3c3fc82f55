/*
 * The server's refusals of receives, as errors for users.
 */
import { HoldfastError } from "@holdfast/environment";
import { DatasetError, DatasetReadOnlyError, SnapshotError } from "@holdfast/item-store";
import { OperationRefusedError, ReceiveRefusal } from "@holdfast/volume/internal";

/** Codes of {@link ReceiveError}. */
export type ReceiveErrorCode =
  | "ERR_HOLDFAST_RECEIVE_DIVERGED"
  | "ERR_HOLDFAST_RECEIVE_SUPERSEDED"
  | "ERR_HOLDFAST_RECEIVE_BUSY";

/** A stream or a rollback cannot be applied. The dataset is unchanged. */
export class ReceiveError extends HoldfastError<ReceiveErrorCode, { readonly dataset: string }> {
  static override readonly name: string = "ReceiveError";

  constructor(code: ReceiveErrorCode, dataset: string, reason: string) {
    super(
      code,
      code === "ERR_HOLDFAST_RECEIVE_BUSY" ? "retry" : "conflict",
      `the dataset "${dataset}" ${reason}`,
      { dataset },
    );
  }
}

/** The names in a receive. `source` and `target` differ only for a clone. */
export interface ReceiveNames {
  readonly source: string;
  readonly target: string;
  readonly snapshot: string;
}

/** Settles like `request`, but explains a refusal. */
export async function explained<T>(request: Promise<T>, names: ReceiveNames): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw (
      (error instanceof OperationRefusedError ? errorFor(error.facts.refusal, names) : undefined) ?? error
    );
  }
}

function errorFor(refusal: number, { source, target, snapshot }: ReceiveNames): Error | undefined {
  const base = { dataset: source, name: snapshot };
  const diverged = (reason: string): Error =>
    new ReceiveError("ERR_HOLDFAST_RECEIVE_DIVERGED", target, reason);
  switch (refusal) {
    case ReceiveRefusal.superseded:
      return new ReceiveError(
        "ERR_HOLDFAST_RECEIVE_SUPERSEDED",
        target,
        `no longer waits for "${snapshot}": a newer receive or rollback, a discard, a promotion or its destruction came first`,
      );
    case ReceiveRefusal.restoring:
      return new ReceiveError("ERR_HOLDFAST_RECEIVE_BUSY", target, "is being rolled back: try again");
    case ReceiveRefusal.notReceiving:
      return diverged(
        "is an original or was promoted, and may have writes of its own: roll it back with demote to receive again",
      );
    case ReceiveRefusal.otherBase:
      return diverged(
        "is not at the snapshot that the stream builds on: roll it back with demote, and destroy later snapshots",
      );
    case ReceiveRefusal.occupied:
      return diverged(
        "is in use: a first stream needs a new name, a placeholder, or an empty main without snapshots",
      );
    case ReceiveRefusal.readOnly:
      return new DatasetReadOnlyError(target, "read-only");
    case ReceiveRefusal.receiving:
      return new DatasetReadOnlyError(target, "receiving");
    case ReceiveRefusal.noDataset:
      return new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", source);
    case ReceiveRefusal.noParent:
      return new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", target.slice(0, target.lastIndexOf("/")));
    case ReceiveRefusal.datasetExists:
      return new DatasetError("ERR_HOLDFAST_DATASET_EXISTS", target);
    case ReceiveRefusal.noSnapshot:
      return new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", base);
    case ReceiveRefusal.snapshotExists:
      return new SnapshotError("ERR_HOLDFAST_SNAPSHOT_EXISTS", base);
    case ReceiveRefusal.tooManySnapshots:
      return new SnapshotError(
        "ERR_HOLDFAST_SNAPSHOT_LIMIT",
        base,
        "destroy older snapshots of the receiving dataset",
      );
    default:
      return undefined;
  }
}
