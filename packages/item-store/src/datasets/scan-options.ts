/*
 * Checks the options of a scan, on every way to a volume.
 */
import {
  checkBoolean,
  checkSignal,
  integerIn,
  type OptionChecks,
  optionsOf,
  ownBytes,
} from "@holdfast/environment";
import type { ScanOptions } from "./dataset.ts";

const checkBound = (name: string, value: unknown): void => void ownBytes(name, value);

export const SCAN_OPTIONS: OptionChecks<ScanOptions> = {
  from: checkBound,
  to: checkBound,
  prefix: checkBound,
  limit: integerIn(0, Infinity),
  reverse: checkBoolean,
  isReverse: checkBoolean,
  signal: checkSignal,
};

/** The checked options of a scan, in the argument `name`. The direction is in `isReverse`. */
export function scanOptionsOf(
  given: ScanOptions | AbortSignal | undefined,
  name: string = "options",
): ScanOptions {
  return optionsOf(given, SCAN_OPTIONS, name);
}
