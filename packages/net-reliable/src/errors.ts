import { HoldfastError, isRangeError } from "@holdfast/environment";
import { CALL_OVERLOADED, callErrorName } from "./codes.ts";

/** Codes of {@link SessionError}. */
export type SessionErrorCode =
  | "ERR_HOLDFAST_SESSION_GREETING"
  | "ERR_HOLDFAST_SESSION_SEQUENCE"
  | "ERR_HOLDFAST_SESSION_COMMAND"
  | "ERR_HOLDFAST_SESSION_LIMIT";

/** A peer violated the session protocol. Its connection is closed, and nothing else changes. */
export class SessionError extends HoldfastError<SessionErrorCode, { readonly detail: number }> {
  static override readonly name: string = "SessionError";

  constructor(code: SessionErrorCode, message: string, detail: number) {
    super(code, "protocol", message, { detail });
  }
}

/** A request that was answered with an error, or could not be answered. */
export class RequestError extends HoldfastError<
  "ERR_HOLDFAST_REQUEST",
  { readonly command: number; readonly error: number }
> {
  static override readonly name: string = "RequestError";

  /** The body of the error answer. */
  readonly body: Uint8Array;

  constructor(command: number, error: number, body: Uint8Array) {
    super(
      "ERR_HOLDFAST_REQUEST",
      error === CALL_OVERLOADED ? "retry" : "protocol",
      `request 0x${command.toString(16)} failed with error ${callErrorName(error)}`,
      { command, error },
    );
    this.body = body;
  }
}

/** The error for a command that is not allowed in an open session. */
export function unexpectedCommand(command: number): SessionError {
  return new SessionError(
    "ERR_HOLDFAST_SESSION_COMMAND",
    `command 0x${command.toString(16)} is not allowed in an open session`,
    command,
  );
}

/** The error for a frame number or request id that is out of sequence. */
export function outOfRange(what: string, number: number, limit: number): SessionError {
  return new SessionError(
    "ERR_HOLDFAST_SESSION_SEQUENCE",
    `the peer ${what} ${number}, which is out of sequence: this side is at ${limit}`,
    number,
  );
}

/** The error for a peer that exceeds a limit. */
export function overLimit(what: string, limit: number): SessionError {
  return new SessionError("ERR_HOLDFAST_SESSION_LIMIT", `the peer has more than ${limit} ${what}`, limit);
}

/** True if the error was caused by the peer's bytes, not by this program. */
export function isPeersFault(error: unknown): boolean {
  return isRangeError(error) || (error instanceof HoldfastError && error.category === "protocol");
}

/** The kind of invalid data for which a connection was closed. */
export type CutReason = "garbage" | "oversize" | "greeting" | "sequence" | "command" | "limit" | "content";

/** Connections cut, by reason. */
export type CutCounts = Record<CutReason, number>;

/** New counters, all zero. */
export function cutCounts(): CutCounts {
  return { garbage: 0, oversize: 0, greeting: 0, sequence: 0, command: 0, limit: 0, content: 0 };
}

const CUT_REASONS: ReadonlyMap<string, CutReason> = new Map([
  ["ERR_HOLDFAST_FRAME_TOO_LONG", "oversize"],
  ["ERR_HOLDFAST_FRAME_CHECKSUM", "garbage"],
  ["ERR_HOLDFAST_FRAME_HEADER", "garbage"],
  ["ERR_HOLDFAST_FRAME_TRUNCATED", "garbage"],
  ["ERR_HOLDFAST_SESSION_GREETING", "greeting"],
  ["ERR_HOLDFAST_SESSION_SEQUENCE", "sequence"],
  ["ERR_HOLDFAST_SESSION_COMMAND", "command"],
  ["ERR_HOLDFAST_SESSION_LIMIT", "limit"],
]);

/** Classifies an error of {@link isPeersFault}. Errors of the layer above count as `content`. */
export function cutReason(error: unknown): CutReason {
  const code = error instanceof HoldfastError ? error.code : "";
  return CUT_REASONS.get(code) ?? "content";
}
