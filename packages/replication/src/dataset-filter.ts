import { described } from "@holdfast/environment/stable";
import { findRule, parseRules } from "./dataset-pattern.ts";

/**
 * Parses a dataset filter. Each pattern maps to "ok" or true to include datasets, or to "!" or false to exclude them.
 * A dataset that matches no pattern is excluded.
 *
 * @example
 * const isIncluded = parseDatasetFilter({ "pool/data<": "ok", "pool/data/tmp<": "!" });
 * isIncluded("pool/data/home"); // true
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_RULE`
 */
export function parseDatasetFilter(
  rules: Readonly<Record<string, "ok" | "!" | boolean>>,
): (path: string) => boolean {
  const parsed = parseRules(rules, (value, fail) => {
    if (value === "ok" || value === true) return true;
    if (value === "!" || value === false) return false;
    throw fail(`${described(value)} must be "ok" for datasets that are meant, or "!" for others`);
  });
  return (path) => findRule(parsed, path)?.value ?? false;
}
