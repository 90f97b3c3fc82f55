/*
 * Detects mistakes in arguments that would delete or visit more than the caller intended.
 *
 * Only own fields with a value count: an undefined field says nothing, and an inherited one belongs to the object's class.
 */
import { checkUnknownFields } from "@holdfast/environment/internal";
import type { Change } from "../types/items.ts";
import { SCAN_OPTIONS } from "../handles/scan-options.ts";
import { isDeletionType } from "../lifetimes/lifetime-arguments.ts";

/** @throws TypeError when the options use another database's name for a bound. */
export function refuseForeignBounds(options: object): void {
  checkUnknownFields("options", options, SCAN_OPTIONS);
}

/** @throws TypeError when a change has no value but an unknown field: a misnamed value must not delete its key. */
export function refuseMisnamedValue(name: string, change: Change): void {
  const isNamedDeletion = "type" in change && isDeletionType(change.type);
  for (const field of ownFields(change))
    if (field !== "key" && field !== "value" && !(field === "type" && isNamedDeletion))
      throw new TypeError(
        `${name} has no "value", which would delete its key, but has the unknown field "${field}"`,
      );
}

function ownFields(given: object): readonly string[] {
  return Object.keys(given).filter((name) => Reflect.get(given, name) !== undefined);
}
