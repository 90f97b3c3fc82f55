import { type ErrorCategory, HoldfastError } from "@holdfast/environment";

/** Codes of {@link VolumeEndpointError}. */
export type VolumeEndpointErrorCode =
  /** The bytes are damaged or incomplete. */
  | "ERR_HOLDFAST_REPLICA_DAMAGED"
  /** The stream has another format, or belongs to another step. */
  | "ERR_HOLDFAST_REPLICA_FOREIGN"
  /** The volume changed while the transfer was running. */
  | "ERR_HOLDFAST_REPLICA_INTERRUPTED"
  /** The transfer needs an object store that its side was not given. */
  | "ERR_HOLDFAST_REPLICA_STORE"
  /** The target has no room. Merges or a pruning may be about to free space. */
  | "ERR_HOLDFAST_REPLICA_FULL"
  /** The dataset cannot take the stream until a person decides. */
  | "ERR_HOLDFAST_REPLICA_CONFLICT";

const CATEGORIES: Readonly<Record<VolumeEndpointErrorCode, ErrorCategory>> = {
  ERR_HOLDFAST_REPLICA_DAMAGED: "retry",
  ERR_HOLDFAST_REPLICA_FOREIGN: "protocol",
  ERR_HOLDFAST_REPLICA_INTERRUPTED: "retry",
  ERR_HOLDFAST_REPLICA_STORE: "usage",
  ERR_HOLDFAST_REPLICA_FULL: "retry",
  ERR_HOLDFAST_REPLICA_CONFLICT: "conflict",
};

/** A transfer between volumes did not take effect. */
export class VolumeEndpointError extends HoldfastError<VolumeEndpointErrorCode> {
  static override readonly name: string = "VolumeEndpointError";

  constructor(code: VolumeEndpointErrorCode, message: string, options?: ErrorOptions) {
    super(code, CATEGORIES[code], message, {}, options);
  }
}

/** The error for a stream that a correct sender of this step would not have written. */
export function foreignStream(problem: string): VolumeEndpointError {
  return new VolumeEndpointError("ERR_HOLDFAST_REPLICA_FOREIGN", `the stream ${problem}`);
}

/**
 * The refusal to receive a collection into "main". Handles of "main" use no gate (the lock that invalidates a dataset's
 * handles), so they could not learn that it has become a collection.
 */
export function collectionInMain(): VolumeEndpointError {
  return new VolumeEndpointError(
    "ERR_HOLDFAST_REPLICA_CONFLICT",
    'a collection cannot be received into "main", which programs open as a plain dataset: name another target, as in URL#users. If the source is a "main" too, first move it with `holdfast replicate set-aside URL#main`',
  );
}
