/*
 * An index sorts its values by type first. So a bound of the wrong type, such as the text of a request on a field of dates, would select
 * all records or none. An index declares no types, so its entries have to tell.
 */
import { Buffer } from "node:buffer";
import { isError } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import type { Index } from "./definitions.ts";
import type { Item, Reads } from "./ports.ts";
import { beginningOf } from "./ranges.ts";
import { typeNameOf } from "./sortable.ts";
import type { IndexRange } from "./types.ts";

const REFUSAL = /\bthe bound "\w+" is /;

/** True for the refusal of {@link checkBoundTypes}, which is a plain `TypeError` like all misuse. */
export function isBoundTypeError(error: unknown): error is TypeError {
  return isError(error) && REFUSAL.test(error.message);
}

interface Query {
  readonly index: Index;
  readonly range: IndexRange<readonly unknown[]>;
  /** The entries that the query has read. One of the right type saves a further read. */
  readonly found?: readonly Item[];
}

/** @throws TypeError if a field has values, and none has the type of its bound. */
export async function checkBoundTypes(items: Reads, { index, range, found = [] }: Query): Promise<void> {
  const { prefix = [], signal } = range;
  const seen = [...found];
  const firstWith = async (beginning: string): Promise<string | undefined> => {
    const find = (): string | undefined => seen.find(({ key }) => key.startsWith(beginning))?.key;
    if (find() === undefined && Buffer.byteLength(beginning) < USER_KEY_BYTES_MAX)
      for await (const entry of items.scan({ prefix: beginning, limit: 1, signal })) seen.push(entry);
    return find();
  };
  for (const name of ["from", "to", "after", "before"] as const) {
    const bound: unknown = range[name];
    if (bound === undefined) continue;
    const values: readonly unknown[] = Array.isArray(bound) ? bound : [...prefix, bound];
    const whole = beginningOf(index, name, values);
    for (let at = prefix.length; at < values.length; at += 1) {
      const head = beginningOf(index, name, values.slice(0, at));
      const typed = whole.slice(0, head.length + 1);
      const entry = await firstWith(head);
      if (entry === undefined || (await firstWith(typed)) !== undefined) continue;
      const [given, held] = [typed, entry].map((key) => typeNameOf(key.slice(head.length)));
      throw new TypeError(
        `the bound "${name}" is ${given}, but the field ${index.fields[at]} holds ${held}: convert the bound`,
      );
    }
  }
}
