/* Checks the options of a query, and gives each path that it needs a slot among the cells of a match. */
import {
  checkBoolean,
  checkText,
  integerIn,
  type OptionChecks,
  optionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import type { Cell } from "../cell.ts";
import { checkNotForeign, pathOf } from "../declared.ts";
import { checkedLater } from "../options.ts";
import type { FilterOptions, RecordRange } from "../types.ts";
import { type BoundCheck, type Condition, conditionOf, fieldsOfWhere } from "./conditions.ts";
import { Period } from "./periods.ts";
import type { GroupField, OrderField } from "./types.ts";

/** The most paths in each of `where`, `orderBy`, `by`, `sum`, `min` and `max`. */
const PATHS_MAX = 64;

/** A path, and the place of its cell. */
export interface Slot {
  readonly path: string;
  readonly slot: number;
}

/** One field of an order. `sign` is -1 if it descends. */
export interface Term extends Slot {
  readonly sign: number;
}

/** An order of records. Ties go by key. */
export interface Ordering {
  readonly terms: readonly Term[];
  readonly keySign: number;
}

/** Where a record stands in an order. */
export interface Place {
  /** One for each term. */
  readonly cells: readonly Cell[];
  readonly key: string;
  /** True if its record may have expired when it is read. */
  readonly mayExpire?: boolean;
}

/** The checked options of any query. */
export interface Query extends FilterOptions, Pick<RecordRange, "signal"> {
  /** The path of each slot. */
  readonly paths: readonly string[];
  readonly conditions: readonly (Condition & Slot)[];
  /** Undefined if all keys are wanted. */
  readonly keys: Pick<RecordRange, "prefix" | "from" | "to" | "after" | "before"> | undefined;
  /** Undefined for a count and for totals. */
  readonly order: Ordering | undefined;
  readonly by: readonly (Slot & { readonly period: Period | undefined })[];
  readonly sum: readonly Slot[];
  readonly min: readonly Slot[];
  readonly max: readonly Slot[];
}

/** The options of all queries, after the check of their names. */
export interface QueryOptions extends RecordRange, FilterOptions {
  readonly where?: unknown;
  readonly orderBy?: unknown;
  readonly by?: unknown;
  readonly sum?: unknown;
  readonly min?: unknown;
  readonly max?: unknown;
  readonly literalPaths?: boolean | undefined;
}

const ORDER_FIELD: OptionChecks<Exclude<OrderField, string>> = {
  path: checkedLater,
  descending: checkBoolean,
};
const GROUP_FIELD: OptionChecks<Exclude<GroupField, string>> = {
  path: checkedLater,
  per: checkText,
  timeZone: checkText,
};

/**
 * @param isOrdered - True if the result is a list of records.
 * @throws TypeError or RangeError
 */
export function queryOf(options: QueryOptions, isOrdered: boolean, checkBound?: BoundCheck): Query {
  const { where = {}, prefix, from, to, after, before, reverse, filter, literalPaths, signal } = options;
  const paths: string[] = [];
  const slotOf = (name: string, given: unknown): Slot => {
    const path = pathOf(name, given);
    if (literalPaths !== true) checkNotForeign(name, path, "query");
    return { path, slot: paths.includes(path) ? paths.indexOf(path) : paths.push(path) - 1 };
  };
  const listOf = <R>(
    option: "orderBy" | "by" | "sum" | "min" | "max",
    make: (name: string, given: unknown) => R,
  ): R[] => {
    const { [option]: given = [] } = options;
    if (!Array.isArray(given)) throw wrongType(`options.${option}`, 'an array such as ["cents"]', given);
    integerIn(0, PATHS_MAX)(`options.${option}.length`, given.length);
    return Array.from(given, (field, at) => make(`options.${option}[${at}]`, field));
  };
  const fields = fieldsOfWhere(where);
  integerIn(0, PATHS_MAX)("the number of conditions in options.where", fields.length);
  const conditions = fields.flatMap(([path, given]) => {
    const [slot, condition] = [
      slotOf("a field of options.where", path),
      conditionOf(path, given, checkBound),
    ];
    return condition === undefined ? [] : [{ ...condition, ...slot }];
  });
  const keySign = reverse === true ? -1 : 1;
  const terms = listOf("orderBy", (name, given): Term => {
    const { path, descending } = fieldOf(name, given, ORDER_FIELD);
    return { ...slotOf(name, path), sign: descending === true ? -keySign : keySign };
  });
  const by = listOf("by", (name, given) => {
    const { path, per, timeZone } = fieldOf(name, given, GROUP_FIELD);
    return {
      ...slotOf(name, path),
      period: (per ?? timeZone) === undefined ? undefined : new Period(name, per, timeZone),
    };
  });
  const [sum, min, max] = [listOf("sum", slotOf), listOf("min", slotOf), listOf("max", slotOf)];
  const keys =
    (prefix ?? from ?? to ?? after ?? before) === undefined ? undefined : { prefix, from, to, after, before };
  return {
    paths,
    conditions,
    keys,
    order: isOrdered ? { terms, keySign } : undefined,
    by,
    sum,
    min,
    max,
    filter,
    signal,
  };
}

/** The same query in the opposite order. */
export function reversed(query: Query): Query {
  const { terms = [], keySign = 1 } = query.order ?? {};
  return {
    ...query,
    order: { terms: terms.map((term) => ({ ...term, sign: -term.sign })), keySign: -keySign },
  };
}

/** A field of a list is its path, or an object with the path. */
function fieldOf<T extends { readonly path: string }>(
  name: string,
  given: unknown,
  checks: OptionChecks<T>,
): Partial<T> | (Partial<Omit<T, "path">> & { path: unknown }) {
  const isObject = typeof given === "object" && given !== null && !Array.isArray(given);
  // The cast is safe: the checks refuse other fields, and the caller checks the path.
  return optionsOf((isObject ? given : { path: given }) as T, checks, name);
}
