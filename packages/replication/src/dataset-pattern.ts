/*
 * Patterns for datasets: a path for one dataset, or a path and `<` for that one and all below it. `<` alone is every dataset.
 *
 * Where several patterns fit, the most specific one counts: a path before any `<`, and a longer path before a shorter one. A path
 * that can't be one of a dataset fits no pattern: what is asked may come from another machine.
 */
import { objectWith, wrongType } from "@holdfast/environment/stable";
import type { ReplicationError } from "./replication-error.ts";
import { ruleError } from "./rule-error.ts";

/** A pattern and what it leads to. */
export interface DatasetRule<T> {
  /** The path without its `<`. */
  readonly path: string;
  /** True with `<`: all below it are meant, too. */
  readonly hasBelow: boolean;
  readonly value: T;
}

/**
 * Reads rules that are written as one object, `{ "pool/data<": … }`.
 *
 * @param parseValue - Reads what a rule leads to; `fail` makes the error for it.
 * @returns The rules, the most specific first.
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_RULE`
 */
export function parseRules<T>(
  rules: unknown,
  parseValue: (value: unknown, fail: (problem: string) => ReplicationError) => T,
): readonly DatasetRule<T>[] {
  objectWith()("rules", rules);
  return Object.entries(rules as Readonly<Record<string, unknown>>)
    .map(([pattern, value]) => ({
      ...parsePattern(pattern),
      value: parseValue(value, (problem) => ruleError(pattern, problem)),
    }))
    .toSorted((a, b) => Number(a.hasBelow) - Number(b.hasBelow) || b.path.length - a.path.length);
}

/** The rule that counts for a dataset; undefined if none fits. */
export function findRule<T>(rules: readonly DatasetRule<T>[], path: string): DatasetRule<T> | undefined {
  if (typeof path !== "string") throw wrongType("path", "a string", path);
  if (emptyName.test(path) || relativeName.test(path)) return undefined;
  return rules.find((rule) => path === rule.path || (rule.hasBelow && isBelow(path, rule.path)));
}

/** True if the first dataset stands somewhere below the second. All others stand below the root, which is "". */
export function isBelow(path: string, ancestor: string): boolean {
  return ancestor === "" ? path !== "" : path.startsWith(`${ancestor}/`);
}

/** What is wrong with a path that a person wrote, where, and what would be right; undefined if it is good. */
export function findPathProblem(path: string): string | undefined {
  for (const { fault, explain } of pathFaults) {
    const index = path.search(fault);
    if (index >= 0) return `${JSON.stringify(path[index])} at character ${index + 1} ${explain(path, index)}`;
  }
  return undefined;
}

/** A slash with nothing before or behind it. */
const emptyName = /^\/|\/(?=\/|$)/;

/** "." and "..": they could lead out of where a dataset was allowed. */
const relativeName = /(?<=^|\/)\.\.?(?=\/|$)/;

interface PathFault {
  readonly fault: RegExp;
  readonly explain: (path: string, index: number) => string;
}

/** Names may have spaces, colons, dots, dashes and letters of all languages. The first fault that is found is told. */
const pathFaults: readonly PathFault[] = [
  { fault: /</, explain: () => 'is out of place: only a pattern has a "<", and only one, at its end' },
  {
    fault: /[*?]/,
    explain: (path, index) => {
      const parent = path.slice(0, Math.max(0, path.lastIndexOf("/", index)));
      return `is not a wildcard: write "${parent}<" for ${parent === "" ? "all datasets" : `${parent} and all below it`}`;
    },
  },
  // At the start of a name it is one: people call subvolumes "@home".
  {
    fault: /(?<=[^/])[@#]/,
    explain: (path, index) => `begins the name of a version: write "${path.slice(0, index)}" for its dataset`,
  },
  { fault: /[>|\p{Cc}]/u, explain: () => "is not allowed in a dataset's name: leave it out" },
  {
    fault: emptyName,
    explain: (path) => `has no name beside it: write "${path.split("/").filter(Boolean).join("/")}"`,
  },
  {
    fault: relativeName,
    explain: () => "begins a name that leads elsewhere: write the whole path instead",
  },
];

function parsePattern(text: string): Pick<DatasetRule<never>, "path" | "hasBelow"> {
  const hasBelow = text.endsWith("<");
  const path = hasBelow ? text.slice(0, -1) : text;
  const problem = findPathProblem(path);
  if (problem !== undefined) throw ruleError(text, problem);
  return { path, hasBelow };
}
