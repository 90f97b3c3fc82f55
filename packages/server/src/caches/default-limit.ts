/* A cache without a limit takes all free space of its volume. A folder grows when it is short of space, so together they would fill the disk. */
import { MIB } from "@holdfast/environment/internal";
import { FOLDER_LABEL } from "@holdfast/volume/internal";

/** A folder grows until such caches can hold this much together. */
const SHARED_BYTES_MIN = 1024 * MIB;

/** The limit of each of the `cachesCount` caches that have none of their own. Undefined for a volume that does not grow by itself. */
export function defaultLimitBytes(
  { label, sizeBytes }: { readonly label: string; readonly sizeBytes: number },
  cachesCount: number,
): number | undefined {
  if (label !== FOLDER_LABEL) return undefined;
  return Math.floor(Math.max(SHARED_BYTES_MIN, sizeBytes / 2) / Math.max(1, cachesCount));
}
