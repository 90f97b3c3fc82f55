import { hasCode, HoldfastError } from "@holdfast/environment/internal";

/** The database is missing, already exists, or is a LevelDB database. */
export class LevelLocationError extends HoldfastError<
  "ERR_HOLDFAST_LEVEL_LOCATION",
  { readonly location: string }
> {
  static override readonly name: string = "LevelLocationError";

  constructor(location: string, problem: keyof typeof PROBLEMS) {
    super("ERR_HOLDFAST_LEVEL_LOCATION", "usage", `${JSON.stringify(location)} ${PROBLEMS[problem]}`, {
      location,
    });
  }
}

const PROBLEMS = {
  missing: "does not exist, and createIfMissing is false",
  exists: "exists, and errorIfExists is true",
  leveldb: "holds a LevelDB database: open another folder, and copy this one there with db.import()",
} as const;

/** Throws the error that abstract-level prescribes for an aborted signal. */
export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted !== true) return;
  const error = new Error("the operation was aborted", { cause: signal.reason });
  throw Object.assign(error, { name: "AbortError", code: "LEVEL_ABORTED" });
}

/** True if the membership is over. */
export function isFenced(error: unknown): boolean {
  return error instanceof HoldfastError && error.category === "fenced";
}

/** True if a write found no room, and wrote nothing. */
export function isFull(error: unknown): boolean {
  return hasCode(error, "ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED");
}

/** True if a write does not fit one transaction, also on a volume that cannot grow for it. */
export function isTooLarge(error: unknown): boolean {
  const refusal = isFull(error) && Error.isError(error) ? error.cause : error;
  return hasCode(refusal, "ERR_HOLDFAST_TRANSACTION_TOO_LARGE");
}
