/*
 * Finds the values of a query that have the wrong type, such as the text of a request on a field of dates. They select no record.
 * An index declares no types, so its entries have to tell.
 */
import { Buffer } from "node:buffer";
import { isError } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import type { Index } from "./definitions.ts";
import type { Item, Reads, Subject } from "./ports.ts";
import { beginningOf, BOUNDS, valuesOfBound } from "./ranges.ts";
import { typeNameOf } from "./sortable.ts";
import type { IndexRange } from "./types.ts";
import { isSettled, settle, warnOnce } from "./warnings.ts";

const REFUSAL = /\bthe bound "\w+" is /;

/** True for the refusal of {@link checkTypes}, which is a plain `TypeError` like all misuse. */
export function isBoundTypeError(error: unknown): error is TypeError {
  return isError(error) && REFUSAL.test(error.message);
}

/** A query that has run. */
interface Query {
  readonly index: Index;
  readonly range: IndexRange<readonly unknown[]>;
  /** The entries that the query has read. One of the right type saves a further read. */
  readonly found?: readonly Item[];
  readonly isEmpty: boolean;
}

/** Reads the key of the first entry that has this beginning. */
type Finder = (beginning: string) => Promise<string | undefined>;

/**
 * Warns if an exact value has the wrong type. A program may look for such a value on purpose.
 *
 * @throws TypeError if a field has values, and none has the type of its bound.
 */
export async function checkTypes(subject: Subject, items: Reads, query: Query): Promise<void> {
  const { index, range, isEmpty } = query;
  const { prefix = [], startsWith } = range;
  const find = finderOf(items, query);
  for (const name of BOUNDS) {
    const values = valuesOfBound(range, name) ?? [];
    for (let at = prefix.length; at < values.length; at += 1) {
      const types = await typesAt(find, index, values.slice(0, at + 1));
      if (types !== undefined && types.given !== types.held)
        throw new TypeError(
          `the bound "${name}" is ${types.given}, but the field ${index.fields[at]} holds ${types.held}: convert the bound`,
        );
    }
  }
  if (!isEmpty) return;
  const values = startsWith === undefined ? prefix : [...prefix, startsWith];
  for (const [at, value] of values.entries()) {
    // Many look-ups find nothing. Only the first one with each type pays for the search.
    const topic = `type ${index.name} ${at} ${typeof value}`;
    if (isSettled(subject, topic)) continue;
    const types = await typesAt(find, index, values.slice(0, at + 1));
    if (types === undefined) return;
    if (types.given === types.held) settle(subject, topic);
    else {
      const text = `the index "${index.name}" of "${subject.name}" was asked for ${types.given}, but its field ${index.fields[at]} holds ${types.held}: convert the value`;
      warnOnce(subject, { code: "mistake.type", topic, text });
    }
  }
}

/** The type of the last value; and the same type if the index has it after the other values, or else one that it has. */
async function typesAt(
  find: Finder,
  index: Index,
  values: readonly unknown[],
): Promise<Readonly<Record<"given" | "held", string>> | undefined> {
  const head = beginningOf(index, "prefix", values.slice(0, -1));
  const typed = beginningOf(index, "prefix", values).slice(0, head.length + 1);
  const first = await find(head);
  if (first === undefined) return undefined;
  const held = (await find(typed)) ?? first;
  return { given: typeNameOf(typed.slice(head.length)), held: typeNameOf(held.slice(head.length)) };
}

function finderOf(items: Reads, { range: { signal }, found = [] }: Query): Finder {
  const seen = [...found];
  return async (beginning) => {
    const find = (): string | undefined => seen.find(({ key }) => key.startsWith(beginning))?.key;
    if (find() === undefined && Buffer.byteLength(beginning) < USER_KEY_BYTES_MAX)
      for await (const entry of items.scan({ prefix: beginning, limit: 1, signal })) seen.push(entry);
    return find();
  };
}
