/*
 * Checks the options and properties that calls on datasets take.
 */
import {
  checkBoolean,
  checkSignal,
  checkText,
  described,
  integerIn,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
  ownBytes,
  wrongType,
} from "@holdfast/environment/internal";
import type { AllocateIdsOptions, CreateDatasetOptions, DatasetProperties } from "../types/datasets.ts";

/** The maximum number of user properties of a dataset. One commit of a small volume must be able to write them all. */
export const USER_PROPERTIES_MAX = 32;

/** The maximum length of a user property's name, in characters. */
export const PROPERTY_NAME_LENGTH_MAX = 128;

/** The maximum size of a user property's value in UTF-8. It must fit into one value of a tree. */
export const PROPERTY_VALUE_BYTES_MAX = 1024;

/** The maximum number of ids that one call allocates. */
export const IDS_PER_CALL_MAX: number = 2 ** 32;

const PROPERTY_NAME = /^[A-Za-z0-9][A-Za-z0-9._:-]*$/;

const PROPERTIES: OptionChecks<DatasetProperties> = {
  readOnly: checkBoolean,
  placeholder: checkBoolean,
  user: checkUserProperties,
};

const CREATE_OPTIONS: OptionChecks<CreateDatasetOptions> = {
  parents: checkBoolean,
  properties: objectWith(),
  signal: checkSignal,
};

/** Checks of {@link AllocateIdsOptions}. */
export const IDS_OPTIONS: OptionChecks<AllocateIdsOptions> = { pooled: checkBoolean, signal: checkSignal };

/** @throws RangeError unless one call can allocate so many ids. */
export function checkIdCount(count: number): void {
  integerIn(1, IDS_PER_CALL_MAX)("count", count);
}

/** The checked options of creating a dataset. */
export function createOptionsOf(given: CreateDatasetOptions | undefined): CreateDatasetOptions {
  const options = optionsOf(given, CREATE_OPTIONS);
  if (options.properties === undefined) return options;
  return { ...options, properties: propertiesOf("properties", options.properties) };
}

/** The checked properties in the argument `name`. Unknown fields are refused, since the caller expects them to be stored. */
export function propertiesOf(name: string, given: DatasetProperties): DatasetProperties {
  objectWith()(name, given);
  for (const [field, value] of Object.entries(given))
    if (value !== undefined && !Object.hasOwn(PROPERTIES, field))
      throw new TypeError(
        `${name} has no ${described(field)}: it takes readOnly, placeholder, and your own under "user"`,
      );
  return optionsOf(given, PROPERTIES, name);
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
