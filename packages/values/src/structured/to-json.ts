/* Finds the `toJSON` by which a class or an object defines its stored form. */
import { kindOf } from "@holdfast/datasets/internal";
import { isTemporalType } from "../temporal.ts";

/** The built-in classes whose prototypes stand directly below `Object.prototype`, and which the encoding stores or refuses by itself. */
const BUILT_IN: ReadonlySet<string> = new Set([
  "Array",
  "ArrayBuffer",
  "Date",
  "Error",
  "Map",
  "Promise",
  "RegExp",
  "Set",
]);

/** The method, unless it is that of a built-in prototype, or a program has added it to one. It works across realms. */
export function ownToJsonOf(value: object): ((key: string) => unknown) | undefined {
  if (!("toJSON" in value) || ArrayBuffer.isView(value)) return undefined;
  let holder: object | null = value;
  while (holder !== null && !Object.hasOwn(holder, "toJSON")) holder = Reflect.getPrototypeOf(holder);
  if (holder !== null && holder !== value && isBuiltIn(holder, value)) return undefined;
  const { toJSON } = value;
  return typeof toJSON === "function" ? (key) => Reflect.apply(toJSON, value, [key]) : undefined;
}

function isBuiltIn(prototype: object, instance: object): boolean {
  if (Object.hasOwn(prototype, Symbol.toStringTag) && isTemporalType(kindOf(instance))) return true;
  const base = Reflect.getPrototypeOf(prototype);
  // A class may derive from an object without a prototype. Only `Object.prototype` has this method of its own.
  if (base === null) return Object.hasOwn(prototype, "isPrototypeOf");
  return BUILT_IN.has(kindOf(instance)) && Reflect.getPrototypeOf(base) === null;
}
