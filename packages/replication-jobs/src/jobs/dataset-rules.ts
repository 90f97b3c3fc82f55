/*
 * Rules that select datasets and map them to the target. A rule uses the full name of a dataset, as `zfs list` and the tables of this
 * command show it. The name can therefore be copied, and does not depend on the sides of the job. A dataset of a volume has the name
 * that `holdfast dataset list` shows; a URL and "#" before it are ignored.
 */
import type { DatasetEndpoint } from "@holdfast/environment";
import { parseDatasetFilter, parseDatasetMapping } from "@holdfast/replication";
import { UsageError } from "@holdfast/text";

/** Maps patterns to "ok" or true for included datasets, and to "!" or false for excluded ones. */
export type FilterRules = Readonly<Record<string, "ok" | "!" | boolean>>;

/** Maps patterns to a name at the target, or to "!". */
export type MappingRules = Readonly<Record<string, string>>;

/** The validated rules of a job. */
export interface DatasetRules {
  /** False selects only the source dataset, without the datasets below it. */
  readonly hasChildren: boolean;
  readonly filter: FilterRules | undefined;
  readonly mapping: MappingRules | undefined;
}

type Names = Pick<DatasetEndpoint, "nameOf">;

/** The rules of a job for two sides that are open. */
export interface DatasetChoice {
  isIncluded(path: string): boolean;
  /** Path below the target's root; undefined leaves the dataset out. */
  targetOf(path: string): string | undefined;
  /** Rules that matched no dataset. This is usually a typo, and the datasets that the rule should exclude are sent. */
  unusedRules(): readonly string[];
}

/**
 * Names of btrfs begin with a slash, which patterns don't have.
 *
 * @throws ReplicationError that names the rule.
 */
export function readFilterRules(rules: FilterRules): FilterRules {
  const plain = withPlainNames(rules);
  parseDatasetFilter(plain);
  return plain;
}

/** The same for rules that say where datasets go. @throws ReplicationError that names the rule. */
export function readMappingRules(rules: MappingRules): MappingRules {
  const plain = Object.fromEntries(
    Object.entries(withPlainNames<unknown>(rules)).map(([pattern, place]) => [
      pattern,
      // The parser below refuses what is no text.
      typeof place === "string" ? plainName(place) : (place as string),
    ]),
  );
  parseDatasetMapping(plain);
  return plain;
}

/** Applies the rules of a job to its sides. Without a target, a mapping may lead anywhere. */
export function chooseDatasets(
  rules: DatasetRules,
  source: DatasetEndpoint,
  target: Names = { nameOf: (path) => path },
): DatasetChoice {
  if (source.volume !== undefined)
    return chooseByName(rules, namesWithoutUrl(source), namesWithoutUrl(target));
  return chooseByName(rules, source, target);
}

function chooseByName(
  { hasChildren, filter, mapping }: DatasetRules,
  source: Names,
  target: Names,
): DatasetChoice {
  const isMeant = filter === undefined ? () => true : parseDatasetFilter(filter);
  const placeOf = mapping === undefined ? undefined : parseDatasetMapping(mapping);
  const unused = new Map(
    [...new Set([...Object.keys(filter ?? {}), ...Object.keys(mapping ?? {})])].map((pattern) => [
      pattern,
      parseDatasetFilter({ [pattern]: true }),
    ]),
  );
  return {
    isIncluded(path) {
      const name = plainName(source.nameOf(path));
      for (const [pattern, fits] of unused) if (fits(name)) unused.delete(pattern);
      return (hasChildren || path === "") && isMeant(name);
    },
    targetOf(path) {
      if (placeOf === undefined) return path;
      const place = placeOf(plainName(source.nameOf(path)));
      return place === undefined ? undefined : pathBelow(target, place);
    },
    unusedRules: () => [...unused.keys()],
  };
}

/** The path of a name below an endpoint's root. */
function pathBelow(target: Names, name: string): string {
  const below = plainName(target.nameOf("x")).slice(0, -1);
  if (name.startsWith(below)) return name.slice(below.length);
  if (`${name}/` === below) return "";
  throw new UsageError(
    `the mapping leads to "${name}", which is not below the target ${target.nameOf("")}: write "${below}${name}", or choose a target above both`,
  );
}

function namesWithoutUrl(side: Names): Names {
  return { nameOf: (path) => withoutUrl(side.nameOf(path)) };
}

/** Rules for a volume, whose names may have been copied from a table of this command. */
export function withoutUrls<T extends FilterRules | MappingRules>(rules: T): T {
  const entries = Object.entries(rules).map(([pattern, value]) => [
    withoutUrl(pattern),
    typeof value === "string" ? withoutUrl(value) : value,
  ]);
  // Each value keeps its type.
  return Object.fromEntries(entries) as T;
}

function withoutUrl(name: string): string {
  return name.slice(name.lastIndexOf("#") + 1);
}

function withPlainNames<T>(rules: Readonly<Record<string, T>>): Readonly<Record<string, T>> {
  return Object.fromEntries(Object.entries(rules).map(([pattern, value]) => [plainName(pattern), value]));
}

function plainName(name: string): string {
  return name.startsWith("/") ? name.slice(1) : name;
}
