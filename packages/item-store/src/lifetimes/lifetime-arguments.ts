/*
 * Checks the options that give an item a lifetime.
 */
import { checkOptions, checkSignal, numberIn, type OptionChecks, wrongType } from "@holdfast/environment";
import type { LifetimeOptions, WriteOptions } from "./types.ts";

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

/** Misspellings and other stores' names, with what they mean. Ignoring one would keep an item for ever. */
const MISNAMED: readonly (readonly [RegExp, keyof LifetimeOptions])[] = [
  [/^expires?_?at/i, "expiresAtMs"],
  [/^(expir.*|ttl|ttlMs|ex|px|maxAge|maxAgeMs)$/i, "expiresMs"],
  [/^(is)?ephem/i, "ephemeral"],
];

/** They need no search, which keeps a batch fast. */
const KNOWN_FIELDS: ReadonlySet<string> = new Set(["key", "value", "dataset", ...Object.keys(WRITE_OPTIONS)]);

const NO_OPTIONS: WriteOptions = {};

/** The checked options of a write. A signal may stand in their place. */
export function writeOptionsOf(given: WriteOptions | AbortSignal | undefined): WriteOptions {
  if (given === undefined) return NO_OPTIONS;
  const options =
    typeof given === "object" && given !== null && "aborted" in given ? { signal: given } : given;
  checkLifetime("options", options);
  refuseMisnamedLifetime("options", options);
  return options;
}

/** @throws TypeError when the argument `name` asks for a lifetime by a name that would be ignored. */
export function refuseMisnamedLifetime(name: string, given: object): void {
  for (const field in given) {
    if (KNOWN_FIELDS.has(field)) continue;
    const meant = MISNAMED.find(([pattern]) => pattern.test(field))?.[1];
    if (meant !== undefined && Reflect.get(given, field) !== undefined)
      throw new TypeError(`${name} has no "${field}": "${meant}" is meant, it seems`);
  }
}

/** Checks the fields of a lifetime in the argument `name`. */
export function checkLifetime(name: string, given: unknown): void {
  checkOptions<WriteOptions>(name, given, WRITE_OPTIONS);
  if (given.expiresMs !== undefined && given.expiresAtMs !== undefined)
    throw new TypeError(`${name} takes expiresMs or expiresAtMs, not both`);
}

/** True if the options ask for no lifetime. */
export function isPermanent({ expiresMs, expiresAtMs, ephemeral = false }: LifetimeOptions): boolean {
  return expiresMs === undefined && expiresAtMs === undefined && ephemeral === false;
}
