import { BackupError } from "@holdfast/member";

/** A restore could read the address, but could not write the claim with which it takes the address over. */
export class ClaimFailedError extends BackupError {
  static override readonly name: string = "ClaimFailedError";
}

/** Throws the error of a claim. One of the bucket keeps its code and its message. */
export function claimFailed(cause: unknown): never {
  throw cause instanceof BackupError ? new ClaimFailedError(cause.code, cause.message, { cause }) : cause;
}
