/*
 * Says where datasets go. A pattern's path is replaced by its target, and what is below it keeps its place there.
 *
 * `<` alone fits every dataset. Its path is empty, and yet the first name is cut off: that is the pool, and the target has its own.
 * So datasets of two pools may meet in one place. That and other accidents only show in the list of datasets: checkDatasetMapping.
 */
import { checkFunction, described } from "@holdfast/environment/stable";
import { findPathProblem, findRule, isBelow, parseRules } from "./dataset-pattern.ts";
import { ReplicationError } from "./replication-error.ts";
import { checkTextList } from "./text-list.ts";

/** Returns the target path of a dataset, or undefined if the dataset is excluded. */
export type DatasetMapping = (path: string) => string | undefined;

/**
 * Parses a dataset mapping. Each pattern maps to a path at the target, or to "!" to exclude datasets.
 * A dataset that matches no pattern is also excluded. Paths begin with the pool.
 *
 * @example
 * const targetOf = parseDatasetMapping({ "pool/data<": "backup/data", "pool/data/tmp<": "!" });
 * targetOf("pool/data/home"); // "backup/data/home"
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_RULE`
 */
export function parseDatasetMapping(rules: Readonly<Record<string, string>>): DatasetMapping {
  const parsed = parseRules(rules, (value, fail) => {
    if (value === "!") return undefined;
    if (typeof value !== "string")
      throw fail(`${described(value)} must be a path at the target, or "!" for datasets that stay out`);
    const problem = findPathProblem(value);
    if (problem !== undefined) throw fail(`in its target ${JSON.stringify(value)}, ${problem}`);
    return value;
  });
  return (path) => {
    const rule = findRule(parsed, path);
    if (rule?.value === undefined) return undefined;
    const rest = rule.path === "" ? path.split("/").slice(1) : path.slice(rule.path.length + 1).split("/");
    return [rule.value, ...rest].filter((name) => name !== "").join("/");
  };
}

/**
 * Checks a mapping for these datasets. Each dataset needs its own target path, and may be below another dataset at the target only if it
 * is below that dataset at the source.
 *
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_RULE`, which names both datasets.
 */
export function checkDatasetMapping(mapping: DatasetMapping, paths: readonly string[]): void {
  checkFunction("mapping", mapping);
  checkTextList("paths", paths);
  const sources = new Map<string, string>();
  for (const path of paths) {
    const target = mapping(path);
    if (target === undefined) continue;
    const rival = sources.get(target);
    if (rival !== undefined && rival !== path)
      throw conflict(rival, path, `would both go to "${target}": map them to different places`);
    sources.set(target, path);
  }
  for (const [target, source] of sources) {
    const above = ancestorsOf(target).find((ancestor) => sources.has(ancestor));
    const host = above === undefined ? undefined : sources.get(above);
    if (host !== undefined && !isBelow(source, host))
      throw conflict(
        host,
        source,
        `would go to "${above}" and "${target}", one below the other, but are not so at the source: map them to places side by side`,
      );
  }
}

/** The nearest first. */
function ancestorsOf(path: string): readonly string[] {
  const names = path === "" ? [] : path.split("/");
  return names.map((_, index) => names.slice(0, names.length - 1 - index).join("/"));
}

function conflict(first: string, second: string, problem: string): ReplicationError {
  return new ReplicationError("ERR_HOLDFAST_REPLICATION_RULE", `"${first}" and "${second}" ${problem}`, {
    first,
    second,
  });
}
