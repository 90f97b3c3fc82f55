/*
 * The items of a small dataset, as text.
 */
import { utf8 } from "@holdfast/environment";

/** Values by key. In a list of changes, undefined is a deletion. */
export type Content = ReadonlyMap<string, string | undefined>;

interface Row {
  readonly key: Uint8Array;
  readonly value?: Uint8Array | undefined;
}

/** Characters of a value in a complaint. Values begin with their name. */
const SHOWN_LENGTH = 16;

export function textOf(value: Uint8Array | undefined): string | undefined {
  return value === undefined ? undefined : utf8.decode(value);
}

/**
 * Collects a scan. `pause` runs after each row, so that merges and destructions overtake the reader.
 *
 * @throws Error unless the keys rise.
 */
export async function collect(rows: AsyncIterable<Row>, pause?: () => Promise<void>): Promise<Content> {
  const content = new Map<string, string | undefined>();
  let last = "";
  for await (const row of rows) {
    const key = utf8.decode(row.key);
    if (key <= last) throw new Error(`a scan gave ${key} behind ${last}`);
    content.set(key, textOf(row.value));
    last = key;
    await pause?.();
  }
  return content;
}

/** Describes the first of `keys` whose values differ; undefined if none does. */
export function differenceOf(
  { found, expected }: { readonly found: Content; readonly expected: Content },
  keys: readonly string[] = [...expected.keys(), ...found.keys()],
): string | undefined {
  const key = keys.find((one) => found.get(one) !== expected.get(one));
  if (key === undefined) return undefined;
  const [is, was] = [found, expected].map((content) => content.get(key)?.slice(0, SHOWN_LENGTH) ?? "absent");
  return `${key} is ${is}, not ${was}`;
}
