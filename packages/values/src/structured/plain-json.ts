/*
 * Tells whether `JSON.stringify` keeps a value as it is. Most values are such, and need no copy then.
 *
 * The pass runs no code of the program: a getter or a `toJSON` may give something else the second time.
 */
import { getterOf, isPlain, kindOf } from "@holdfast/datasets/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";

/** The pass must not overflow the stack. A deeper value may be a cycle. */
const DEPTH_MAX = 2000;

/** True for a value of literals, arrays, texts, booleans, null and finite numbers that a volume may hold. A field may be undefined. */
export function isPlainJson(value: unknown): boolean {
  return !Number.isNaN(roomAfter(value, LONG_VALUE_BYTES_MAX, 0, undefined));
}

/**
 * What is left of `room` after a lower bound of the value's length. NaN if the value is not plain, or if no room is left.
 *
 * @param ancestor - The last ancestor whose depth is a power of two. A cycle soon meets it again (Brent's method).
 */
function roomAfter(value: unknown, room: number, depth: number, ancestor: unknown): number {
  if (typeof value === "string") return value.length <= room ? room - value.length : Number.NaN;
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0) ? room : Number.NaN;
  if (typeof value === "boolean" || value === null) return room;
  if (typeof value !== "object" || value === ancestor || depth > DEPTH_MAX || "toJSON" in value)
    return Number.NaN;
  const above = (depth & (depth - 1)) === 0 ? value : ancestor;
  if (Array.isArray(value)) {
    let left = room - value.length;
    for (let index = 0; index < value.length && left >= 0; index += 1)
      left = roomAfter(value[index], left, depth + 1, above);
    return left >= 0 ? left : Number.NaN;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype && !isOtherLiteral(value)) return Number.NaN;
  let left = room;
  for (const name of Object.keys(value)) {
    if (getterOf.call(value, name) !== undefined) return Number.NaN;
    const part = (value as Readonly<Record<string, unknown>>)[name];
    if (part !== undefined) left = roomAfter(part, left - name.length - 1, depth + 1, above);
    if (!(left >= 0)) return Number.NaN;
  }
  return left;
}

/** True for a literal of another realm, and for one without a prototype. */
function isOtherLiteral(value: object): boolean {
  return kindOf(value) === "Object" && isPlain(value) && !JSON.isRawJSON(value);
}
