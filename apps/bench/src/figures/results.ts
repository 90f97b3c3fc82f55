/* The runs whose figures the pages show. The folder `results` has the JSON of each. */
import { readFileSync } from "node:fs";
import type { Row } from "../contest.ts";
import type { Machine, SuiteReport } from "../report.ts";

/** The arguments of each run, by its name. */
export const RUNS: ReadonlyMap<string, string> = new Map([
  ["shop", "shop --quick"],
  ["usual", "mixes --mix 95-5 --mix puts --mix single-puts --mix transactions"],
  ["light", "light --quick"],
  ["open", "open --quick"],
  ["reports", "reports"],
  ["release", "release --quick"],
  ["features", "features --quick"],
  ["queue", "queue"],
  ["relaxed", "relaxed --quick"],
  ["failover", "failover --quick"],
  ["level", "level --quick"],
]);

/** What one run has measured, and where. */
export interface Result extends Machine {
  readonly rows: readonly Row[];
}

/** The file that has the JSON of a run. */
export function fileOf(run: string): URL {
  return new URL(`../../results/${run}.json`, import.meta.url);
}

/** The rows of a run whose names match. @throws RangeError if there is none. */
export function resultOf(run: string, names: RegExp = /^/): Result {
  const report: Machine & { suites: SuiteReport[] } = JSON.parse(readFileSync(fileOf(run), "utf8"));
  const rows = report.suites.flatMap((suite) => suite.rows).filter(({ row }) => names.test(row));
  if (rows.length === 0) throw new RangeError(`the run "${run}" has no row that matches ${String(names)}`);
  return { ...report, rows };
}

/** The fewest rounds behind a figure of the README. */
export const HEADLINE_ROUNDS_MIN = 3;

/** The row of a run for the README. @throws RangeError if there is none, or if it has too few rounds. */
export function headlineOf(run: string, name: string): Row {
  const found = resultOf(run).rows.find(({ row }) => row === name);
  if (found === undefined || found.runs < HEADLINE_ROUNDS_MIN)
    throw new RangeError(`the run "${run}" has no row "${name}" of ${HEADLINE_ROUNDS_MIN} rounds or more`);
  return found;
}

/** Two digits, because timings vary by a third. */
export function figureOf(value: number): string {
  return value.toLocaleString("en", { maximumSignificantDigits: 2 });
}

/** The name by which readers know a peer. */
export function productOf(peer: string): string {
  return peer.replace("better-sqlite3", "SQLite").replace("lmdb", "LMDB").replace(", fsync always", "");
}
