/*
 * Refuses an imported record that queries of an index would miss, until `--types` or `--null` says what its field means. A field that
 * is absent, or does not meet a condition, may be meant so, and gets a warning.
 */
import { isMisspelling } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";
import { looksLikeDate } from "./cell-dates.ts";
import { looksLikeNull, nullAdvice } from "./null-words.ts";
import { shortened, type SourceRecord, typesOption } from "./source-record.ts";

/** An index of the collection that an import fills. */
export interface FittedIndex {
  readonly name: string;
  /** The paths that the index reads: its key fields, and the fields of its `where` condition. */
  readonly paths: readonly FittedPath[];
  /** A few records of the indexed collection. They show which types the index already holds. */
  readonly sample: readonly unknown[];
}

/** A path that an index reads. */
export interface FittedPath {
  readonly path: string;
  readonly each?: boolean | undefined;
  readonly nulls?: boolean | undefined;
  readonly mixedTypes?: boolean | undefined;
  readonly condition?: { readonly wanted: unknown };
}

/** What the user has said about the fields of the records. */
export interface TypedFields {
  /** The names that `--types` has. */
  readonly names: readonly string[];
  /** Stands before the path of a field in those names, if `--value` has taken the records from a field. */
  readonly prefix: string;
}

/** An index takes an instant or a zoned time for a date. No type of an import gives a plain date or time of Temporal. */
type Kind = keyof typeof TYPE_OF | "plain times";

interface Field extends FittedPath {
  readonly steps: readonly string[];
  readonly index: string;
  /** The types that the index holds in this field, or the type of its condition. */
  readonly held: readonly Kind[];
  /** An imported type that the user has chosen, although the condition has another. */
  other?: Kind;
  presentCount: number;
  missingCount: number;
  near?: string | undefined;
  /** The first text that differs from the value of the condition only in case or in spaces, and the number of such texts. */
  almost?: Example & { count: number };
  /** `unmet` is the first record that does not meet the index's `where` condition. `isMet` is true if another record meets it. */
  unmet?: Example;
  isMet?: boolean;
}

interface Example {
  readonly value: unknown;
  readonly record: SourceRecord;
}

/** A value that a path leads to in a record. */
interface Place {
  readonly value: unknown;
  readonly isElement: boolean;
  /**
   * Set if a record lacks the indexed field: the position of the first missing property in the field's path. `value` is
   * then the value that lacks that property.
   */
  readonly lackedAt?: number;
}

/** At most this many records that lack a field are searched for a field with a similar name. */
const SEARCHED_MAX = 1000;

/** Matches text that looks like a number. A code with a leading zero, such as 007, does not match. */
const NUMBER = /^[-+−]?(?!0\d)\d[\d.,'’\s]*$/;

const TYPE_OF = { text: "text", numbers: "number", dates: "date", booleans: "boolean" } as const;

/** The indexed fields of one import. */
export class IndexFit {
  readonly #indexes: readonly (readonly Field[])[];
  readonly #trusted: Set<string> = new Set();
  #isTable = false;

  constructor(indexes: readonly FittedIndex[]) {
    this.#indexes = indexes.map((index) => index.paths.map((path) => newField(path, index)));
  }

  /** @param typed - Undefined for the line of an export, whose types are those that a program has stored. @throws {@link UsageError} */
  lookAt(value: unknown, record: SourceRecord, typed: TypedFields | undefined): void {
    this.#isTable = record.row !== undefined;
    for (const fields of this.#indexes) {
      const unmet = fields.filter((field) => !meets(value, field));
      for (const field of fields) {
        // A record that fails a partial index's `where` condition is not indexed, so its key fields may hold anything
        // and are not checked.
        if (field.condition === undefined && unmet.length > 0) continue;
        const places = placesOf(value, field);
        for (const place of places) {
          const problem = typed && problemOf(field, { place, record, typed });
          if (problem !== undefined) throw new UsageError(`${record.where}: ${problem}`);
          notePlace(field, place, record);
        }
        noteLack(field, places);
        if (unmet.includes(field))
          field.unmet ??= { value: places.find(({ lackedAt }) => lackedAt === undefined)?.value, record };
        else field.isMet = true;
      }
    }
  }

  /**
   * Notes the fields that were already indexed in the collection that the source was exported from. Their values, or
   * their absence, are intended, so most warnings are skipped for them.
   */
  trust(paths: readonly string[]): void {
    for (const path of paths) this.#trusted.add(path);
  }

  /** Each appears once, even if several indexes use its field. */
  get warnings(): readonly string[] {
    const found = new Map<string, string>();
    for (const field of this.#indexes.flat())
      for (const [topic, warning] of Object.entries(this.#doubtsOf(field)))
        if (warning !== undefined && !found.has(`${topic} ${field.path}`))
          found.set(`${topic} ${field.path}`, warning);
    return [...found.values()];
  }

  #doubtsOf(field: Field): Record<string, string | undefined> {
    const type = field.other && misfitOf(field, field.other);
    if (this.#trusted.has(field.path)) return field.condition === undefined ? { type } : {};
    const [lack, almost] = [this.#lackOf(field), almostOf(field)];
    return { lack, almost, type, unmet: (lack ?? almost ?? type) === undefined ? unmetOf(field) : undefined };
  }

  #lackOf(field: Field): string | undefined {
    const { path, index, presentCount, missingCount, near } = field;
    // Records may lack a field on purpose, if other records have it or if null is expected there. The latter applies
    // only to JSON, which often omits a null field, whereas a table would still have the column.
    const mayLack = presentCount > 0 || (knowsNull(field) && !this.#isTable);
    if (missingCount === 0 || (mayLack && near === undefined)) return undefined;
    const lack = this.#isTable
      ? `the header has no column "${path}"`
      : `${missingCount} of ${missingCount + presentCount} records have no field "${path}"`;
    const effect = `the index "${index}" ${knowsNull(field) ? "takes it as null in" : "neither finds nor checks"} these records`;
    if (near === path)
      return `${effect}, because its path "${path}" means a nested field, and not a name with a dot`;
    return `${lack}, so ${effect}${near === undefined ? "" : `: rename ${JSON.stringify(shortened(near, 60))} if that is meant`}`;
  }
}

function newField(given: FittedPath, { name, sample }: FittedIndex): Field {
  const steps = given.path.split(".");
  const values =
    given.condition === undefined
      ? sample.flatMap((record) => placesOf(record, { ...given, steps }))
      : [{ value: given.condition.wanted }];
  // An empty cell of an earlier import does not show that the field is text.
  const held = values.flatMap(({ value }) =>
    given.condition === undefined && typeof value === "string" && looksLikeNull(value)
      ? []
      : (kindOf(value) ?? []),
  );
  return { ...given, steps, index: name, held, presentCount: 0, missingCount: 0 };
}

/** As in an index, a missing field is null, and a bigint equals its number. */
function meets(record: unknown, field: Field): boolean {
  if (field.condition === undefined) return true;
  const [{ wanted }, [place]] = [field.condition, placesOf(record, field)];
  const value = place?.lackedAt === undefined ? (place?.value ?? null) : null;
  return typeof value === "bigint"
    ? Number.isInteger(wanted) && value === BigInt(Number(wanted))
    : value === wanted;
}

function knowsNull({ nulls, condition }: Field): boolean {
  return nulls === true || condition?.wanted === null;
}

/**
 * Finds the values that a record has at the path of an indexed field. If the path runs into a number, or into an array
 * that is not indexed by element (`each`), the result has no value, and the field does not count as missing.
 */
function placesOf(record: unknown, { steps, each }: Pick<Field, "steps" | "each">): readonly Place[] {
  const places: Place[] = [];
  const follow = (value: unknown, at: number, isElement: boolean): void => {
    const step = steps[at];
    if (step !== undefined && isObject(value) && Object.hasOwn(value, step))
      follow(Reflect.get(value, step), at + 1, isElement);
    else if (each === true && isList(value))
      // Arrays within arrays are not entered, so that no source can exhaust the stack.
      for (const element of value) follow(isList(element) ? undefined : element, at, true);
    else if (step === undefined) places.push({ value, isElement });
    else if (typeof value === "string" || (isObject(value) && !isList(value)))
      places.push({ value, isElement, lackedAt: at });
  };
  follow(record, 0, false);
  return places;
}

/** Why a value cannot be stored before the user has said what it means, and how to say that. */
function problemOf(
  field: Field,
  {
    place,
    record,
    typed,
  }: { readonly place: Place; readonly record: SourceRecord; readonly typed: TypedFields },
): string | undefined {
  const [{ value, isElement, lackedAt }, { index, held, steps }] = [place, field];
  const path = lackedAt === undefined ? field.path : steps.slice(0, lackedAt).join(".");
  const [name, kind] = [typed.prefix + path, kindOf(value)];
  const text = typeof value === "string" ? value.trim() : undefined;
  if (kind === undefined || kind === "plain times" || typed.names.includes(name)) return undefined;
  const subject = `"${path}" is ${text === undefined ? "" : "the text "}${shown(value)}`;
  const advice = (type: string): string =>
    `add ${typesOption(name, type)}, or ${typesOption(name, TYPE_OF[kind])} to store it as it is`;
  if (lackedAt !== undefined)
    return /^[[{]/.test(text ?? "")
      ? `${subject}, so the index "${index}" does not find "${field.path}" in it: ${advice("json")}`
      : undefined;
  // A cell is never an array. In JSON, a text may be a single element on purpose.
  if (field.each === true && !isElement && text !== undefined)
    if (record.row !== undefined || /^\[|[,;|]/.test(text))
      return `${subject}, so the index "${index}" takes it as one element: write it as JSON and ${advice("json")}`;
  if (text !== undefined && knowsNull(field) && looksLikeNull(text))
    return `${subject}, and not null, which the index "${index}" tells apart: ${nullAdvice(text, record)}; ${typesOption(name, "text")} stores it as it is`;
  const [own] = held;
  // No type would help among plain times, and the collection itself refuses the write.
  if (held.includes(kind) || own === "plain times" || field.condition?.wanted === null) return undefined;
  const look = text === undefined ? kind : lookOf(text);
  if (own !== undefined) {
    const type = own === "dates" && look === "numbers" ? "unix-seconds" : TYPE_OF[own];
    const mayMix = field.condition !== undefined || field.mixedTypes === true;
    return `${misfitOf(field, kind)}: ${mayMix ? advice(type) : `add ${typesOption(name, type)}`}`;
  }
  return look === kind
    ? undefined
    : `${subject}, which the index "${index}" would not find among ${look}: ${advice(TYPE_OF[look])}`;
}

function notePlace(field: Field, { value, lackedAt }: Place, record: SourceRecord): void {
  const [kind, wanted] = [kindOf(value), field.condition?.wanted];
  if (lackedAt !== undefined || kind === undefined || wanted === undefined) return;
  if (field.held.length > 0 && !field.held.includes(kind)) field.other ??= kind;
  if (typeof value === "string" && typeof wanted === "string")
    if (value !== wanted && plain(value) === plain(wanted))
      (field.almost ??= { value, record, count: 0 }).count += 1;
}

function noteLack(field: Field, places: readonly Place[]): void {
  const [first] = places;
  if (first?.lackedAt === undefined || places.some(({ lackedAt }) => lackedAt === undefined)) {
    field.presentCount += 1;
    return;
  }
  const step = field.steps[first.lackedAt] ?? "";
  if (++field.missingCount <= SEARCHED_MAX && isObject(first.value))
    field.near ??= Object.keys(first.value).find((name) => isNear(name, step) || isNear(name, field.path));
}

function misfitOf({ path, index, held, condition }: Field, kind: Kind): string {
  const effect =
    condition === undefined
      ? `${held[0]} in the index "${index}", and a query finds only one type`
      : `the index "${index}" has only the records where it is ${shown(condition.wanted)}`;
  return `"${path}" has ${kind} in the source, but ${effect}`;
}

function almostOf({ path, index, condition, almost }: Field): string | undefined {
  if (almost === undefined) return undefined;
  const [{ value, record, count }, wanted] = [almost, shown(condition?.wanted)];
  return `"${path}" is text such as ${shown(value)}, and not ${wanted}, in ${count} ${count === 1 ? "record" : "records"}, first in ${record.where}, so the index "${index}" neither finds nor checks such a record: if ${wanted} is meant, write it so in the source`;
}

function unmetOf({ path, index, condition, unmet, isMet }: Field): string | undefined {
  if (unmet === undefined || isMet === true) return undefined;
  return `the index "${index}" gets no imported record, because it has only those where "${path}" is ${shown(condition?.wanted)}, and ${unmet.record.where} has ${shown(unmet.value ?? null)}`;
}

function shown(value: unknown): string {
  if (isObject(value)) return kindOf(value) === "dates" ? "a date" : "an object or an array";
  return typeof value === "string" ? JSON.stringify(shortened(value, 60)) : String(value);
}

function isNear(name: string, wanted: string): boolean {
  // The search for misspellings supports only ASCII, so other field names are compared only after normalizing them.
  return plain(name) === plain(wanted) || (/^[ -~]+$/.test(wanted) && isMisspelling(name, wanted));
}

function plain(text: string): string {
  return text.normalize().toLowerCase().trim();
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function isList(value: unknown): value is Iterable<unknown> {
  return (
    Array.isArray(value) || (isObject(value) && Object.prototype.toString.call(value) === "[object Set]")
  );
}

function kindOf(value: unknown): Kind | undefined {
  if (typeof value === "string") return "text";
  if (typeof value === "number" || typeof value === "bigint") return "numbers";
  if (typeof value === "boolean") return "booleans";
  const tag = Object.prototype.toString.call(value);
  if (/ (?:Date|Temporal\.(?:Instant|ZonedDateTime))\]/.test(tag)) return "dates";
  return tag.includes(" Temporal.Plain") ? "plain times" : undefined;
}

function lookOf(text: string): keyof typeof TYPE_OF {
  if (looksLikeDate(text)) return "dates";
  if (/^(?:true|false)$/i.test(text)) return "booleans";
  return NUMBER.test(text) ? "numbers" : "text";
}
