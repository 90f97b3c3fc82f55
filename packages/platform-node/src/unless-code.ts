import { hasCode } from "@holdfast/environment/stable";

/** The result of `work`, or undefined if it fails with one of these codes. Any other error passes. */
export function unlessCode<T>(work: Promise<T>, ...codes: readonly string[]): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (hasCode(error, ...codes)) return undefined;
    throw error;
  });
}
