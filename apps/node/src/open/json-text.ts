/* The JSON of values and of the data of jobs. */
import { types } from "node:util";
import { wrongType } from "@holdfast/environment/internal";
import { checkAwaited, warnOfLostFields } from "@holdfast/item-store/internal";

/** @throws TypeError, which calls the value `name`, if JSON cannot hold it. */
export function jsonTextOf(value: unknown, name: string): string {
  checkAwaited(name, value);
  // JSON would silently turn these into null or {}.
  const isLost =
    typeof value === "number" ? !Number.isFinite(value) : types.isMap(value) || types.isSet(value);
  const text: string | undefined = isLost ? undefined : jsonOf(value, name);
  if (text === undefined) throw wrongType(name, "a value that JSON can hold", value);
  warnOfLostFields(name, value, text);
  return text;
}

function jsonOf(value: unknown, name: string): string {
  try {
    return JSON.stringify(value);
  } catch (cause) {
    const reason = String(Reflect.get(Object(cause), "message")).split("\n")[0];
    throw new TypeError(`${name} must be a value that JSON can hold: ${reason}`, { cause });
  }
}
