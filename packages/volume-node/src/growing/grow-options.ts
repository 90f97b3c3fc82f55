/* The options and the result of a growth. */
import { checkFunction, checkSignal, type OptionChecks, sizeUpTo } from "@holdfast/environment/internal";
import type { ObjectProgress } from "@holdfast/object-store";

/** How to grow a volume. */
export interface GrowOptions {
  /** The minimum size. A file is extended to this size, and a larger volume is not changed. Default: the size of the file, disk or export. */
  readonly sizeBytes?: bigint | number | undefined;
  /** Called while a file is extended. */
  readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
  /** Cancels the call. The volume then has its former or its new size, and repeating the call completes the work. */
  readonly signal?: AbortSignal | undefined;
}

/** The sizes before and after the call. They are equal if the volume did not grow. */
export interface GrowReport {
  readonly formerSizeBytes: number;
  readonly sizeBytes: number;
}

/** The checks of {@link GrowOptions}. */
export const GROW_OPTIONS: OptionChecks<GrowOptions> = {
  sizeBytes: sizeUpTo(BigInt(Number.MAX_SAFE_INTEGER)),
  onProgress: checkFunction,
  signal: checkSignal,
};
