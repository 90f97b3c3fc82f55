import { errorClass, type ErrorClass, type ErrorOf, HoldfastError } from "@holdfast/environment/internal";

/** The exit codes, documented in docs/reference/command-line.md. */
export const ExitCode = {
  ok: 0,
  failure: 1,
  usage: 2,
  notFound: 3,
  unavailable: 4,
  fenced: 5,
  damaged: 6,
  conditionUnmet: 7,
  interrupted: 130,
  terminated: 143,
} as const;

/** A write did not happen, because the item is not as `--if-absent` or `--if-equals` demands. */
export class ConditionError extends HoldfastError<"ERR_HOLDFAST_CONDITION_UNMET", Record<string, never>> {
  static override readonly name: string = "ConditionError";

  constructor(message: string) {
    super("ERR_HOLDFAST_CONDITION_UNMET", "conflict", message, {});
  }
}

/** No answer came within the time limit. */
export class UnavailableError extends HoldfastError<"ERR_HOLDFAST_UNAVAILABLE", Record<string, never>> {
  static override readonly name: string = "UnavailableError";

  /** @param reason - The cause, as far as it is known. */
  constructor(
    waitedMs: number,
    reason: string = 'see the log of the members ("holdfast run")',
    awaited: "server" | "origin" | "lock" = "server",
  ) {
    super(
      "ERR_HOLDFAST_UNAVAILABLE",
      "retry",
      `no ${awaited} ${awaited === "lock" ? "was granted" : "answered"} within ${waitedMs / 1000} s: ${reason}; or wait longer with --wait`,
      {},
    );
  }
}

/** This process may only read a volume that is served elsewhere. */
export interface ReadingNeedsMemberError extends ErrorOf<
  "ERR_HOLDFAST_READING_NEEDS_MEMBER",
  { url: string }
> {}
export const ReadingNeedsMemberError: ErrorClass<ReadingNeedsMemberError> = errorClass(
  { name: "ReadingNeedsMemberError", code: "ERR_HOLDFAST_READING_NEEDS_MEMBER", category: "usage" },
  ({ url }) =>
    `${url} is read-only for this process, which cannot reach the running member; run the command as a user who may write to the volume`,
);

/** A signal asked the command to end. */
export interface InterruptedError extends ErrorOf<"ERR_HOLDFAST_INTERRUPTED", { signal: NodeJS.Signals }> {}
export const InterruptedError: ErrorClass<InterruptedError> = errorClass(
  { name: "InterruptedError", code: "ERR_HOLDFAST_INTERRUPTED", category: "usage" },
  ({ signal }) => `ended by ${signal}`,
);

/** Errors of category "usage" that are mistakes in the call. The others describe the state of the volume or the host. */
const MISTAKES: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_FENCE_AGENT",
  "ERR_HOLDFAST_FENCE_SETUP",
  "ERR_HOLDFAST_USAGE",
  "ERR_HOLDFAST_NOT_INDEXABLE",
  "ERR_HOLDFAST_INDEX_DIFFERS",
  "ERR_HOLDFAST_ADDRESS_INVALID",
  "ERR_HOLDFAST_ADDRESS_INSECURE",
  "ERR_HOLDFAST_SNAPSHOT_ORDER",
  "ERR_HOLDFAST_KEY_TOO_LONG",
  "ERR_HOLDFAST_VALUE_TOO_LONG",
  "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
  "ERR_HOLDFAST_VOLUME_TOO_SMALL",
]);

const MISSING: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_NOT_FOUND",
  "ERR_HOLDFAST_INDEX_UNKNOWN",
  "ERR_HOLDFAST_BACKUP_MISSING",
  "ERR_HOLDFAST_DATASET_UNKNOWN",
  "ERR_HOLDFAST_DATASET_DESTROYED",
  "ERR_HOLDFAST_SNAPSHOT_UNKNOWN",
  "ERR_HOLDFAST_SNAPSHOT_DESTROYED",
  "ERR_HOLDFAST_BOOKMARK_UNKNOWN",
  "ERR_HOLDFAST_FENCE_UNKNOWN",
  "ERR_HOLDFAST_OBJECT_UNKNOWN",
  "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN",
  "ERR_HOLDFAST_ORIGIN_NOT_FOUND",
]);

/** The exit code for an error. */
export function exitCodeFor(error: unknown): number {
  // The library throws these for invalid arguments, which the command passed on from its user.
  if (error instanceof RangeError) return ExitCode.usage;
  if (!(error instanceof HoldfastError)) return ExitCode.failure;
  if (error.code === "ERR_HOLDFAST_CONDITION_UNMET" || error.code === "ERR_HOLDFAST_NOT_UNIQUE")
    return ExitCode.conditionUnmet;
  if (error.code === "ERR_HOLDFAST_BACKUP_UNAVAILABLE") return ExitCode.unavailable;
  if (MISSING.has(error.code)) return ExitCode.notFound;
  if (error.code === "ERR_HOLDFAST_INTERRUPTED")
    return error.facts["signal"] === "SIGTERM" ? ExitCode.terminated : ExitCode.interrupted;
  switch (error.category) {
    case "usage":
      return MISTAKES.has(error.code) ? ExitCode.usage : ExitCode.failure;
    case "retry":
      return ExitCode.unavailable;
    case "fenced":
      return ExitCode.fenced;
    case "corruption":
    case "io":
    case "protocol":
    case "conflict":
      return ExitCode.failure;
  }
}
