/*
 * Compares two decoded values. The order of an object's fields does not count. The order of a Map or a Set does, like that of an array.
 *
 * It takes any depth and cycles, which a program's own codec may decode.
 */
import { equalBytes } from "@holdfast/wire-format/internal";
import { hidesState, isPlain, kindOf } from "./kinds.ts";

/** "alike": equal in all that can be seen, but with instances of classes. "unknown": some of those hide their state. */
export type Likeness = "same" | "alike" | "unknown" | "different";

/** Compares two values deeply. */
export function likenessOf(first: unknown, second: unknown): Likeness {
  const pairs: (readonly [unknown, unknown])[] = [[first, second]];
  const compared = new Map<object, Set<object>>();
  let likeness: Likeness = "same";
  for (let pair = pairs.pop(); pair !== undefined; pair = pairs.pop()) {
    const [one, other] = pair;
    // NaN equals itself, and -0 equals 0.
    if (one === other || Object.is(one, other)) continue;
    if (!isObject(one) || !isObject(other)) return "different";
    const partners = compared.get(one) ?? new Set();
    if (partners.has(other)) continue;
    compared.set(one, partners.add(other));
    if (Object.getPrototypeOf(one) !== Object.getPrototypeOf(other)) return "different";
    const [bytes, otherBytes] = [viewBytes(one), viewBytes(other)];
    if (bytes !== undefined && otherBytes !== undefined) {
      if (equalBytes(bytes, otherBytes)) continue;
      return "different";
    }
    const names = Object.keys(one);
    if (names.length !== Object.keys(other).length || !names.every((name) => Object.hasOwn(other, name)))
      return "different";
    pairs.push([contentOf(one), contentOf(other)]);
    for (const name of names) pairs.push([Reflect.get(one, name), Reflect.get(other, name)]);
    // The text of a value of Temporal shows its state.
    if (likeness !== "unknown" && !isPlain(one) && !kindOf(one).startsWith("Temporal."))
      likeness = hidesState(one) ? "unknown" : "alike";
  }
  return likeness;
}

/** The internal content of an object apart from its fields, such as the entries of a Map. */
function contentOf(value: object): unknown {
  const kind = kindOf(value);
  if (Array.isArray(value)) return value.length;
  // `kind` identifies the class, so the casts are safe.
  if (kind === "Map" || kind === "Set") return [...(value as Iterable<unknown>)];
  if (kind === "RegExp" || kind === "Error") return (value as RegExp | Error).toString();
  const toJson: unknown = Reflect.get(value, "toJSON");
  if (typeof toJson === "function" && !isPlain(value)) return Reflect.apply(toJson, value, [""]);
  // A Date or a boxed value gives its primitive.
  const primitive: unknown = kind === "Object" ? undefined : value.valueOf();
  return primitive === value ? undefined : primitive;
}

function viewBytes(value: object): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  // `kindOf` identifies the class, so the cast is safe.
  return kindOf(value) === "ArrayBuffer" ? new Uint8Array(value as ArrayBuffer) : undefined;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
