/* Checks the options of a program's calls. Unknown ones are refused. */
import { types } from "node:util";
import {
  type Check,
  checkBoolean,
  checkFunction,
  checkSignal,
  checkText,
  integerIn,
  knownFieldsOf,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
  wrongType,
} from "@holdfast/environment/internal";
import { checkLifetime, hasValidEnd } from "@holdfast/item-store/internal";
import { missingValueIn, refusalOf } from "@holdfast/datasets/internal";
import type {
  CollectionWorkOptions,
  CursorOptions,
  DeletionOptions,
  FilterOptions,
  IndexRange,
  PutRecordOptions,
  RecordChange,
  RecordLifetime,
  RecordRange,
  UpdateRecordOptions,
} from "./types.ts";

/** Limit of the indexes of a collection. Each write reads all definitions, and may write two entries for each. */
export const INDEXES_MAX = 32;

/** Limit of the migrations of a collection. One transaction must be able to read or import the positions of all. */
export const MIGRATIONS_MAX = 4096;

/** Limit of the records in a page or a batch. Each is one transaction, which can read 65,536 keys. */
const RECORDS_MAX = 10_000;

const NAME = /^[\w.-]{1,100}$/;

export const checkedLater: Check = () => {};

const ORDER = {
  limit: (name: string, limit: unknown): void =>
    limit === Infinity ? undefined : integerIn(0, Number.MAX_SAFE_INTEGER)(name, limit),
  reverse: checkBoolean,
  signal: checkSignal,
};

const SELECTING: ReadonlySet<string> = new Set([
  "prefix",
  "startsWith",
  "from",
  "to",
  "after",
  "before",
  "where",
  "filter",
]);

const LIFETIME = { expiresMs: checkedLater, expiresAtMs: checkedLater };

const CHANGE_FIELDS: OptionChecks<RecordChange<unknown>> = {
  ...LIFETIME,
  key: checkText,
  value: checkedLater,
};

const checkObject = objectWith();

export const RECORD_RANGE: OptionChecks<RecordRange> = { ...boundsBy(checkText), ...ORDER };
export const INDEX_RANGE: OptionChecks<IndexRange<readonly unknown[]>> = {
  ...boundsBy(checkedLater),
  ...ORDER,
  startsWith: checkText,
};
export const LIFETIME_OPTIONS: OptionChecks<Omit<PutRecordOptions, "keepLifetime">> = {
  ...LIFETIME,
  signal: checkSignal,
};
export const PUT_OPTIONS: OptionChecks<PutRecordOptions> = {
  ...LIFETIME_OPTIONS,
  keepLifetime: checkBoolean,
};
export const UPDATE_OPTIONS: OptionChecks<UpdateRecordOptions<unknown>> = {
  ...PUT_OPTIONS,
  initial: checkObject,
};
export const WORK_OPTIONS: OptionChecks<CollectionWorkOptions> = {
  onProgress: checkFunction,
  signal: checkSignal,
};

const PAGE = { limit: integerIn(1, RECORDS_MAX), cursor: checkedLater };

export const RECORD_QUERY: OptionChecks<RecordRange & FilterOptions> = {
  ...RECORD_RANGE,
  filter: checkFilter,
};
export const INDEX_QUERY: OptionChecks<IndexRange<readonly unknown[]> & FilterOptions> = {
  ...INDEX_RANGE,
  filter: checkFilter,
};
export const RECORD_PAGE: OptionChecks<RecordRange & FilterOptions & CursorOptions> = {
  ...RECORD_QUERY,
  ...PAGE,
};
export const INDEX_PAGE: OptionChecks<IndexRange<readonly unknown[]> & FilterOptions & CursorOptions> = {
  ...INDEX_QUERY,
  ...PAGE,
};

/** Validates the options of `page`. The limit is required, because a default would silently leave records out. */
export function pageOptionsOf<T extends CursorOptions>(given: T, checks: OptionChecks<T>): T {
  const own = optionsOf(given, checks);
  if (own.limit === undefined) throw new TypeError("options needs a limit, such as { limit: 20 }");
  return own;
}

/** Validates the options of a range deletion. A variable that is undefined by mistake must not widen the range. */
export function deletionOptionsOf<T extends IndexRange<readonly unknown[]> | RecordRange>(
  given: (T & DeletionOptions) | undefined,
  checks: OptionChecks<T>,
): T {
  // The cast is safe: `checks` has the options of `T`.
  const own = optionsOf(given, { ...checks, all: checkBoolean } as OptionChecks<T & DeletionOptions>);
  const fields = Object.entries(given ?? {});
  const named = fields.filter(([name]) => SELECTING.has(name));
  const [missing] =
    fields.find(([name, value]) => value === undefined && (SELECTING.has(name) || name === "limit")) ?? [];
  if (missing !== undefined)
    throw new TypeError(
      `options.${missing} is undefined, which does not limit the deletion: pass a value, or leave the option out`,
    );
  if (own.all !== true && named.every(selectsAll))
    throw new TypeError("options needs a range; { all: true } deletes all records");
  return own;
}

/** Refuses a bound of a deletion that a template has made from a missing value, such as "undefined-01-01". */
export function checkDeletionBound(name: string, bound: unknown): void {
  const text = missingValueIn(name, bound);
  if (text !== undefined) throw refusalOf({ code: "mistake.range", text }, "deleteRange()");
}

/** Checks the options of a write that may set a lifetime. */
export function timedOptionsOf<T extends RecordLifetime>(given: T | undefined, checks: OptionChecks<T>): T {
  refuseEphemeral(given);
  const own = optionsOf(given, checks);
  return Object.assign(own, { expiresAtMs: checkedEnd("options", own.expiresMs, own.expiresAtMs) });
}

/**
 * Validates and copies the changes of a batch. An explicit `value: undefined` is refused, so that a variable that is
 * undefined by mistake cannot delete a record.
 */
export function changesOf(given: readonly RecordChange<unknown>[]): readonly RecordChange<unknown>[] {
  if (!Array.isArray(given)) throw wrongType("changes", "an array", given);
  if (given.length > RECORDS_MAX)
    throw outOfRange("the number of changes", `at most ${RECORDS_MAX}`, given.length);
  return Array.from(given, (change: RecordChange<unknown>, at) => {
    const name = `changes[${at}]`;
    checkObject(name, change);
    const { value } = change;
    if (value === undefined && "value" in change)
      throw new TypeError(`${name}.value is undefined: omit the field to delete the record`);
    refuseEphemeral(change);
    const { key, expiresMs, expiresAtMs: end } = knownFieldsOf(change, CHANGE_FIELDS, name);
    if (key !== undefined) checkText(`${name}.key`, key);
    const expiresAtMs = checkedEnd(name, expiresMs, end);
    return value === undefined ? { key } : { key, value, expiresMs, expiresAtMs };
  });
}

/** Validates the name of an index or a migration. */
export function checkName(what: string, name: string): void {
  checkText(what, name);
  if (!NAME.test(name))
    throw outOfRange(what, "1 to 100 letters, digits, dots, dashes and underscores", name);
}

export function checkSchema(name: string, schema: unknown): void {
  const standard: object = Object(Reflect.get(Object(schema), "~standard"));
  if (Reflect.get(standard, "version") !== 1 || typeof Reflect.get(standard, "validate") !== "function")
    throw wrongType(name, "a Standard Schema, such as one of Zod or Valibot", schema);
}

/** The refusal of a filter that returns a promise. */
export function notSynchronous(name: string): TypeError {
  return new TypeError(
    `${name} must be synchronous, because a promise would match every record: read what it needs before the query`,
  );
}

function checkFilter(name: string, filter: unknown): void {
  checkFunction(name, filter);
  if (types.isAsyncFunction(filter)) throw notSynchronous(name);
}

/**
 * Refuses the option `ephemeral` for a record. An index build would have to tie the record's index entries to the life
 * of another process than its own.
 */
function refuseEphemeral(given: unknown): void {
  if (Object(given).ephemeral === true)
    throw new TypeError("a record cannot be ephemeral: give it expiresMs and renew it, or use a dataset");
}

/** Checks a lifetime, and returns its `expiresAtMs` as a number. */
function checkedEnd(
  name: string,
  expiresMs: number | undefined,
  end: RecordLifetime["expiresAtMs"],
): number | undefined {
  const expiresAtMs = typeof end === "object" && types.isDate(end) ? end.getTime() : end;
  if (!hasValidEnd({ expiresMs, expiresAtMs })) checkLifetime(name, { expiresMs, expiresAtMs });
  return expiresAtMs;
}

/** True for a bound or prefix that excludes no record, such as the "" that an empty form field sends. */
function selectsAll([name, value]: readonly [string, unknown]): boolean {
  const isLowest = (value === "" || value === null) && name !== "to" && name !== "before";
  return isLowest || (Array.isArray(value) && value.length === 0);
}

function boundsBy(check: Check): Record<"prefix" | "from" | "to" | "after" | "before", Check> {
  return { prefix: check, from: check, to: check, after: check, before: check };
}
