/* Begins a scan of a database without a generator around it, which each item would have to pass. */
import type { EncodedDataset, EncodedEntry } from "@holdfast/item-store";
import { type KeyRangeOptions, rangeOf } from "./options.ts";

/** The scan of a view. A wrong option is reported at its first step. */
export function scanOf<T>(
  view: Pick<EncodedDataset<T>, "scan">,
  options: KeyRangeOptions | undefined,
): AsyncGenerator<EncodedEntry<T>, void, void> {
  try {
    return view.scan(rangeOf(options));
  } catch (error) {
    return failing(error);
  }
}

async function* failing(error: unknown): AsyncGenerator<never, void, void> {
  yield await Promise.reject(error);
}
