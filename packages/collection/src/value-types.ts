/*
 * Refuses query values of the wrong type, such as text from a request for a field of dates. They would silently select
 * no record. An index declares no types, so the type of a field is taken from its entries.
 */
import { Buffer } from "node:buffer";
import { andThen, isError, type MaybePromise } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { typeNameOf } from "./cell.ts";
import type { Index } from "./definitions.ts";
import type { Item, QueryReads } from "./ports.ts";
import { beginningOf, BOUNDS, valuesOfBound } from "./ranges.ts";
import { sortable, typeAt } from "./sortable.ts";
import type { CursorOptions, IndexRange } from "./types.ts";

const REFUSAL = /\bbut the field .* holds .*: convert the (?:bound|value)$/;

/**
 * The fields of each stored index that were seen to hold a type. Empty results are common, so an exact value is checked
 * only until then.
 */
const heldTypes: WeakMap<Index, Set<string>> = new WeakMap();

/** True for the refusal of {@link checkTypes}, which is a plain `TypeError` like all misuse. */
export function isValueTypeError(error: unknown): error is TypeError {
  return isError(error) && REFUSAL.test(error.message);
}

/** A query of an index that has run, and whose values are now checked for having the wrong type. */
export interface Query {
  readonly index: Index;
  readonly range: IndexRange<readonly unknown[]> & Pick<CursorOptions, "cursor">;
  /**
   * The index entries that the query has already read. If one has the same type as the query's value, the type check
   * needs no further read.
   */
  readonly found?: readonly Item[];
  readonly isEmpty: boolean;
}

/**
 * `given` is the type of a query's value for one field. `held` is the type that the index has in that field, among the
 * entries that match the query's earlier fields. If any of them has the given type, `held` equals `given`.
 */
type Types = Readonly<Record<"given" | "held", string>>;

/** @throws TypeError if a field has values, and none has the type of its bound or of its exact value. */
export function checkTypes(items: QueryReads, query: Query): MaybePromise<void> {
  const { index, range, isEmpty } = query;
  const { prefix = [], startsWith } = range;
  let checked: MaybePromise<void> = undefined;
  const check = (values: readonly unknown[], judge: (types: Types) => void): void => {
    if (values.at(-1) === null) return;
    checked = andThen(checked, () =>
      andThen(typesAt(items, query, values), (types) => types && judge(types)),
    );
  };
  for (const name of BOUNDS) {
    const values = valuesOfBound(range, name) ?? [];
    for (let at = prefix.length; at < values.length; at += 1)
      check(values.slice(0, at + 1), ({ given, held }) => {
        if (given === held) return;
        throw new TypeError(
          `the bound "${name}" is ${given}, but the field ${index.fields[at]} holds ${held}: convert the bound`,
        );
      });
  }
  const values = startsWith === undefined ? prefix : [...prefix, startsWith];
  // A later page is empty because its records are gone, and not because of a type.
  for (const [at, value] of isEmpty && !range.cursor ? values.entries() : []) {
    const topic = `${at} ${sortable(value)?.charAt(0)}`;
    if (heldTypes.get(index)?.has(topic) === true) continue;
    check(values.slice(0, at + 1), ({ given, held }) => {
      if (given !== held)
        throw new TypeError(
          `the index "${index.name}" was asked for ${given}, but the field ${index.fields[at]} holds ${held}: convert the value`,
        );
      heldTypes.getOrInsertComputed(index, () => new Set()).add(topic);
    });
  }
  return checked;
}

/** Compares the type of the last of `values` with the entries. Undefined if no entry begins with the preceding values. */
function typesAt(
  items: QueryReads,
  { index, found = [] }: Query,
  values: readonly unknown[],
): MaybePromise<Types | undefined> {
  const head = beginningOf(index, "prefix", values.slice(0, -1));
  const typed = beginningOf(index, "prefix", values).slice(0, head.length + 1);
  if (Buffer.byteLength(typed) >= USER_KEY_BYTES_MAX) return undefined;
  const { nulls, descending } = index.fieldOptions?.[values.length - 1] ?? {};
  // One entry is read to learn the field's type. Null would not tell it, so the index is read from the end at which
  // nulls do not sort.
  const reverse = nulls === true && descending !== true;
  const find = (prefix: string): MaybePromise<string | undefined> =>
    andThen(items.page({ prefix, limit: 1, reverse }), ([first]) => first?.key);
  const typeIn = (key: string): string => typeNameOf(typeAt(key, head.length));
  if (found.some(({ key }) => key.startsWith(typed))) return { given: typeIn(typed), held: typeIn(typed) };
  return andThen(
    andThen(find(typed), (key) => key ?? find(head)),
    (key) =>
      key === undefined || typeIn(key) === "null" ? undefined : { given: typeIn(typed), held: typeIn(key) },
  );
}
