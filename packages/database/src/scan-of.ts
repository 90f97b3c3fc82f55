/* Starts a scan without wrapping it in a generator, which would cost time for each item. */
import { asCursor } from "@holdfast/environment/internal";
import type { Codec, EncodedDataset, EncodedEntry } from "@holdfast/item-store";
import { errorOfCall } from "./calls/call-errors.ts";
import { checkBound, type KeyRangeOptions, type PageOptions, rangeOf } from "./options.ts";

/** The options of `page` that take the last key of the page before. */
const CURSORS = ["after", "before"] as const;

const checkCursor = asCursor(checkBound);

/** The encoding of a scan that needs only the keys. It neither copies nor decodes a value. */
export const UNREAD: Codec<unknown> = {
  encode() {
    throw new TypeError("a view of keys cannot write");
  },
  decode: () => undefined,
  isBorrowing: true,
};

/** The scan of a view. A wrong option, or an error of `check`, is reported at its first step. */
export function scanOf<T>(
  view: Pick<EncodedDataset<T>, "scan">,
  options: KeyRangeOptions | undefined,
  check?: () => void,
): AsyncGenerator<EncodedEntry<T>, void, void> {
  try {
    check?.();
    return view.scan(rangeOf(options));
  } catch (error) {
    return failing(errorOfCall("scan", error));
  }
}

/** The items of a scan as an array. It needs a limit, because a default would leave items out in silence. */
export async function pageOf<T>(
  items: { scan(options: KeyRangeOptions): AsyncIterable<EncodedEntry<T>> },
  options: PageOptions,
): Promise<EncodedEntry<T>[]> {
  for (const name of CURSORS) if (options?.[name] !== undefined) checkCursor(name, options[name]);
  if (rangeOf(options).limit === undefined)
    throw new TypeError("options needs a limit, such as { limit: 20 }");
  const entries: EncodedEntry<T>[] = [];
  for await (const entry of items.scan(options)) entries.push(entry);
  return entries;
}

/** The keys of a scan. */
export async function* keysOfScan(
  scan: AsyncIterable<EncodedEntry<unknown>>,
): AsyncGenerator<string, void, void> {
  for await (const { key } of scan) yield key;
}

async function* failing(error: unknown): AsyncGenerator<never, void, void> {
  yield await Promise.reject(error);
}
