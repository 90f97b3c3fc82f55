/*
 * Rules that say which snapshots stay, as people write them on a command line and in a configuration:
 *
 *   last:30                                  the newest 30
 *   grid:1x6h(keep=all) | 14x3h | 21x1d      fewer with age
 *   regex:^manual_                           those with such a name
 *   not-regex:^tmp_                          those without such a name
 */
import type { ReplicationError } from "../replication-error.ts";
import { ruleError } from "../rule-error.ts";
import { checkTextList } from "../text-list.ts";
import { keptByGrid, parseGrid } from "./grid.ts";
import type { AgedSnapshot } from "./snapshot-ages.ts";

/** A rule that keeps snapshots; {@link parseKeepRules} makes them. */
export interface KeepRule {
  /** The rule as it was written. */
  readonly text: string;
  /** Selects the snapshots to keep. It receives all snapshots, oldest first. */
  readonly choose: (snapshots: readonly AgedSnapshot[]) => readonly AgedSnapshot[];
}

type Choice = KeepRule["choose"];

type Fail = (problem: string, options?: ErrorOptions) => ReplicationError;

const kinds: Readonly<Record<string, (value: string, fail: Fail) => Choice>> = {
  last: parseLast,
  grid: (value, fail) => {
    const grid = parseGrid(value, fail);
    return (snapshots) => keptByGrid(grid, snapshots);
  },
  regex: (value, fail) => {
    const pattern = parseRegex(value, fail);
    return (snapshots) => snapshots.filter(({ version }) => pattern.test(version.name));
  },
  "not-regex": (value, fail) => {
    const pattern = parseRegex(value, fail);
    return (snapshots) => snapshots.filter(({ version }) => !pattern.test(version.name));
  },
};

/**
 * Reads rules for {@link planPruning}.
 *
 * @example
 * parseKeepRules(["last:10", "grid:24x1h | 30x1d | 12x30d", "regex:^manual_"]);
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_RULE`
 */
export function parseKeepRules(texts: readonly string[]): readonly KeepRule[] {
  checkTextList("texts", texts);
  return texts.map(parseKeepRule);
}

function parseKeepRule(text: string): KeepRule {
  const fail: Fail = (problem, options) => ruleError(text, problem, options);
  const colon = text.indexOf(":");
  const kind = text.slice(0, Math.max(0, colon)).trim();
  if (!Object.hasOwn(kinds, kind))
    throw fail(
      `must begin with ${Object.keys(kinds)
        .map((known) => `"${known}:"`)
        .join(", ")}, as in "last:30"`,
    );
  const choose = kinds[kind]?.(text.slice(colon + 1), fail);
  return { text, choose: choose as Choice };
}

function parseLast(value: string, fail: Fail): Choice {
  const count = Number(value);
  if (!/^\s*\d+\s*$/.test(value) || count === 0)
    throw fail(`"${value}" must be the number of snapshots to keep, at least 1`);
  return (snapshots) => snapshots.slice(-count);
}

function parseRegex(value: string, fail: Fail): RegExp {
  if (value === "") throw fail('needs a regular expression after the colon, as in "regex:^manual_"');
  try {
    return new RegExp(value);
  } catch (cause) {
    throw fail(`"${value}" is not a JavaScript regular expression: ${(cause as Error).message}`, { cause });
  }
}
