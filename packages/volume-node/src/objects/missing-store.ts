import { HoldfastError } from "@holdfast/environment";

/** True if the store never existed, or was dropped. */
export function isMissingStore(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN";
}
