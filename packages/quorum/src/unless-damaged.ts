import { isRangeError } from "@holdfast/environment";
import { BlockError } from "@holdfast/wire-format";

/** What `read` gives, or undefined where a block is damaged or none of ours: that is an answer here, not a failure. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof BlockError || isRangeError(error)) return undefined;
    throw error;
  }
}
