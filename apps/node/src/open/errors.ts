/* The errors of `open` itself. */
import { HoldfastError } from "@holdfast/environment";

const PROBLEMS = {
  missing: "does not exist, and create is false",
  replaced:
    "was deleted, moved or replaced while it was open: close this handle, and open the location again",
  leveldb: "holds a LevelDB database: open another folder",
  unusable: "cannot be used as the folder of a database",
} as const;

/** Why a location cannot be opened. */
export type LocationProblem = keyof typeof PROBLEMS;

/** A location has no database and gets none. */
export class LocationError extends HoldfastError<
  "ERR_HOLDFAST_LOCATION",
  { readonly location: string; readonly problem: LocationProblem }
> {
  constructor(location: string, problem: LocationProblem, cause?: Error) {
    super(
      "ERR_HOLDFAST_LOCATION",
      problem === "unusable" ? "io" : "usage",
      `${JSON.stringify(location)} ${PROBLEMS[problem]}${cause === undefined ? "" : ` (${cause.message})`}`,
      { location, problem },
      cause === undefined ? {} : { cause },
    );
  }
}

/** True if the error has one of these codes. It may be of another realm, as under Jest. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return typeof error === "object" && error !== null && "code" in error && codes.includes(String(error.code));
}
