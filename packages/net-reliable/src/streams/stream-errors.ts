import { type ErrorCategory, HoldfastError } from "@holdfast/environment";

/** Codes of {@link StreamError}. */
export type StreamErrorCode =
  | "ERR_HOLDFAST_STREAM_CUT"
  | "ERR_HOLDFAST_STREAM_FAILED"
  | "ERR_HOLDFAST_STREAM_BROKEN"
  | "ERR_HOLDFAST_STREAM_LIMIT"
  | "ERR_HOLDFAST_STREAM_REFUSED";

const CATEGORIES: Readonly<Record<StreamErrorCode, ErrorCategory>> = {
  ERR_HOLDFAST_STREAM_CUT: "retry",
  ERR_HOLDFAST_STREAM_FAILED: "io",
  ERR_HOLDFAST_STREAM_BROKEN: "protocol",
  ERR_HOLDFAST_STREAM_LIMIT: "retry",
  ERR_HOLDFAST_STREAM_REFUSED: "protocol",
};

/** A byte stream was incomplete or damaged. The bytes read before the error are not verified. */
export class StreamError extends HoldfastError<StreamErrorCode, { readonly reason: string }> {
  static override readonly name: string = "StreamError";

  /** @param reason - The other side's error code for `STREAM_FAILED`, else what happened. */
  constructor(code: StreamErrorCode, message: string, reason: string, options?: ErrorOptions) {
    super(code, CATEGORIES[code], message, { reason }, options);
  }
}

/** The connection failed or ended before the stream was complete. */
export function cut(reason: string, cause?: unknown): StreamError {
  const options = cause === undefined ? undefined : { cause };
  return new StreamError(
    "ERR_HOLDFAST_STREAM_CUT",
    `the stream was cut off: ${reason}; start it again`,
    reason,
    options,
  );
}

/** This side or the other cannot start another stream at the moment. */
export function streamLimitReached(reason: string): StreamError {
  return new StreamError(
    "ERR_HOLDFAST_STREAM_LIMIT",
    `cannot start a stream now: ${reason}; try again later`,
    reason,
  );
}

/** The server takes no streams of this member. */
export function refused(refusal: string): StreamError {
  return new StreamError(
    "ERR_HOLDFAST_STREAM_REFUSED",
    `the server refuses streams of this member: ${refusal}`,
    refusal,
  );
}

/** The other side says that it failed. */
export function failed(code: string, cause?: unknown): StreamError {
  const options = cause === undefined ? undefined : { cause };
  return new StreamError(
    "ERR_HOLDFAST_STREAM_FAILED",
    `the other side of the stream failed with ${code}`,
    code,
    options,
  );
}

/** The other side broke the rules, or bytes changed on the way. */
export function broken(reason: string): StreamError {
  return new StreamError("ERR_HOLDFAST_STREAM_BROKEN", `the stream is damaged: ${reason}`, reason);
}

/** The code that is sent for a failure. The message is never sent, because it may contain names and paths. */
export function failureCode(error: unknown): string {
  return error instanceof HoldfastError ? error.code : "ERR_HOLDFAST_STREAM_SOURCE";
}
