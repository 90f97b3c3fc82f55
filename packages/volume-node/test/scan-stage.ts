/* Items for tests of long scans. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Change, Entry } from "@holdfast/item-store";

/** More than one answer of any member has. */
export const KEYS_COUNT = 3000;

/** One batch that gives all keys a value of this generation. The keys have many first bytes. */
export function generation(name: string): readonly Change[] {
  return Array.from({ length: KEYS_COUNT }, (_, index) => ({
    key: `${String.fromCodePoint(97 + (index % 26))}/${index}`,
    value: name.padEnd(400),
  }));
}

/** How many items each generation has. `between` runs after the first page. */
export async function tally(
  pages: AsyncIterable<readonly Entry[]>,
  between: () => unknown = () => {},
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  let isFirst = true;
  for await (const page of pages) {
    for (const { value } of page) {
      const name = Buffer.from(value).toString().trim();
      counts[name] = (counts[name] ?? 0) + 1;
    }
    if (isFirst) await between();
    isFirst = false;
  }
  return counts;
}

/** Runs the garbage collector. */
export function collectGarbage(): void {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
}
