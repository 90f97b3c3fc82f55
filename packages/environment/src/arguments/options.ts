/*
 * The last argument of a public call: its options.
 *
 * What a caller says is done or refused, so each unknown name is refused. Only own fields with a value count as unknown: an undefined
 * field says nothing, and an inherited one belongs to the object's class.
 */
import { checkOptions, checkSignal, described, type OptionChecks, wrongType } from "./arguments.ts";
import { isMisspelling, synonymOf } from "./option-names.ts";

/** The options of a call whose only option is `signal`. */
export interface SignalOptions {
  /** Cancels the call. */
  readonly signal?: AbortSignal | undefined;
}

/** The checks of {@link SignalOptions}. */
export const SIGNAL_OPTIONS: OptionChecks<SignalOptions> = { signal: checkSignal };

/** Objects that keep their content elsewhere than in fields, and would pass for empty options. */
const CONTAINER_TAG = /^\[object (.*Array(Buffer)?|DataView|Date|Map|Promise|RegExp|Set)\]$/;

/**
 * A checked copy of a call's options.
 *
 * @param name - The name of the argument in error messages.
 * @throws TypeError or RangeError that names the option.
 */
export function optionsOf<T extends object>(
  given: T | undefined,
  checks: OptionChecks<T>,
  name: string = "options",
): T {
  const fields = fieldsOf(name, given, checks);
  const own = knownOptions(name, fields, checks);
  checkUnknownFields(name, fields, checks);
  return own;
}

/**
 * Like {@link optionsOf}, but faster, for the many elements of a batch. A literal with only known fields is
 * returned without a copy, so the caller must read each field once, and check its value.
 */
export function knownFieldsOf<T extends object>(given: T, checks: OptionChecks<T>, name: string): T {
  return isLiteralOf(given, checks) ? given : optionsOf(given, checks, name);
}

/** The signal of a call that has no other options. Without options it allocates nothing, so warm reads can afford it. */
export function signalOf(given: SignalOptions | undefined): AbortSignal | undefined {
  if (given === undefined) return undefined;
  const { signal } = knownFieldsOf(given, SIGNAL_OPTIONS, "options");
  checkSignal("signal", signal);
  return signal;
}

/** Refuses each field of the argument `name` that `known` lacks, as {@link optionsOf} does. It checks no values. */
export function checkUnknownFields(name: string, fields: object, known: object): void {
  for (const field in fields)
    if (
      !Object.hasOwn(known, field) &&
      Object.hasOwn(fields, field) &&
      Reflect.get(fields, field) !== undefined
    )
      throw refusal(name, field, known);
}

function fieldsOf(name: string, given: unknown, known: object): object {
  if (given === undefined) return {};
  if (typeof given === "object" && given !== null && !isContainer(given)) return given;
  const example = typeof given === "string" && "prefix" in known ? "prefix" : "signal";
  throw wrongType(name, name === "options" ? `an object such as { ${example} }` : "an object", given);
}

function isLiteralOf(given: unknown, known: object): boolean {
  if (typeof given !== "object" || given === null || Object.getPrototypeOf(given) !== Object.prototype)
    return false;
  for (const field in given) if (!Object.hasOwn(known, field)) return false;
  return true;
}

/** A signal counts too. It is known by its field, because a polyfill has no tag. */
function isContainer(given: object): boolean {
  if (Object.getPrototypeOf(given) === Object.prototype) return false;
  return "aborted" in given || CONTAINER_TAG.test(Object.prototype.toString.call(given));
}

/**
 * Copies the known options from `fields` and checks the copy. Each is read once, so a getter cannot give the call
 * another value than the checked one.
 */
function knownOptions<T>(name: string, fields: object, checks: OptionChecks<T>): T {
  const own: Record<string, unknown> = {};
  for (const option in checks) {
    const value: unknown = Reflect.get(fields, option);
    if (value !== undefined) own[option] = value;
  }
  checkOptions<Record<string, unknown>>(name, own, checks);
  // The cast is safe: each field has passed its check for T.
  return own as T;
}

function refusal(name: string, field: string, known: object): TypeError {
  const names = Object.keys(known);
  const meant = synonymOf(field, names) ?? names.find((other) => isMisspelling(field, other));
  const advice = meant === undefined ? `it takes ${names.join(", ")}` : `did you mean "${meant}"?`;
  return new TypeError(`${name} has no ${described(field)}: ${advice}`);
}
