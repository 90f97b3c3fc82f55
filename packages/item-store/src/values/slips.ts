/*
 * Detects values that an encoding would silently change. A promise in place of a value is rejected. A loss inside a value causes only a
 * warning, because the program may not need that part.
 */
import { described, visible, warnProgrammer } from "@holdfast/environment/internal";

/** The name of a value, and the names and indexes that lead to one of its fields. */
export type FieldPath = readonly (string | number)[];

/** The maximum number of warnings. Field names may be data, such as ids, so their number is unbounded. */
const WARNED_FIELDS_MAX = 20;

/** A message shows this many steps from each end of a long path. */
const SHOWN_STEPS = 6;

const warnedFields = new Set<string>();

/** @throws TypeError, which calls the value `name`, if it is a promise or any other object with a method `then`. */
export function checkAwaited(name: string, value: unknown): void {
  if (isThenable(value)) throw new TypeError(`${name} must not be a promise: await it first`);
}

/** Warns that a field will not come back as it is: once in a process for each name of a field and each loss. `loss` continues the sentence. */
export function warnOfLoss(path: FieldPath, loss: string): void {
  if (warnedFields.size >= WARNED_FIELDS_MAX) return;
  const field = described(path.findLast((step) => typeof step === "string")) + loss;
  if (warnedFields.has(field)) return;
  warnedFields.add(field);
  warnProgrammer("value.field-lost", `${placeOf(path)} ${visible(loss)}`);
}

/** A path as a program would write it, such as `value.users[0]`. */
export function placeOf(path: FieldPath): string {
  const steps = path.map((step) => (isName(step) ? `.${step}` : `[${described(step)}]`));
  if (steps.length > 2 * SHOWN_STEPS) steps.splice(SHOWN_STEPS, steps.length - 2 * SHOWN_STEPS, "…");
  return visible(steps.join("").slice(1));
}

/** True for a promise, and for any other object with a method `then`. */
export function isThenable(value: unknown): boolean {
  const isObject = (typeof value === "object" && value !== null) || typeof value === "function";
  return isObject && typeof (value as { readonly then?: unknown }).then === "function";
}

function isName(step: string | number): boolean {
  return typeof step === "string" && /^[a-z_$][\w$]{0,39}$/i.test(step);
}
