/*
 * Checks of the arguments of public calls.
 *
 * Types do not exist at run time, and a value of the wrong type causes harm far from the call: a number has no length, so a loop over its
 * bytes does nothing or never ends. Each check takes the argument's name and value. It throws a TypeError for the wrong type and a
 * RangeError for an invalid value of the right type. The message starts with the name and describes the value.
 *
 * The checks avoid `instanceof`, so they accept values from another realm (a `vm` context, a test runner).
 */
import { CancelledError } from "../errors/holdfast-error.ts";
import { pooledCopy, pooledText } from "./byte-pool.ts";
import { isMisspelling } from "./option-names.ts";
import { withoutSecrets } from "../privacy/secrets.ts";
import { utf8 } from "../runtime/web-globals.ts";

/** Throws if `value` is not valid for the argument called `name`. */
export type Check = (name: string, value: unknown) => void;

/** A check for each option of `T`, so that the compiler asks for one when an option is added. */
export type OptionChecks<T> = { readonly [K in keyof T]-?: Check };

/** The greatest number of 64 bits. */
export const U64_MAX: bigint = (1n << 64n) - 1n;

/** Longest text that a message repeats. */
const QUOTED_LENGTH_MAX = 40;

const typedArrayTag = Object.getOwnPropertyDescriptor(
  Object.getPrototypeOf(Uint8Array.prototype),
  Symbol.toStringTag,
) as { readonly get: { call(value: unknown): string | undefined } };

/** Names the kind of any typed array, whatever realm or subclass it is of; gives undefined for everything else. */
const typedArrayKind = typedArrayTag.get;

/**
 * Runs `make` now, and returns a function that gives its result or throws its error. Generators use it to capture their arguments at the
 * call but report errors with the first item.
 */
export function keepOutcome<T>(make: () => T): () => T {
  try {
    const value = make();
    return () => value;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}

/** The error for a value of the wrong kind; `expected` is what would do, as in "a string". */
export function wrongType(name: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${name} must be ${expected}, not ${described(value)}`);
}

/** The error for a value that is out of range; `expected` is what would do, as in "1 to 64". */
export function outOfRange(name: string, expected: string, value: unknown): RangeError {
  return new RangeError(`${name} must be ${expected}, not ${described(value)}`);
}

/** True for a `Uint8Array` of any realm, including a `Buffer`. */
export function isBytes(value: unknown): value is Uint8Array {
  return typedArrayKind.call(value) === "Uint8Array";
}

/** Accepts a `Uint8Array`, including a `Buffer`, unless its memory was transferred. */
export function checkBytes(
  name: string,
  value: unknown,
  expected: string = "a Uint8Array",
): asserts value is Uint8Array {
  if (!isBytes(value)) throw wrongType(name, expected, value);
  if (value.length === 0) checkAttached(name, value);
}

/** The same check for an argument that holds a secret and is no string. Its error does not quote a string, which is probably the secret. */
export function secretly(check: Check, expected: string): Check {
  return (name, value) => {
    if (typeof value === "string") throw new TypeError(`${name} must be ${expected}, not a string`);
    check(name, value);
  };
}

/** Copies bytes into new memory. `slice` would not copy a `Buffer`. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

/** A private copy of an argument's bytes. A string is encoded as UTF-8. */
export function ownBytes(name: string, value: unknown): Uint8Array {
  if (typeof value === "string") {
    checkText(name, value);
    return utf8.encode(value);
  }
  checkBytes(name, value, "a string or a Uint8Array");
  return copyBytes(value);
}

/**
 * Byte arrays from this size on are remembered as sealed (private and unchanging), so that they are not copied again.
 * For shorter ones, a copy is faster than the look-up.
 */
export const SEALED_BYTES_MIN = 4096;

const sealed: WeakSet<Uint8Array> = new WeakSet();

/**
 * Like {@link ownBytes}, for a value that is to be written to a store. The result is *sealed*: nobody may change it or
 * give it to a program. So each later layer can keep it, and a long value is copied only by the first call.
 */
export function sealedBytes(name: string, value: unknown): Uint8Array {
  let bytes: Uint8Array;
  if (typeof value === "string") {
    checkText(name, value);
    bytes = pooledText(value);
  } else {
    checkBytes(name, value, "a string or a Uint8Array");
    if (value.length >= SEALED_BYTES_MIN && sealed.has(value)) return value;
    bytes = pooledCopy(value);
  }
  return seal(bytes);
}

/**
 * Marks bytes as sealed, so that {@link sealedBytes} does not copy them. The caller must have just made them, and give
 * them only to a store.
 */
export function seal(bytes: Uint8Array): Uint8Array {
  if (bytes.length >= SEALED_BYTES_MIN) sealed.add(bytes);
  return bytes;
}

/** Accepts a string without lone surrogates. These have no UTF-8 form, so two different strings would get the same bytes. */
export function checkText(name: string, value: unknown): asserts value is string {
  if (typeof value !== "string") throw wrongType(name, "a string", value);
  if (!value.isWellFormed()) throw outOfRange(name, "text without unpaired surrogates", value);
}

/** Accepts a string of at most `lengthMax` UTF-16 units. */
export function textUpTo(lengthMax: number): Check {
  return (name, value) => {
    checkText(name, value);
    if (value.length > lengthMax) throw outOfRange(name, `text of at most ${lengthMax} characters`, value);
  };
}

/** Accepts a boolean. */
export function checkBoolean(name: string, value: unknown): asserts value is boolean {
  if (typeof value !== "boolean") throw wrongType(name, "true or false", value);
}

/** Accepts a function. */
export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== "function") throw wrongType(name, "a function", value);
}

/** Accepts an `AbortSignal` or undefined. */
export function checkSignal(name: string, value: unknown): asserts value is AbortSignal | undefined {
  if (value === undefined) return;
  const isSignal =
    isRecord(value) &&
    typeof value["aborted"] === "boolean" &&
    typeof value["addEventListener"] === "function" &&
    typeof value["removeEventListener"] === "function";
  if (!isSignal) throw wrongType(name, "an AbortSignal", value);
}

/**
 * Checks the signal of a call that is about to begin.
 *
 * @param what - What is cancelled, for the message: "the read".
 * @throws {@link CancelledError} when it has been aborted already: nothing was begun.
 */
export function checkLive(signal: unknown, what: string): asserts signal is AbortSignal | undefined {
  if (signal === undefined) return;
  checkSignal("signal", signal);
  if (signal?.aborted) throw new CancelledError(what, { cause: signal.reason });
}

/** Accepts these texts and no other value. */
export function oneOf(...words: readonly string[]): Check {
  return (name, value) => {
    if (!words.includes(value as string))
      throw outOfRange(name, words.map((word) => `"${word}"`).join(" or "), value);
  };
}

/** Accepts whole numbers of a range; both ends are in it. An end of `Infinity` is a value too: no limit. */
export function integerIn(min: number, max: number): Check {
  return (name, value) => {
    if (typeof value !== "number") throw wrongType(name, "a number", value);
    const isWhole = Number.isInteger(value) || (value === Infinity && max === Infinity);
    if (isWhole && value >= min && value <= max) return;
    throw outOfRange(name, `a whole number ${rangeText(min, max)}`, value);
  };
}

/** Accepts numbers of a range, fractions too; both ends are in it. */
export function numberIn(min: number, max: number): Check {
  return (name, value) => {
    if (typeof value !== "number") throw wrongType(name, "a number", value);
    if (!(value >= min && value <= max)) throw outOfRange(name, `a number ${rangeText(min, max)}`, value);
  };
}

/** Accepts bigints of a range; both ends are in it. */
export function bigintIn(min: bigint, max: bigint): Check {
  return (name, value) => {
    if (typeof value !== "bigint") throw wrongType(name, "a bigint", value);
    if (value < min || value > max) throw outOfRange(name, `a bigint ${rangeText(min, max)}`, value);
  };
}

/** Accepts a count of bytes up to `max`, as a number or a bigint. */
export function sizeUpTo(max: bigint): Check {
  return (name, value) => {
    if (typeof value === "bigint") bigintIn(0n, max)(name, value);
    else if (typeof value === "number")
      integerIn(0, Math.min(Number(max), Number.MAX_SAFE_INTEGER))(name, value);
    else throw wrongType(name, "a number or a bigint", value);
  };
}

/** Accepts objects that have these methods: a port, or with none of them, any object. */
export function objectWith(...methods: readonly string[]): Check {
  return (name, value) => {
    if (!isRecord(value)) throw wrongType(name, "an object", value);
    for (const method of methods)
      if (typeof value[method] !== "function")
        throw wrongType(`${name}.${method}`, "a function", value[method]);
  };
}

/**
 * Checks each field that is not undefined, and refuses a name that looks like a misspelling of a known one. Other names pass, since layers
 * share configurations. The options of a user's call go through `optionsOf`, which refuses those names too.
 */
export function checkOptions<T>(name: string, value: unknown, checks: OptionChecks<T>): asserts value is T {
  if (!isRecord(value)) throw wrongType(name, "an object", value);
  for (const option in value) {
    const check = Object.hasOwn(checks, option) ? (checks as Record<string, Check>)[option] : undefined;
    const given = value[option];
    if (given === undefined) continue;
    if (check !== undefined) {
      check(memberName(name, option), given);
      continue;
    }
    // Only own properties are checked for misspellings, because inherited ones were not written for this call.
    if (!Object.hasOwn(value, option)) continue;
    const meant = Object.keys(checks).find(
      (known) => value[known] === undefined && isMisspelling(option, known),
    );
    if (meant !== undefined) throw new TypeError(`${name} has no "${option}": did you mean "${meant}"?`);
  }
}

/** Checks an object that has a value for each field of `T`. */
export function checkFields<T>(name: string, value: unknown, checks: OptionChecks<T>): asserts value is T {
  checkOptions<T>(name, value, checks);
  for (const [field, check] of Object.entries<Check>(checks))
    if (value[field as keyof T] === undefined) check(memberName(name, field), undefined);
}

/** Describes a value for a message: its type, or the value itself if it is short. */
export function described(value: unknown): string {
  switch (typeof value) {
    case "undefined":
      return "undefined";
    case "string":
      return describedText(value);
    case "number":
    case "boolean":
      return String(value);
    case "bigint":
      return `${value}n`;
    case "symbol":
      return "a symbol";
    case "function":
      return "a function";
    case "object":
      return value === null ? "null" : describedObject(value);
  }
}

/** Secrets are masked, because the text may be a key or an address that was passed as the wrong argument. */
function describedText(text: string): string {
  const shown = withoutSecrets(text);
  return shown.length > QUOTED_LENGTH_MAX
    ? `${JSON.stringify(shown.slice(0, QUOTED_LENGTH_MAX))}… (${text.length} characters)`
    : JSON.stringify(shown);
}

function describedObject(value: object): string {
  if (Array.isArray(value)) return "an array";
  const kind =
    typedArrayKind.call(value) ?? Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (kind === "Object") return "an object";
  if (kind === "Date" && Number.isNaN(Number(value))) return "an invalid Date";
  const named = `${/^[AEIOU]/.test(kind) && !kind.startsWith("U") ? "an" : "a"} ${kind}`;
  if (kind === "ArrayBuffer" || kind === "SharedArrayBuffer") return `${named}: wrap it in new Uint8Array(…)`;
  return ArrayBuffer.isView(value) && kind !== "Uint8Array"
    ? `${named}: convert it with new Uint8Array(it.buffer, it.byteOffset, it.byteLength)`
    : named;
}

/** Refuses a detached array, which would otherwise look like an empty one. */
function checkAttached(name: string, bytes: Uint8Array): void {
  try {
    // `at` throws if the array is detached.
    bytes.at(0);
  } catch (cause) {
    throw new TypeError(`${name} is no longer usable: its buffer was transferred or shrunk`, { cause });
  }
}

/**
 * The name of an argument's field in error messages: "argument.field", or only "field" if the argument is called
 * "options".
 */
function memberName(name: string, member: string): string {
  return name === "options" ? member : `${name}.${member}`;
}

/** True for an object with named members: arrays have none. */
function isRecord(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    typedArrayKind.call(value) === undefined
  );
}

function rangeText(min: number | bigint, max: number | bigint): string {
  const isOpen = max === Infinity || (max === Number.MAX_SAFE_INTEGER && min !== Number.MIN_SAFE_INTEGER);
  return isOpen ? `from ${min}` : `from ${min} to ${max}`;
}
