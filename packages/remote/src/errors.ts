/* The errors of calls on their way to a member. */
import {
  type ErrorCategory,
  errorClass,
  type ErrorClass,
  type ErrorOf,
  type Facts,
  HoldfastError,
} from "@holdfast/environment/internal";

const CATEGORIES = {
  ERR_HOLDFAST_CLIENT_REFUSED: "usage",
  ERR_HOLDFAST_CLIENT_DENIED: "usage",
  ERR_HOLDFAST_CLIENT_LIMIT: "retry",
  ERR_HOLDFAST_CLIENT_UNREACHABLE: "retry",
  ERR_HOLDFAST_SCAN_INTERRUPTED: "retry",
  // This error's category is not "retry": the write may have taken effect, so a repeated increment might count twice.
  ERR_HOLDFAST_OUTCOME_UNKNOWN: "io",
} as const;

/** Codes of {@link ClientError}. */
export type ClientErrorCode = keyof typeof CATEGORIES;

/** A call of a client without the disk failed in transit. The call had no effect, unless the code is `ERR_HOLDFAST_OUTCOME_UNKNOWN`. */
export class ClientError extends HoldfastError<ClientErrorCode> {
  static override readonly name: string = "ClientError";

  constructor(code: ClientErrorCode, message: string, facts: Facts = {}, options?: ErrorOptions) {
    super(code, CATEGORIES[code], message, facts, options);
  }
}

/** True for the codes of {@link ClientError}. */
export function isClientErrorCode(code: string): code is ClientErrorCode {
  return Object.hasOwn(CATEGORIES, code);
}

/** A call needed a session that has ended. The call had no effect, and its caller retries in the next session. */
export class SessionEndedError extends ClientError {
  static override readonly name: string = "SessionEndedError";

  constructor(address: string) {
    super("ERR_HOLDFAST_CLIENT_UNREACHABLE", `the session with ${address} has ended`, { address });
  }
}

/** The error for exceeding a client's limit. `what` names the things that are limited, in the plural. */
export function overLimit(limit: number, what: string): ClientError {
  return new ClientError("ERR_HOLDFAST_CLIENT_LIMIT", `the limit of ${limit} ${what} is reached`, { limit });
}

/** A write was sent, and no answer will come. */
export function outcomeUnknown(
  { address, diskFailure }: { readonly address: string; readonly diskFailure: Error | undefined },
  options?: ErrorOptions,
): ClientError {
  const why = diskFailure === undefined ? "" : `, because that member's disk fails (${diskFailure.message})`;
  const message = `the session with ${address} ended before a write was answered${why}: it may or may not take effect`;
  return new ClientError(
    "ERR_HOLDFAST_OUTCOME_UNKNOWN",
    message,
    { address },
    diskFailure === undefined ? options : { cause: diskFailure },
  );
}

/** The error of a scan whose session has ended. The member of that session held the scan's snapshot. */
export function scanInterrupted(address: string, options: ErrorOptions): ClientError {
  const message = `the session with ${address} ended during a scan, and a new session cannot continue it: scan again, or scan a snapshot`;
  return new ClientError("ERR_HOLDFAST_SCAN_INTERRUPTED", message, { address }, options);
}

/** The refusal of what only members may do. */
export function needsDisk(what: string): ClientError {
  return new ClientError(
    "ERR_HOLDFAST_CLIENT_DENIED",
    `no key allows ${what}: do it on a host that reaches the volume itself`,
  );
}

/** Rejects an option that a client without the disk was given, but that only members support. */
export function forMembers(option: string): never {
  throw needsDisk(`the option ${option}`);
}

/** An error returned by a member on this host. It is also an instance of the classes that the error had in that member. */
export class RemoteError extends HoldfastError<string, Record<string, never>> {
  static override readonly name: string = "RemoteError";

  constructor({
    code,
    category,
    message,
  }: {
    readonly code: string;
    readonly category: string;
    readonly message: string;
  }) {
    // The cast is safe: both ends speak the same protocol, and so have the same categories.
    super(code, category as ErrorCategory, message, {});
  }
}

/** The member went away before it answered. */
export interface MemberGoneError extends ErrorOf<"ERR_HOLDFAST_MEMBER_GONE"> {}
export const MemberGoneError: ErrorClass<MemberGoneError> = errorClass(
  { name: "MemberGoneError", code: "ERR_HOLDFAST_MEMBER_GONE", category: "retry" },
  () =>
    "the local member ended before it answered: the last request may or may not have taken effect; try again",
);
