/*
 * Errors of the commands that endpoints run.
 */
import { type Facts, HoldfastError } from "@holdfast/environment";

const CATEGORIES = {
  /** The system's command is not installed, or can't be started. */
  ERR_HOLDFAST_ENDPOINT_COMMAND: "usage",
  /** The command ran and refused the operation. The message includes the command's output. */
  ERR_HOLDFAST_ENDPOINT_REFUSED: "io",
  /** A dataset or snapshot does not exist, or another one has taken its name. */
  ERR_HOLDFAST_ENDPOINT_MISSING: "io",
  /** The stream was truncated. */
  ERR_HOLDFAST_ENDPOINT_CUT: "retry",
  /** The dataset is currently in use. The same call may succeed a little later. */
  ERR_HOLDFAST_ENDPOINT_BUSY: "retry",
  /** The file system or a quota has no room left. */
  ERR_HOLDFAST_ENDPOINT_FULL: "io",
  /** The stream does not apply to the receiver's dataset. An operator must decide which data to keep. */
  ERR_HOLDFAST_ENDPOINT_CONFLICT: "conflict",
  /** A name, a root or an option is not valid for this file system. */
  ERR_HOLDFAST_ENDPOINT_NAME: "usage",
} as const;

/** Codes of {@link EndpointError}. */
export type EndpointErrorCode = keyof typeof CATEGORIES;

/** An operation on a ZFS or btrfs endpoint failed. */
export class EndpointError extends HoldfastError<EndpointErrorCode> {
  static override readonly name: string = "EndpointError";

  constructor(code: EndpointErrorCode, message: string, facts: Facts = {}, options?: ErrorOptions) {
    super(code, CATEGORIES[code], message, facts, options);
  }
}
