/*
 * Errors of the commands that endpoints run.
 */
import { type ErrorCategory, type Facts, HoldfastError } from "@holdfast/environment";

/** Codes of {@link EndpointError}. */
export type EndpointErrorCode =
  /** The system's command is not installed, or can't be started. */
  | "ERR_HOLDFAST_ENDPOINT_COMMAND"
  /** The command ran and refused the operation. The message includes the command's output. */
  | "ERR_HOLDFAST_ENDPOINT_REFUSED"
  /** A dataset or snapshot does not exist, or another one has taken its name. */
  | "ERR_HOLDFAST_ENDPOINT_MISSING"
  /** The stream was truncated. */
  | "ERR_HOLDFAST_ENDPOINT_CUT"
  /** The dataset is currently in use. The same call may succeed a little later. */
  | "ERR_HOLDFAST_ENDPOINT_BUSY"
  /** The file system or a quota has no room left. */
  | "ERR_HOLDFAST_ENDPOINT_FULL"
  /** The stream does not apply to the receiver's dataset. An operator must decide which data to keep. */
  | "ERR_HOLDFAST_ENDPOINT_CONFLICT"
  /** A name, a root or an option is not valid for this file system. */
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

/** An operation on a ZFS or btrfs endpoint failed. */
export class EndpointError extends HoldfastError<EndpointErrorCode> {
  static override readonly name: string = "EndpointError";

  constructor(code: EndpointErrorCode, message: string, facts: Facts = {}, options?: ErrorOptions) {
    super(code, categories[code], message, facts, options);
  }
}
