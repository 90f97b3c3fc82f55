/*
 * Errors of the commands that endpoints run.
 */
import { type ErrorCategory, type Facts, HoldfastError } from "@holdfast/environment";

/** Codes of {@link EndpointError}. */
export type EndpointErrorCode =
  /** The system's command is not installed, or can't be started. */
  | "ERR_HOLDFAST_ENDPOINT_COMMAND"
  /** The command ran and refused; the message has what it said. */
  | "ERR_HOLDFAST_ENDPOINT_REFUSED"
  /** The command said that it was done, and the version is not there. */
  | "ERR_HOLDFAST_ENDPOINT_MISSING"
  /** The stream ended before its end. */
  | "ERR_HOLDFAST_ENDPOINT_CUT"
  /** Something else uses the dataset at the moment; the same call may work a little later. */
  | "ERR_HOLDFAST_ENDPOINT_BUSY"
  /** The file system or a quota has no room left. */
  | "ERR_HOLDFAST_ENDPOINT_FULL"
  /** The receiver has something that the stream does not fit on; a person must decide what to keep. */
  | "ERR_HOLDFAST_ENDPOINT_CONFLICT"
  /** A name, a root or an option that the system can't have. */
  | "ERR_HOLDFAST_ENDPOINT_NAME";

const categories: Readonly<Record<EndpointErrorCode, ErrorCategory>> = {
  ERR_HOLDFAST_ENDPOINT_COMMAND: "usage",
  ERR_HOLDFAST_ENDPOINT_REFUSED: "io",
  ERR_HOLDFAST_ENDPOINT_MISSING: "io",
  ERR_HOLDFAST_ENDPOINT_CUT: "retry",
  ERR_HOLDFAST_ENDPOINT_BUSY: "retry",
  ERR_HOLDFAST_ENDPOINT_FULL: "io",
  ERR_HOLDFAST_ENDPOINT_CONFLICT: "conflict",
  ERR_HOLDFAST_ENDPOINT_NAME: "usage",
};

/** A file system that did not do what it was asked. */
export class EndpointError extends HoldfastError<EndpointErrorCode> {
  static override readonly name: string = "EndpointError";

  constructor(code: EndpointErrorCode, message: string, facts: Facts = {}, options?: ErrorOptions) {
    super(code, categories[code], message, facts, options);
  }
}
