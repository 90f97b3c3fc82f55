import { HoldfastError } from "@holdfast/environment";

const CATEGORIES = {
  /** The bytes are damaged or incomplete. */
  ERR_HOLDFAST_REPLICA_DAMAGED: "retry",
  /** The stream has another format, or belongs to another step. */
  ERR_HOLDFAST_REPLICA_FOREIGN: "protocol",
  /** The volume changed while the transfer was running. */
  ERR_HOLDFAST_REPLICA_INTERRUPTED: "retry",
  /** The transfer needs an object store that its side was not given. */
  ERR_HOLDFAST_REPLICA_STORE: "usage",
  /** The target has no room. Merges or a pruning may be about to free space. */
  ERR_HOLDFAST_REPLICA_FULL: "retry",
  /** The dataset cannot take the stream until a person decides. */
  ERR_HOLDFAST_REPLICA_CONFLICT: "conflict",
} as const;

/** Codes of {@link VolumeEndpointError}. */
export type VolumeEndpointErrorCode = keyof typeof CATEGORIES;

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
