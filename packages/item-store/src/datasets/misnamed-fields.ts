/*
 * Detects mistakes in arguments that would delete or visit more than the caller intended.
 *
 * Only own fields with a value count: an undefined field says nothing, and an inherited one belongs to the object's class.
 */
import type { Change, ScanOptions } from "./dataset.ts";

/** Other stores' names for bounds. Ignoring one would scan everything. */
const FOREIGN_OPTIONS: ReadonlyMap<string, keyof ScanOptions> = new Map([
  ...["gte", "gt", "start", "startKey", "begin", "min"].map((name) => [name, "from"] as const),
  ...["lte", "lt", "end", "endKey", "max"].map((name) => [name, "to"] as const),
  ["reverse", "isReverse"],
]);

/** @throws TypeError when the options name a bound as another store would. */
export function refuseForeignBounds(options: object): void {
  for (const name of ownFields(options)) {
    const meant = FOREIGN_OPTIONS.get(name);
    if (meant !== undefined) throw new TypeError(`options has no "${name}": "${meant}" is meant, it seems`);
  }
}

/** Values of `type` with which other stores mark a deletion. */
const DELETIONS: ReadonlySet<unknown> = new Set(["del", "delete"]);

/** @throws TypeError when a change has no value but an unknown field: a misnamed value must not delete its key. */
export function refuseMisnamedValue(name: string, change: Change): void {
  const isNamedDeletion = "type" in change && DELETIONS.has(change.type);
  for (const field of ownFields(change))
    if (field !== "key" && field !== "value" && !(field === "type" && isNamedDeletion))
      throw new TypeError(
        `${name} has no "value", which would delete its key, but a "${field}" that is not known`,
      );
}

function ownFields(given: object): readonly string[] {
  return Object.keys(given).filter((name) => Reflect.get(given, name) !== undefined);
}
