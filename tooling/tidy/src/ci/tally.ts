/*
 * What a step of `.ci/run` counts for. A step ends with `N passed, N failed[, N skipped]`, or else counts as one test. It names what it has
 * skipped in lines of `SKIP COUNT NAME[ # REASON]`. A skip is a failure unless `.ci/allowed-skips` has its name.
 */
import { stripVTControlCharacters } from "node:util";

export interface Tally {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** The failures that the step has not reported itself. */
  readonly complaints: readonly string[];
}

const CLOSING_LINE = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/gm;
const SKIP_LINE = /^SKIP (\d+) (.+?)(?: # (.*))?$/gm;
/** Stands in a suggested line if the test gave no reason. */
const NO_REASON = "REASON";

/** The names in lines of `NAME # REASON`. @throws {SyntaxError} for a line without a reason. */
export function parseAllowedSkips(text: string): ReadonlySet<string> {
  const lines = text.split("\n").map((line) => line.trim());
  const entries = lines.filter((line) => line !== "" && !line.startsWith("#"));
  return new Set(
    entries.map((entry) => {
      const [name = "", reason = NO_REASON] = entry.split(" # ");
      if (reason === NO_REASON) throw new SyntaxError(`.ci/allowed-skips gives no reason for: ${name}`);
      return name;
    }),
  );
}

/** Counts a step by all that it has printed, and by its exit status. */
export function tallyStep(output: string, status: number, allowed: ReadonlySet<string>): Tally {
  const text = stripVTControlCharacters(output);
  const closing = [...text.matchAll(CLOSING_LINE)].at(-1);
  const passed = Number(closing?.[1] ?? (status === 0 ? 1 : 0));
  let failed = Math.max(Number(closing?.[2] ?? 0), status === 0 ? 0 : 1);
  let skipped = 0;
  let unnamed = Number(closing?.[3] ?? 0);
  const complaints: string[] = [];
  const complain = (count: number, complaint: string): void => {
    failed += count;
    complaints.push(complaint);
  };

  for (const [, digits, name = "", reason = NO_REASON] of text.matchAll(SKIP_LINE)) {
    const count = Number(digits);
    const advice = "Provide what is missing, or add this line to .ci/allowed-skips:";
    unnamed -= count;
    if (allowed.has(name)) skipped += count;
    else complain(count, `${count} skipped. ${advice}\n${name} # ${reason}`);
  }
  if (unnamed > 0) complain(unnamed, `${unnamed} skipped without a line "SKIP COUNT NAME"`);
  if (passed + failed + skipped === 0) complain(1, "no test has run");
  return { passed, failed, skipped, complaints };
}
