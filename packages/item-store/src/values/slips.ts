/*
 * Values that JSON turns into `{}` in silence. A promise in place of a value is refused. What is lost inside a value has always been
 * stored, so it is only warned of.
 */
import { described, visible, warnProgrammer } from "@holdfast/environment/internal";

const REMEDIES: ReadonlyMap<string, string> = new Map([
  ["Map", "convert it with Object.fromEntries"],
  ["Set", "convert it to an array"],
  ["Promise", "await it first"],
]);

/** Names of fields may be data, such as ids, and then have no end. */
const WARNED_FIELDS_MAX = 20;

/** The search reads getters again, which may lead in a circle this time. */
const DEPTH_MAX = 32;

const warnedFields = new Set<string>();

/** @throws TypeError, which calls the value `name`, if it is a promise or any other object with a method `then`. */
export function checkAwaited(name: string, value: unknown): void {
  if (isThenable(value)) throw new TypeError(`${name} must not be a promise: await it first`);
}

/** Warns of each `Map`, `Set` and promise in a value whose JSON is `text`: once in a process for each name of a field. */
export function warnOfLostFields(name: string, value: unknown, text: string): void {
  if (text.includes("{}") && warnedFields.size < WARNED_FIELDS_MAX) search(value, [name]);
}

function search(value: unknown, path: (string | number)[]): void {
  if (typeof value !== "object" || value === null || path.length > DEPTH_MAX) return;
  // Its author has chosen how it is stored.
  if (typeof Reflect.get(value, "toJSON") === "function") return;
  const kind = isThenable(value) ? "Promise" : String(Reflect.get(value, Symbol.toStringTag));
  if (REMEDIES.has(kind)) return warn(kind, path);
  for (const step of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    path.push(step);
    search(Reflect.get(value, step), path);
    path.pop();
  }
}

function warn(kind: string, path: readonly (string | number)[]): void {
  const field = described(path.findLast((step) => typeof step === "string"));
  if (warnedFields.has(field) || warnedFields.size >= WARNED_FIELDS_MAX) return;
  warnedFields.add(field);
  const place = path.map((step) => (isName(step) ? `.${step}` : `[${described(step)}]`)).join("");
  warnProgrammer(
    "value.field-lost",
    visible(`${place.slice(1)} is a ${kind}, which JSON stores as {}: ${REMEDIES.get(kind)}`),
  );
}

function isName(step: string | number): boolean {
  return typeof step === "string" && /^[a-z_$][\w$]{0,39}$/i.test(step);
}

function isThenable(value: unknown): boolean {
  const isObject = (typeof value === "object" && value !== null) || typeof value === "function";
  return isObject && typeof (value as { readonly then?: unknown }).then === "function";
}
