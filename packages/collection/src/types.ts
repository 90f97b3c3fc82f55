/* The types that programs see. Fields, names of indexes and the values of queries all follow from the type of a record. */
import type { SignalOptions } from "@holdfast/environment";

/** A value of Temporal that has an order. It is known by its tag, so a program needs no types of Temporal. */
export interface TemporalIndexValue {
  readonly [Symbol.toStringTag]: `Temporal.${"Instant" | "ZonedDateTime" | `Plain${"Date" | "DateTime" | "Time" | "YearMonth"}`}`;
}

/** A value that an index can hold. */
export type IndexValue = string | number | bigint | boolean | Date | TemporalIndexValue;

/** One issue that a validator reports. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The result of a validator for a value. */
export type SchemaResult =
  | { readonly value: unknown; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** A validator that follows Standard Schema 1, such as those of Zod, Valibot and ArkType. */
export interface RecordSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly version: 1;
    readonly validate: (value: unknown) => SchemaResult | Promise<SchemaResult>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Opaque =
  | IndexValue
  | readonly unknown[]
  | ReadonlySet<unknown>
  | ReadonlyMap<unknown, unknown>
  | ArrayBufferView;

type ElementOf<T> = T extends readonly (infer Element)[] | ReadonlySet<infer Element> ? Element : T;

/** The fields of `T` that can be indexed. A field of an inner object is a path, such as "address.city", of up to five names. */
export type FieldOf<T, Above extends readonly unknown[] = []> = unknown extends T
  ? string
  : T extends Opaque | null | undefined
    ? never
    : Above["length"] extends 5
      ? never
      : {
          [Name in keyof T & string]:
            | (unknown extends T[Name] ? Name : NonNullable<T[Name]> extends IndexValue ? Name : never)
            | `${Name}.${FieldOf<T[Name], [...Above, Name]>}`;
        }[keyof T & string];

/** `T` with each array replaced by its element type, for the paths of fields with `each`. */
export type Flattened<T> = unknown extends T
  ? T
  : T extends Opaque | null | undefined
    ? T
    : { [Name in keyof T]: Flattened<ElementOf<T[Name]>> };

/** How an index treats one of its fields. */
export interface FieldOptions {
  /** If true, texts that differ only in case, or in how their accents are composed, are one value. */
  readonly ignoreCase?: boolean | undefined;
  /** If true, a record has an entry for each distinct element of the array, up to 1,000. One field of an index may have it. */
  readonly each?: boolean | undefined;
  /** If true, missing and `null` are one value, which is lower than all others and can be asked for. */
  readonly nulls?: boolean | undefined;
  /** If true, the field sorts from high to low. `from` stays the low bound. */
  readonly descending?: boolean | undefined;
}

/** A field of an index: its path alone, or with options. */
export type IndexField<T = unknown> =
  | FieldOf<T>
  | (FieldOptions & { readonly path: FieldOf<T> })
  | (FieldOptions & { readonly path: FieldOf<Flattened<T>>; readonly each: true });

/** A value that the option `where` can ask for. */
export type ConditionValue = string | number | boolean | null;

/**
 * The value type for a field of type `unknown`. The compiler compares two handle types by passing `any` as the field.
 * That must give `any`, so that a handle with typed indexes is assignable to one without.
 */
type UnknownValue<Field> = unknown extends Field ? Field : IndexValue;

/** The values that an index can hold of a field. */
export type ValueAt<T, Field> = unknown extends T
  ? IndexValue
  : T extends unknown
    ? Field extends keyof T
      ? unknown extends T[Field]
        ? UnknownValue<Field>
        : Extract<ElementOf<T[Field]>, IndexValue>
      : Field extends `${infer Name extends keyof T & string}.${infer Rest}`
        ? ValueAt<ElementOf<T[Name]>, Rest>
        : never
    : never;

type ValueOf<T, Field> = Field extends { readonly path: infer Path }
  ? ValueAt<T, Path> | ("nulls" extends keyof Field ? (true extends Field["nulls"] ? null : never) : never)
  : ValueAt<T, Field>;

/** The values of these fields, as a tuple. */
export type ValuesOf<T, Fields extends readonly unknown[]> = {
  readonly [At in keyof Fields]: ValueOf<T, Fields[At]>;
};

type Beginnings<Values extends readonly unknown[]> = Values extends readonly [...infer First, unknown]
  ? Values | Beginnings<Readonly<First>>
  : Values;

/**
 * An array whose length the compiler does not know, such as that of a variable. An array literal does not match this
 * type, so the order of its values is still checked.
 */
type AnyCountOf<Value> = readonly Value[] & { readonly 0?: never };

/** An index, as a program declares it. */
export interface IndexDeclaration<T = unknown> {
  /** The records are sorted by these fields, and then by key. A record in which one is missing or null is not in the index, unless it has `nulls`. */
  readonly fields: readonly IndexField<T>[];
  /** Up to 16 further fields whose values each entry carries. A query needs no record to test, sort or sum them. */
  readonly include?: readonly FieldOf<T>[] | undefined;
  /** If true, no two records may have the same values in all fields. */
  readonly unique?: boolean | undefined;
  /** Only the records whose fields have these values are in the index. `null` also matches a missing field. */
  readonly where?:
    | { readonly [Path in FieldOf<T>]?: Extract<ValueAt<T, Path>, ConditionValue> | null }
    | undefined;
  /** If true, paths such as "price, net" or "*tags" are the names of fields. Otherwise they are refused as the syntax of another database. */
  readonly literalPaths?: boolean | undefined;
  /** If true, a field may hold several types. Otherwise a write or a query with another type than that of its entries is refused. */
  readonly mixedTypes?: boolean | undefined;
}

/** Indexes by their names. */
export type IndexDeclarations<T = unknown, Name extends string = string> = Readonly<
  Record<Name, IndexDeclaration<T>>
>;

/** The constraint for the type of a handle's indexes. */
export type KnownIndexes = Readonly<Record<string, { readonly fields: readonly unknown[] }>>;

/** An index that a collection has. */
export interface IndexInfo {
  readonly name: string;
  /** The paths of its fields. */
  readonly fields: readonly string[];
  /** The options of each field, in the same order. Absent if the index has no options but `unique`. */
  readonly fieldOptions?: readonly FieldOptions[];
  /** The paths of the further fields that its entries carry. */
  readonly include?: readonly string[];
  readonly unique: boolean;
  readonly where?: Readonly<Record<string, ConditionValue>>;
  readonly mixedTypes?: true;
  /** Writers maintain an index that is being built, but it answers no query yet. */
  readonly state: "building" | "ready";
}

/** A record with its key. */
export interface KeyedRecord<T = unknown> {
  readonly key: string;
  readonly value: T;
}

/** Some records of a range. */
export interface RecordPage<T = unknown> {
  readonly items: KeyedRecord<T>[];
  /** Pass it as the option `cursor` to get the next page. It is safe in a URL, and undefined on the last page. */
  readonly cursor: string | undefined;
  /** Pass it as the option `cursor` to get the page before this one. It is undefined on the first page. */
  readonly previous: string | undefined;
}

/** A condition on the records of a range. */
export interface FilterOptions<T = unknown> {
  /** Selects the records for which this synchronous function is true. `limit` counts these matches. */
  readonly filter?: ((record: T, key: string) => boolean | undefined) | undefined;
}

/** Which page to read. */
export interface CursorOptions {
  /** The maximum number of records, from 1 to 10,000. */
  readonly limit: number;
  /** The `cursor` or the `previous` of another page. If it is absent, null or empty, the first page is read. */
  readonly cursor?: string | null | undefined;
}

/** A range. `from` and `to` are inclusive, `after` and `before` exclusive. `from` and `after` are the low end, also with `reverse`. */
export interface Bounds<Bound> extends SignalOptions {
  readonly from?: Bound | undefined;
  readonly to?: Bound | undefined;
  readonly after?: Bound | undefined;
  readonly before?: Bound | undefined;
  readonly limit?: number | undefined;
  readonly reverse?: boolean | undefined;
}

/** A range of records by their keys. */
export interface RecordRange extends Bounds<string> {
  /** Selects only the keys that begin with this text. */
  readonly prefix?: string | undefined;
}

/** A range of an index. A bound is a value of the field after the prefix, or an array of values from the first field on. */
export interface IndexRange<Values extends readonly unknown[] = readonly IndexValue[]> extends Bounds<
  Values[number] | Beginnings<Values> | AnyCountOf<Values[number]>
> {
  /** The exact values of the first fields. */
  readonly prefix?: Beginnings<Values> | AnyCountOf<Values[number]> | undefined;
  /** Selects only the records whose field after the prefix begins with this text. */
  readonly startsWith?: string | undefined;
}

/** The options of a deletion beside its range. */
export interface DeletionOptions {
  /** Must be true to delete without a range, which deletes all records. */
  readonly all?: boolean | undefined;
}

/** When a record expires. */
export interface RecordLifetime {
  /** The record expires this many milliseconds after the write; at least 1. */
  readonly expiresMs?: number | undefined;
  readonly expiresAtMs?: number | Date | undefined;
}

/** The options of a put. Without them the record is permanent, even if it had a lifetime before. */
export interface PutRecordOptions extends RecordLifetime, SignalOptions {
  /** If true, an existing record keeps its lifetime, and the other options apply only to a new key. */
  readonly keepLifetime?: boolean | undefined;
}

/** The options of an update. The record keeps its lifetime unless they give one. */
export interface UpdateRecordOptions<T> extends PutRecordOptions {
  /** The function gets this value if the key has no record. */
  readonly initial?: T | undefined;
}

/** One change in a batch: a record to put, or no field `value` to delete. */
export interface RecordChange<T> extends RecordLifetime {
  readonly key: string;
  readonly value?: T;
}

/** One change of the shape of all records. It has either `change`, `upcoming` or `retired`. */
export type CollectionMigration = {
  /** The migration's name. The database remembers it and its place in the list, so that the migration runs only once. */
  readonly name: string;
} & (
  | {
      /** Returns the new record. It is called once for each record, and may read, but not write. */
      // oxlint-disable-next-line typescript/no-explicit-any -- the shapes of earlier releases need have no type any more
      change(record: Record<string, any>, key: string): object | Promise<object>;
    }
  | {
      /** A later release will run it. This program reads both shapes, and writes only the new one. */
      readonly upcoming: true;
    }
  | {
      /** Its function is deleted, so it must have finished, unless the collection is empty. */
      readonly retired: true;
    }
);

/** What a dry run has found: the work that the same call without `dryRun` would do. */
export interface CollectionRehearsal {
  /** The names of the migrations that would run. */
  readonly migrations: readonly string[];
  /** The names of the indexes that would be built. */
  readonly indexes: readonly string[];
  /** The number of records that were tried. It is 0 if there is neither work nor a validator. */
  readonly recordsCount: number;
  /** The number of records that the migrations would change. */
  readonly changedCount: number;
}

/** One problem that a rehearsal has found. It has the code, the facts and the message of its error. */
export interface RecordProblem {
  readonly code: string;
  readonly key: string;
  readonly message: string;
  readonly migration?: string;
  readonly index?: string;
  readonly field?: string;
  /** The record that has the same unique value. */
  readonly otherKey?: string;
}

/** How far a rehearsal, a build or a migration has come. */
export interface CollectionProgress {
  readonly collection: string;
  readonly task: "rehearsal" | "build" | "migration";
  /** The names of the migrations or of the indexes. A rehearsal has both. */
  readonly names: readonly string[];
  /** The number of processed records. For a build or a migration, it counts those of all processes, also before a restart. */
  readonly doneCount: number;
}

/** The options of work on all records, such as a build or a migration. */
export interface CollectionWorkOptions extends SignalOptions {
  /** Called after each of the short transactions into which the work is divided, and after each 10,000 records of a rehearsal. */
  readonly onProgress?: ((progress: CollectionProgress) => void) | undefined;
}

/** A difference between an index and the records. */
export interface IndexProblem {
  /** The name of the index. Empty for an entry whose index has lost its definition. */
  readonly index: string;
  readonly key: string;
  /** "missing": the record lacks an entry. "stray": an entry matches no current record. "invalid": the record cannot be indexed. */
  readonly kind: "missing" | "stray" | "invalid";
}

/** The result of comparing the indexes with the records. */
export interface CollectionCheck {
  readonly recordsCount: number;
  readonly entriesCount: number;
  readonly problemsCount: number;
  /** The first 100 problems. */
  readonly problems: readonly IndexProblem[];
}
