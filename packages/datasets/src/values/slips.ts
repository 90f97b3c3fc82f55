/* Names the field of a value that an encoding refuses, and refuses a promise in place of a value. */
import { described, visible } from "@holdfast/environment/internal";

/** The name of a value, and the names and indexes that lead to one of its fields. */
export type FieldPath = readonly (string | number)[];

/** A message shows this many steps from each end of a long path. */
const SHOWN_STEPS = 6;

/** @throws TypeError, which calls the value `name`, if it is a promise or any other object with a method `then`. */
export function checkAwaited(name: string, value: unknown): void {
  if (isThenable(value)) throw new TypeError(`${name} must not be a promise: await it first`);
}

/** A path as a program would write it, such as `value.users[0]`. */
export function placeOf(path: FieldPath): string {
  const steps = path.map((step) => (isName(step) ? `.${step}` : `[${described(step)}]`));
  if (steps.length > 2 * SHOWN_STEPS) steps.splice(SHOWN_STEPS, steps.length - 2 * SHOWN_STEPS, "…");
  return visible(steps.join("").slice(1));
}

/** True for a promise, and for any other object with a method `then`. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  const isObject = (typeof value === "object" && value !== null) || typeof value === "function";
  return isObject && typeof (value as { readonly then?: unknown }).then === "function";
}

function isName(step: string | number): boolean {
  return typeof step === "string" && /^[a-z_$][\w$]{0,39}$/i.test(step);
}
