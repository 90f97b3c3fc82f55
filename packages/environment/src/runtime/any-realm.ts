/*
 * Recognises built-in objects of any realm.
 *
 * Jest runs a module in a `vm` context with an `Error` of its own, while `node:fs` throws the process's. `instanceof` knows only one of the
 * two, so the linter refuses it for these classes.
 */

const ERROR_TAGS: ReadonlySet<string> = new Set(["[object Error]", "[object DOMException]"]);

/** True for an error of any realm. */
export function isError(value: unknown): value is Error {
  // oxlint-disable-next-line unicorn/no-instanceof-builtins -- an error with a tag of its own is known by its class only
  return value instanceof Error || ERROR_TAGS.has(Object.prototype.toString.call(value));
}

/** True for a `RangeError` of any realm. */
export function isRangeError(value: unknown): value is RangeError {
  return descendsFrom(value, "RangeError");
}

/** True for a `TypeError` of any realm. */
export function isTypeError(value: unknown): value is TypeError {
  return descendsFrom(value, "TypeError");
}

/** By its classes, since a subclass may give its errors another name. */
function descendsFrom(value: unknown, name: string): boolean {
  if (!isError(value)) return false;
  for (let kind = Reflect.getPrototypeOf(value); kind !== null; kind = Reflect.getPrototypeOf(kind))
    if (Reflect.get(kind, "name") === name) return true;
  return false;
}

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

/** The code of an error of Holdfast or of the system, of whichever realm. */
export function codeOf(error: unknown): string | undefined {
  const code: unknown = Reflect.get(Object(error), "code");
  return typeof code === "string" ? code : undefined;
}

/** True if `error` has one of these codes. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  const code = codeOf(error);
  return code !== undefined && codes.includes(code);
}
