/* Prints a decoded value as Node.js does, but with the text of each value of Temporal, which Node.js shows as empty. */
import { inspect, type InspectOptions } from "node:util";
import { kindOf } from "@holdfast/datasets/internal";
import { isTemporalType, temporalTextOf } from "@holdfast/values";

/** The text of a value of Temporal; undefined for any other value. */
export function textOfTemporal(value: unknown): string | undefined {
  const isTemporal = typeof value === "object" && value !== null && isTemporalType(kindOf(value));
  return isTemporal ? temporalTextOf(value)[1] : undefined;
}

/** The value must be the command's own, because its values of Temporal get a hidden method. */
export function inspected(value: unknown, options: InspectOptions): string {
  const parts = [value];
  while (parts.length > 0) {
    const part = parts.pop();
    if (typeof part !== "object" || part === null || ArrayBuffer.isView(part)) continue;
    const text = textOfTemporal(part);
    if (text !== undefined)
      Object.defineProperty(part, inspect.custom, {
        value: () => `${kindOf(part)} ${text}`,
        configurable: true,
      });
    for (const inner of part instanceof Map || part instanceof Set ? part : Object.values(part))
      parts.push(inner);
  }
  return inspect(value, options);
}
