import { HoldfastError } from "@holdfast/environment";

/** Codes of {@link MountError}. */
export type MountErrorCode =
  | "ERR_HOLDFAST_FUSE_UNAVAILABLE"
  | "ERR_HOLDFAST_MOUNT_POINT"
  | "ERR_HOLDFAST_MOUNT_FAILED";

/** A mount could not be made, kept or removed. */
export class MountError extends HoldfastError<MountErrorCode, Record<string, never>> {
  static override readonly name: string = "MountError";

  constructor(code: MountErrorCode, message: string, options?: ErrorOptions) {
    super(code, code === "ERR_HOLDFAST_MOUNT_FAILED" ? "io" : "usage", message, {}, options);
  }
}
