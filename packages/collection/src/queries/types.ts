/* The types of queries. Their paths and values follow from the type of a record, so a misspelt path does not compile. */
import type {
  CursorOptions,
  FieldOf,
  FilterOptions,
  Flattened,
  IndexRange,
  IndexValue,
  RecordRange,
  TemporalIndexValue,
  ValueAt,
} from "../types.ts";
import type { Beginning, Operator } from "../is.ts";

type ValueCondition<Value> =
  | Value
  | null
  | Operator<Value | null | (Value extends string ? Beginning : never)>;

type ListCondition<Value> = null | Operator<readonly (Value | null)[] | null>;

/** For a field of the type `unknown`, which may hold a value or a list. */
type OpenCondition<Value> = IndexValue extends Value ? ListCondition<IndexValue> : never;

/** The conditions of a query, by the paths of their fields. All of them must hold. */
export type Where<T = unknown> = {
  readonly [Path in FieldOf<T> | FieldOf<Flattened<T>>]?: Path extends FieldOf<T>
    ? ValueCondition<ValueAt<T, Path>> | OpenCondition<ValueAt<T, Path>>
    : ListCondition<ValueAt<T, Path>>;
};

/** A field to sort by: its path alone, or with a direction. */
export type OrderField<T = unknown> =
  | FieldOf<T>
  | { readonly path: FieldOf<T>; readonly descending?: boolean | undefined };

/** The paths of the fields that may hold such a value. */
type FieldWith<T, Value, Path = FieldOf<T>> = Path extends string
  ? [Extract<ValueAt<T, Path>, Value>] extends [never]
    ? never
    : Path
  : never;

/** A field to group by: its path alone, or a time with the period and the zone of its groups. */
export type GroupField<T = unknown> =
  | FieldOf<T>
  | {
      readonly path: FieldWith<T, Date | TemporalIndexValue>;
      readonly per: "day" | "week" | "month" | "year";
      readonly timeZone: string;
    };

/** Which records a query has. */
export interface WhereOptions<T = unknown> {
  /** A value, or a condition that `is` has made, for each path. `null` also matches a missing field. */
  readonly where?: Where<T> | undefined;
  /** If true, paths such as "price, net" are the names of fields. Otherwise they are refused as the syntax of another database. */
  readonly literalPaths?: boolean | undefined;
}

/** Which records a list has, and in which order. */
export interface ListOptions<T = unknown> extends WhereOptions<T>, RecordRange {
  /** A missing field sorts as `null`, below all values. Ties go by ascending key. `reverse` turns the whole order. */
  readonly orderBy?: readonly OrderField<T>[] | undefined;
}

/** Which page of a list to read. */
export interface ListPageOptions<T = unknown>
  extends Omit<ListOptions<T>, "limit">, FilterOptions<T>, CursorOptions {
  /** The number of records before the page, up to 100,000. It does not count if there is a cursor. */
  readonly offset?: number | undefined;
}

/** What `totals` groups and computes. */
export interface TotalsOptions<
  T = unknown,
  By = readonly GroupField<T>[],
  Sum = FieldOf<T>,
  Min = FieldOf<T>,
  Max = FieldOf<T>,
>
  extends WhereOptions<T>, FilterOptions<T>, Omit<RecordRange, "limit" | "reverse"> {
  /** The fields whose values make a group. Without any, there is one row. */
  readonly by?: By | undefined;
  /** The fields to sum. Missing values and `null` are skipped, here and for `min` and `max`. */
  readonly sum?: readonly (Sum extends FieldWith<T, number | bigint> ? Sum : never)[] | undefined;
  /** The fields whose least value is wanted. */
  readonly min?: readonly Min[] | undefined;
  /** The fields whose greatest value is wanted. */
  readonly max?: readonly Max[] | undefined;
}

/** The type of a sum. For a field of an unknown type it is `number`, although bigints give a bigint there too. */
type SumOf<Value> = IndexValue extends Value ? number : Value extends bigint ? bigint | 0 : number;

/** The totals of one group. It has `sum`, `min` and `max` only if the call has named fields for them. */
export interface TotalsRow<
  T = unknown,
  By extends readonly unknown[] = readonly GroupField<T>[],
  Sum extends string = FieldOf<T>,
  Min extends string = FieldOf<T>,
  Max extends string = FieldOf<T>,
> {
  /** The group's value for each field of `by`, or the label of its period, such as "2026-03". A missing field is `null`. */
  readonly group: { readonly [At in keyof By]: (By[At] extends string ? ValueAt<T, By[At]> : string) | null };
  readonly count: number;
  readonly sum: { readonly [Path in Sum]: SumOf<ValueAt<T, Path>> };
  /** `null` if the group has no value. */
  readonly min: { readonly [Path in Min]: ValueAt<T, Path> | null };
  readonly max: { readonly [Path in Max]: ValueAt<T, Path> | null };
}

/** How a query would be answered. */
export interface QueryPlan {
  /** The name of the index. Undefined if the query reads the records of the collection. */
  readonly index: string | undefined;
  /** The ranges that it reads, as `by(index).scan` takes them. */
  readonly ranges: readonly IndexRange<readonly (IndexValue | null)[]>[];
  /** True if it reads records to test, sort or sum them, and not only those that it returns. */
  readonly readsRecords: boolean;
  /** True if it must read all matches to find the first ones. */
  readonly sorts: boolean;
}
