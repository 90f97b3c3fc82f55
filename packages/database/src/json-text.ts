/* The JSON of values and of the data of jobs. */
import { types } from "node:util";
import { wrongType } from "@holdfast/environment/internal";
import { checkAwaited, jsonOf } from "@holdfast/item-store/internal";

/**
 * Serializes a value as JSON. `name` identifies it in error messages.
 * @throws TypeError if JSON cannot represent the value.
 */
export function jsonTextOf(value: unknown, name: string): string {
  checkAwaited(name, value);
  // JSON would turn these into null or {}.
  const isLost =
    typeof value === "number" ? !Number.isFinite(value) : types.isMap(value) || types.isSet(value);
  if (isLost) throw wrongType(name, "a value that JSON can hold", value);
  return jsonOf(name, value);
}
