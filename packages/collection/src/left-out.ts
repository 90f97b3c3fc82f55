/*
 * An index leaves out a record that lacks one of its fields. It can serve a query that may match such a record only together with its
 * *notes*: a hidden second index, which has an entry for each record that the first leaves out.
 *
 * Writers of release 0.7 keep no notes. So a plain index gets them only from the first query that needs them, and in format 8. An index that
 * leaves out most records loses them again, and is marked as sparse.
 */
import { hash } from "node:crypto";
import { type Declared, isNotes, notesNameOf } from "./declared.ts";
import { type Index, named, readIndexes, removeIndexes } from "./definitions.ts";
import { valueAt } from "./field-paths.ts";
import { ENTRIES, VALUES_END } from "./layout.ts";
import type { Writes } from "./ports.ts";
import { encoded } from "./sortable.ts";

/** A note must fit a key whatever its record holds, so it has only the beginning of a long value, and the hash of a long key. */
const [VALUE_LENGTH_MAX, KEY_LENGTH_MAX] = [32, 200];

/** An index is sparse if it has fewer entries than notes, and at least `min` notes. Both are counted up to `max`. */
const SPARSE_COUNTS = { min: 1000, max: 2048 } as const;

/** The declaration of an index's notes. Undefined if it leaves out no record that a query can ask it for. */
export function notesOf({ name, fields, fieldOptions, where }: Declared): Declared | undefined {
  if (fields.every((_, at) => !mayLack({ fieldOptions }, at))) return undefined;
  return {
    name: notesNameOf(name),
    fields,
    unique: false,
    mixedTypes: true,
    ...(fieldOptions && { fieldOptions }),
    ...(where && { where }),
  };
}

/** True if a record without this field is left out. A field with `each` does not count, because a query uses it only for an element. */
export function mayLack(
  { fieldOptions }: { readonly fieldOptions?: Declared["fieldOptions"] | undefined },
  at: number,
): boolean {
  return fieldOptions?.[at]?.nulls !== true && fieldOptions?.[at]?.each !== true;
}

/** The note of a record that meets the conditions of the index, if it needs one. */
export function noteEntriesOf(notes: Index, key: string, record: unknown): string[] {
  if (notes.fields.every((path, at) => !mayLack(notes, at) || valueAt(record, path) !== undefined)) return [];
  const shortKey = key.length <= KEY_LENGTH_MAX ? key : hash("sha256", key, "base64url");
  return [notesPrefixOf(notes, valueAt(record, notes.fields[0] ?? "")) + VALUES_END + shortKey];
}

/** The beginning of the notes of the records with this value in the first field. So a query for one tenant reads only its own. */
export function notesPrefixOf({ id, fieldOptions }: Index, value: unknown): string {
  const options = fieldOptions?.[0];
  const text = options?.each === true ? "" : (encoded(value ?? null, { ...options, nulls: true }) ?? "");
  return ENTRIES + id + text.slice(0, VALUE_LENGTH_MAX).toWellFormed();
}

/** Removes the notes of each index that these new entries show to be sparse. */
export async function dropSparseNotes(
  items: Writes,
  written: readonly { readonly index: Index; readonly entry: string }[],
): Promise<void> {
  const counted = written.filter(({ index, entry }) => isNotes(index) && isCounted(entry));
  for (const notes of new Set(counted.map(({ index }) => index))) {
    const isOwner = ({ name }: Index): boolean => notesNameOf(name) === notes.name;
    const [indexes, count] = [
      await readIndexes(items),
      await items.count({ prefix: ENTRIES + notes.id, limit: SPARSE_COUNTS.max }),
    ];
    const owner = indexes.find(isOwner);
    if (owner === undefined || named(indexes, notes.name) === undefined || count < SPARSE_COUNTS.min)
      continue;
    if ((await items.count({ prefix: ENTRIES + owner.id, limit: count })) === count) continue;
    const marked = indexes.map((index): Index => (isOwner(index) ? { ...index, isSparse: true } : index));
    await removeIndexes(items, marked, ({ name }) => name === notes.name);
  }
}

/** The counts would slow each write, and make it conflict with others. So they follow only one of 256 notes. */
function isCounted(entry: string): boolean {
  return hash("sha256", entry, "buffer")[0] === 0;
}
