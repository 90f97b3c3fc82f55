/*
 * How often each function ran, from the files that Node.js writes to `NODE_V8_COVERAGE`.
 */
import { readdir, readFile } from "node:fs/promises";
import type { Profiler } from "node:inspector";
import { join } from "node:path";

/** The runs of each function. It has one entry for all main threads, and one for all other threads. */
export type Coverage = ReadonlyMap<string, number>;

/** The measuring program and its channel to the suite. */
const UNCOUNTED = /^node:internal\/child_process|\/functions\/writer-process\.js$/;

/** Adds up the files of all threads. */
export async function readCoverage(folder: string): Promise<Coverage> {
  const coverage = new Map<string, number>();
  for (const file of await readdir(folder)) {
    const thread = file.endsWith("-0.json") ? "main" : "other";
    const { result } = JSON.parse(
      await readFile(join(folder, file), "utf8"),
    ) as Profiler.TakePreciseCoverageReturnType;
    for (const { url, functions } of result.filter((script) => !UNCOUNTED.test(script.url)))
      for (const { startOffset, count } of functions.flatMap(({ ranges }) => ranges.slice(0, 1))) {
        const name = `${thread} ${url} ${startOffset}`;
        coverage.set(name, (coverage.get(name) ?? 0) + count);
      }
  }
  return coverage;
}

/** The number of functions that ran at least once for every two calls by which the long run exceeds the short one. */
export function countRegular(
  { short, long }: Readonly<Record<"short" | "long", Coverage>>,
  addedCalls: number,
): number {
  return [...long].filter(([name, count]) => count - (short.get(name) ?? 0) >= addedCalls / 2).length;
}
