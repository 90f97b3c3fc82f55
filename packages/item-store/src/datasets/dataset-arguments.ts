/*
 * Checks the options and properties that calls on datasets take.
 */
import {
  checkBoolean,
  checkOptions,
  checkSignal,
  checkText,
  type OptionChecks,
  outOfRange,
  ownBytes,
  wrongType,
} from "@holdfast/environment";
import type { DatasetCallOptions, DatasetProperties } from "./dataset-info.ts";

/** Properties that a user may keep at one dataset. One commit of a small volume must be able to write them all. */
export const USER_PROPERTIES_MAX = 32;

/** Characters in the name of such a property. */
export const PROPERTY_NAME_LENGTH_MAX = 128;

/** Bytes of UTF-8 in its value: one value of a tree. */
export const PROPERTY_VALUE_BYTES_MAX = 1024;

/** Ids that one call allocates. */
export const IDS_PER_CALL_MAX: number = 2 ** 32;

const PROPERTY_NAME = /^[A-Za-z0-9][A-Za-z0-9._:-]*$/;

const PROPERTIES: OptionChecks<DatasetProperties> = {
  isReadOnly: checkBoolean,
  isPlaceholder: checkBoolean,
  user: checkUserProperties,
};

/** The checked options of a call, as a copy. A signal may stand in their place, as in release 0.1.0. */
export function callOptions<T extends DatasetCallOptions>(
  given: T | AbortSignal | undefined,
  checks: OptionChecks<Omit<T, "signal">>,
): T {
  const isSignal = given === undefined || (typeof given === "object" && given !== null && "aborted" in given);
  const options: unknown = isSignal ? { signal: given } : given;
  // With the signal's check, each field of T has one.
  checkOptions<T>("options", options, { ...checks, signal: checkSignal } as OptionChecks<T>);
  return { ...options, signal: options.signal };
}

/** Unknown fields are refused: a dataset must not stay writable because `readOnly` was ignored. */
export function checkProperties(name: string, value: unknown): void {
  checkOptions<DatasetProperties>(name, value, PROPERTIES);
  for (const [field, given] of Object.entries(value))
    if (given !== undefined && !Object.hasOwn(PROPERTIES, field))
      throw new TypeError(
        `${name} has no "${field}": it takes isReadOnly, isPlaceholder, and your own under "user"`,
      );
}

function checkUserProperties(name: string, value: unknown): void {
  if (typeof value !== "object" || value === null || Symbol.iterator in value)
    throw wrongType(name, "an object with text values", value);
  const entries = Object.entries(value);
  if (entries.length > USER_PROPERTIES_MAX)
    throw new RangeError(
      `${name} has ${entries.length} properties, and at most ${USER_PROPERTIES_MAX} are allowed`,
    );
  for (const [property, text] of entries) {
    if (property.length > PROPERTY_NAME_LENGTH_MAX || !PROPERTY_NAME.test(property))
      throw outOfRange(
        `a name in ${name}`,
        `1 to ${PROPERTY_NAME_LENGTH_MAX} letters, digits, dots, colons, dashes and underscores, with a letter or digit first`,
        property,
      );
    if (text === undefined) continue;
    checkText(`${name}.${property}`, text);
    if (ownBytes(`${name}.${property}`, text).length > PROPERTY_VALUE_BYTES_MAX)
      throw new RangeError(`${name}.${property} has more than ${PROPERTY_VALUE_BYTES_MAX} bytes`);
  }
}
