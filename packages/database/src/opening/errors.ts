/* The errors of `open` itself. */
import { type Facts, HoldfastError } from "@holdfast/environment";
import { formatSize } from "@holdfast/text";

const PROBLEMS = {
  missing: "does not exist, and create is false or readOnly is true",
  replaced:
    "was deleted, moved or replaced while it was open: close this handle, and open the location again",
  leveldb: "holds a LevelDB database: open another folder",
  unfinished:
    'holds an unfinished restore or first copy: wait for its "holdfast restore" or "holdfast replicate", or run that command again',
  "build-output":
    "would be a new database in the output of a build, which the next build may delete: give an absolute path outside that output, or pass create: true to open",
  ambiguous: 'is also a folder that holds a database: open "./:memory:" for its data, or delete the folder',
  unusable: "cannot be used as the folder of a database",
} as const;

/** Why a location cannot be opened. */
export type LocationProblem = keyof typeof PROBLEMS;

/** A location has no database, and none can be created there. */
export class LocationError extends HoldfastError<
  "ERR_HOLDFAST_LOCATION",
  { readonly location: string; readonly problem: LocationProblem }
> {
  static override readonly name: string = "LocationError";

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

/** The process has too few free file descriptors for another database. Those that are open are not affected. */
export class TooManyDatabasesError extends HoldfastError<
  "ERR_HOLDFAST_TOO_MANY_DATABASES",
  { readonly location: string }
> {
  static override readonly name: string = "TooManyDatabasesError";

  constructor(location: string, lack: string) {
    super(
      "ERR_HOLDFAST_TOO_MANY_DATABASES",
      "retry",
      `${JSON.stringify(location)} cannot be opened, because ${lack}: close other databases, or raise the limit of open files ("ulimit -n")`,
      { location },
    );
  }
}

/** The error codes for a lack of space on the volume. Nothing was written after such an error. */
export const SHORTAGES: readonly string[] = [
  "ERR_HOLDFAST_NO_SPACE",
  "ERR_HOLDFAST_SPACE_FRAGMENTED",
  "ERR_HOLDFAST_SPACE_QUARANTINED",
];

/**
 * The database has no space for a write or a new process, and cannot grow. The original error is the `cause`, and supplies the code. A
 * write that is too long only for the current size gets `ERR_HOLDFAST_NO_SPACE`.
 */
export class FullError extends HoldfastError<string, Facts & { readonly sizeBytes: number }> {
  static override readonly name: string = "FullError";

  constructor(
    refusal: HoldfastError,
    { sizeBytes, obstacle }: { readonly sizeBytes: number; readonly obstacle: string },
  ) {
    const isOfLength = refusal.category === "usage";
    super(
      isOfLength ? "ERR_HOLDFAST_NO_SPACE" : refusal.code,
      isOfLength ? "retry" : refusal.category,
      `the database has no room for this within its ${formatSize(sizeBytes)}, and cannot grow: ${obstacle}`,
      { ...refusal.facts, sizeBytes },
      { cause: refusal },
    );
  }
}
