/*
 * The reasons for which a server refuses to change a dataset, and the errors that users get for them.
 */
import {
  DATASET_DEPTH_MAX,
  DATASET_NAME_LENGTH_MAX,
  DatasetDestroyedError,
  DatasetError,
  DatasetReadOnlyError,
  DatasetStateError,
  USER_PROPERTIES_MAX,
} from "@holdfast/item-store/internal";

/** The reasons, in the order of their numbers. */
export const DATASET_PROBLEMS = [
  "unknown",
  "exists",
  "destroyed",
  "children",
  "snapshots",
  "growing",
  "used",
  "held",
  "long-name",
  "many-properties",
  "no-ids",
  "read-only",
  "placeholder",
  "receiving",
  "restoring",
] as const;

/** One such reason. */
export type DatasetProblem = (typeof DATASET_PROBLEMS)[number];

const NOT_EMPTY = "ERR_HOLDFAST_DATASET_NOT_EMPTY";
const LIMIT = "ERR_HOLDFAST_DATASET_LIMIT";

/** The error for a problem of the named dataset. */
export function datasetErrorOf(problem: DatasetProblem, name: string): Error {
  switch (problem) {
    case "unknown":
      return new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", name);
    case "exists":
      return new DatasetError("ERR_HOLDFAST_DATASET_EXISTS", name);
    case "destroyed":
      return new DatasetDestroyedError(name);
    case "children":
    case "snapshots":
      return new DatasetStateError(
        NOT_EMPTY,
        name,
        `has ${problem}: destroy them first, or use the option "recursive"`,
      );
    case "growing":
      return new DatasetStateError(
        NOT_EMPTY,
        name,
        "keeps getting new datasets below it: stop the program that creates them",
      );
    case "used":
      return new DatasetStateError(
        NOT_EMPTY,
        name,
        "has items, snapshots or bookmarks, and cannot become a placeholder",
      );
    case "held":
      return new DatasetStateError(
        "ERR_HOLDFAST_DATASET_HELD",
        name,
        "has a snapshot with a hold: release it first",
      );
    case "long-name":
      return new DatasetStateError(
        LIMIT,
        name,
        `would get a name of more than ${DATASET_DEPTH_MAX} parts or ${DATASET_NAME_LENGTH_MAX} characters`,
      );
    case "many-properties":
      return new DatasetStateError(LIMIT, name, `would have more than ${USER_PROPERTIES_MAX} properties`);
    case "no-ids":
      return new DatasetStateError(LIMIT, name, "does not have that many ids left below 2^63");
    case "read-only":
    case "placeholder":
    case "receiving":
    case "restoring":
      return new DatasetReadOnlyError(name, problem);
  }
}
