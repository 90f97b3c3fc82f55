/*
 * Checks the options that give an item a lifetime.
 */
import {
  checkBoolean,
  checkOptions,
  checkSignal,
  checkUnknownFields,
  numberIn,
  type OptionChecks,
  optionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import type { LifetimeOptions, PutOptions, WriteOptions } from "../types/lifetimes.ts";

/** The last time that a `Date` can hold. */
export const TIME_MS_MAX = 8.64e15;

const WRITE_OPTIONS: OptionChecks<WriteOptions> = {
  expiresMs: numberIn(1, TIME_MS_MAX),
  expiresAtMs: numberIn(0, TIME_MS_MAX),
  ephemeral(name, value) {
    const isOwner = typeof value === "object" && value !== null && "close" in value;
    if (typeof value !== "boolean" && !isOwner) throw wrongType(name, "true, false or an item owner", value);
  },
  signal: checkSignal,
};

const PUT_OPTIONS: OptionChecks<PutOptions> = { ...WRITE_OPTIONS, keepLifetime: checkBoolean };

const { signal: _signal, ...LIFETIME_OPTIONS } = WRITE_OPTIONS;

const CHANGE_FIELDS: object = { key: true, value: true, dataset: true, ...LIFETIME_OPTIONS };

const NO_OPTIONS: WriteOptions = {};

/** The checked options of a write. */
export function writeOptionsOf(given: WriteOptions | undefined): WriteOptions {
  if (given === undefined) return NO_OPTIONS;
  const options = optionsOf(given, WRITE_OPTIONS);
  refuseTwoEnds("options", options);
  return options;
}

/** Like {@link writeOptionsOf}, for a put. */
export function putOptionsOf(given: PutOptions | undefined): PutOptions {
  if (given === undefined) return NO_OPTIONS;
  const options = optionsOf(given, PUT_OPTIONS);
  refuseTwoEnds("options", options);
  return options;
}

/** @throws TypeError if a change has an unknown field. Without a value it may have only a key, so that a misnamed value does not delete it. */
export function checkChangeFields(
  name: string,
  change: { readonly value?: unknown; readonly dataset?: unknown },
): void {
  if (change.value !== undefined) return checkUnknownFields(name, change, CHANGE_FIELDS);
  for (const field of Object.keys(change))
    if (field !== "key" && Reflect.get(change, field) !== undefined)
      throw new TypeError(
        `${name} has no "value", which would delete its key, but has the unknown field "${field}"`,
      );
}

/** Checks the fields of a lifetime in the argument `name`. */
export function checkLifetime(name: string, given: unknown): void {
  checkOptions<WriteOptions>(name, given, WRITE_OPTIONS);
  refuseTwoEnds(name, given);
}

/** True if the options ask for no lifetime. */
export function isPermanent({ expiresMs, expiresAtMs, ephemeral = false }: LifetimeOptions): boolean {
  return expiresMs === undefined && expiresAtMs === undefined && ephemeral === false;
}

/** A quick test that the checks above would accept the times, for callers that have checked the other fields. */
export function hasValidEnd({ expiresMs, expiresAtMs }: LifetimeOptions): boolean {
  if (expiresMs !== undefined && expiresAtMs !== undefined) return false;
  const ms: unknown = expiresMs === undefined ? expiresAtMs : expiresMs;
  return ms === undefined || (typeof ms === "number" && ms >= 1 && ms <= TIME_MS_MAX);
}

function refuseTwoEnds(name: string, { expiresMs, expiresAtMs }: LifetimeOptions): void {
  if (expiresMs !== undefined && expiresAtMs !== undefined)
    throw new TypeError(`${name} takes expiresMs or expiresAtMs, not both`);
}
