/*
 * A schema sees each input once. An update or a migration hands it a stored result again, so its answer is merged field by field:
 *
 *   A FIELD                                                              GETS
 *   that the function left alone, and that each further run changes      the stored value: a hash is not hashed again
 *   that the schema drops both before and after the function             the stored value: it belongs to another release
 *   any other                                                            the schema's value, or none
 *
 * A migration is a step between shapes that the schema need not know. So it also keeps the values that it gives to unknown fields.
 */
import { inputsOf, type Origins, originsOf } from "./pairing.ts";
import { containerOf, fieldOf, type Part, valueOf } from "./parts.ts";

/** One place in all versions of a record. A version lacks it if it has no such field, or if the schema has refused its input. */
export interface Versions {
  readonly stored: Part | undefined;
  /** By the function. */
  readonly returned: Part | undefined;
  /** The schema's result for `stored`. */
  readonly before: Part | undefined;
  /** The schema's result for `returned`. */
  readonly after: Part | undefined;
  /** The schema's result for `after`. */
  readonly again: Part | undefined;
}

/** A decision that the program may not have meant. */
export type Doubt = "rescaled" | "stale" | "emptied" | "unchecked" | "unknown" | "untraced";

/** What holds for a whole record. */
export interface Merging {
  readonly isMigration: boolean;
  /** False while a migration has not reached the schema's shape. A default would then take the place of what a later migration sets. */
  readonly takesDefaults: boolean;
  /** The places in `after` whose values the schema refuses as input, or all of them. */
  isRefusedAgain(after: Part): boolean;
  /** True for a value that the stored record has anywhere. */
  isStored(part: Part): boolean;
  /** How far the clock has moved during the runs of the schema. */
  readonly elapsedMs: number;
  onDoubt(doubt: Doubt, path: string): void;
}

/** Smaller numbers are no times, neither in seconds nor in milliseconds. */
const TIME_MIN = 1e9;
const TIME_TEXT = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;

/** The value to store; undefined for none. The path has no positions, so that the elements of an array share their warnings. */
export function merge(versions: Versions, merging: Merging, path: string = ""): unknown {
  const { stored, returned, before, after } = versions;
  if (after === undefined) return returned && droppedValue({ ...versions, returned }, merging, path);
  const isKept = stored !== undefined && stored.id === returned?.id;
  if (after.id === returned?.id) return valueOf(after);
  if (isKept && isEmptied(stored, after) && (before ?? after).id === after.id) {
    merging.onDoubt("emptied", path);
    return valueOf(stored);
  }
  if (after.parts !== undefined && after.kind === returned?.kind) {
    if (isKept && reshapesEachTime(after, versions.again)) return valueOf(stored);
    return after.kind === "Object"
      ? mergeFields({ ...versions, returned, after }, merging, path)
      : mergeElements({ ...versions, returned, after }, merging, path);
  }
  if (returned === undefined) {
    const isDefault = stored === undefined && (before ?? after).id === after.id;
    return isDefault && !merging.takesDefaults ? undefined : valueOf(after);
  }
  if (!changesEachTime({ ...versions, returned, after }, merging)) return valueOf(after);
  if (!isKept) {
    if (merging.isStored(returned) || (returned.kind === stored?.kind && isNumeric(returned)))
      merging.onDoubt("rescaled", path);
    return valueOf(after);
  }
  // The schema leaves the stored value as it is, so its change follows from another field.
  if (before?.id === stored.id) return valueOf(after);
  if (isNumeric(after) && before !== undefined && before.id !== after.id) merging.onDoubt("stale", path);
  return valueOf(stored);
}

type Present<Name extends keyof Versions> = Versions & Readonly<Record<Name, Part>>;

/** An update may hold the body of a request, so it stores no value that the schema has not checked. */
function droppedValue(
  { stored, returned, before }: Present<"returned">,
  merging: Merging,
  path: string,
): unknown {
  if (before !== undefined) return undefined;
  if (merging.isMigration) {
    if (stored === undefined) merging.onDoubt("unknown", path);
    return valueOf(returned);
  }
  if (stored !== undefined && stored.id !== returned.id) merging.onDoubt("unchecked", path);
  return stored && valueOf(stored);
}

function mergeFields(versions: Present<"returned" | "after">, merging: Merging, path: string): unknown {
  const { stored, returned, before, after, again } = versions;
  const names = new Set([...(after.parts?.keys() ?? []), ...(returned.parts?.keys() ?? [])]);
  const fields = Array.from(names, (name): [string, unknown] => {
    const field = {
      stored: fieldOf(stored, name),
      returned: fieldOf(returned, name),
      before: fieldOf(before, name),
      after: fieldOf(after, name),
      again: fieldOf(again, name),
    };
    return [name, merge(field, merging, path === "" ? name : `${path}.${name}`)];
  });
  const isThere = ([name, value]: [string, unknown]): boolean =>
    value !== undefined || after.parts?.get(name)?.kind === "undefined";
  return containerOf(after.kind, fields.filter(isThere));
}

/** The schema decides which elements there are, and their order. Each is traced back to the stored one that the function has kept. */
function mergeElements(versions: Present<"returned" | "after">, merging: Merging, path: string): unknown {
  const [stored = [], returned = [], before = [], after = [], again = []] = [
    versions.stored,
    versions.returned,
    versions.before,
    versions.after,
    versions.again,
  ].map((part) => (part?.kind === versions.after.kind ? [...(part.parts?.values() ?? [])] : []));
  const [befores, agains] = [resultsOf(stored, before), resultsOf(after, again)];
  const inputs = originsOf(stored, returned).map((origin, at) => ({
    stored: stored[origin ?? -1],
    returned: returned[at],
    before: befores.get(origin),
  }));
  // A kept element is known by the result that it has given before.
  const isKept = (input: (typeof inputs)[number]): boolean => input.stored?.id === input.returned?.id;
  const expected = inputs.flatMap((input) => (isKept(input) && input.before) || input.returned || []);
  const origins: Origins = (before.length > 0 ? originsOf : inputsOf)(expected, after);
  const traced = new Set(origins);
  const hasLostKept = inputs.some((input, at) => isKept(input) && !traced.has(at));
  const elements = after.map((element, at): [string, unknown] => {
    const input = inputs[origins[at] ?? -1];
    if (input === undefined && hasLostKept && (agains.get(at) ?? element).id !== element.id)
      merging.onDoubt("untraced", path);
    const merged = input && merge({ ...input, after: element, again: agains.get(at) }, merging, path);
    return [String(at), merged ?? valueOf(element)];
  });
  return containerOf(versions.after.kind, elements);
}

/** The schema's result for each position of its input. */
function resultsOf(
  input: readonly Part[],
  result: readonly Part[],
): ReadonlyMap<number | undefined, Part | undefined> {
  return new Map(
    inputsOf(input, result).flatMap((origin, at) => (origin === undefined ? [] : [[origin, result[at]]])),
  );
}

function changesEachTime(
  { returned, after, again }: Present<"returned" | "after">,
  merging: Merging,
): boolean {
  // A value of another kind than the result, such as the text of a date, can only be input.
  if (merging.isRefusedAgain(after)) return returned.kind === after.kind;
  if (again === undefined || again.id === after.id) return false;
  // Two readings of the clock are no change: a field such as `updatedAt` follows it.
  return !(Math.abs(timeOf(again) - timeOf(after)) <= merging.elapsedMs);
}

/** True if a further run adds fields, or adds, removes or moves elements. */
function reshapesEachTime({ kind, parts = new Map() }: Part, again: Part | undefined): boolean {
  if (again?.parts === undefined) return false;
  if (kind === "Object")
    return [...again.parts].some(([name, part]) => !parts.has(name) && part.value !== undefined);
  const origins = inputsOf([...parts.values()], [...again.parts.values()]);
  return origins.length !== parts.size || origins.some((origin, at) => origin !== at);
}

/**
 * A schema that does not expect its own result often turns it into nothing, and further runs leave that as it is: `true` is not "on",
 * and 90 seconds are 0 thousand. Raising a negative number to 0 is no such loss.
 */
function isEmptied(stored: Part, after: Part): boolean {
  if (stored.kind === "boolean" && after.kind === "boolean") return true;
  if (isNumeric(stored) && isNumeric(after)) {
    const [from, to] = [Number(stored.value), Number(after.value)];
    if (from < 0 && Object.is(after.value, 0)) return false;
    return Number.isNaN(to) || (Math.abs(to) <= 1 && Math.abs(to) < Math.abs(from));
  }
  return isEmpty(after) && !isEmpty(stored);
}

function isEmpty({ kind, value, parts }: Part): boolean {
  return kind !== "Object" && (parts === undefined ? !value : parts.size === 0);
}

function isNumeric({ kind }: Part): boolean {
  return kind === "number" || kind === "bigint";
}

/** NaN for a value that is no time. */
function timeOf({ kind, value }: Part): number {
  if (typeof value === "string") return TIME_TEXT.test(value) ? Date.parse(value) : Number.NaN;
  return kind === "Date" || (typeof value === "number" && value >= TIME_MIN) ? Number(value) : Number.NaN;
}
