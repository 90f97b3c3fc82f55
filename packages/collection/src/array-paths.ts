/*
 * A record does not fit an index if a path without the option `each` leads through the elements of an array. The index
 * would leave it out, and a unique one would accept its duplicates.
 *
 * Releases up to 0.6 stored such records. They can be read, deleted and replaced, because `entriesOf` still gives the
 * entries that they have.
 */
import type { SignalOptions } from "@holdfast/environment";
import { KIB } from "@holdfast/environment/internal";
import { type Declared, isNotes } from "./declared.ts";
import { type Index, named, readIndexes } from "./definitions.ts";
import { meetsConditions, type Misfit } from "./entries.ts";
import { NotIndexableError } from "./errors.ts";
import { arrayOn } from "./field-paths.ts";
import { decodeRecord, recordKeyOf, RECORDS } from "./layout.ts";
import type { ReadAccess, Reads, Subject } from "./ports.ts";

/** The size of the sample. If a path leads through an array, it does so in most records, so the first few records show it. */
const SAMPLE = { count: 32, bytes: 256 * KIB } as const;

/** The stored indexes whose sample was sound. */
const sampled: WeakSet<Index> = new WeakSet();

/** The first field of an index whose path leads through an array in this record. */
export function arrayMisfitOf(index: Declared, record: unknown): Misfit | undefined {
  if (isNotes(index)) return undefined;
  for (let at = 0; at < index.fields.length; at += 1) {
    const field = index.fields[at] as string;
    const array =
      field.includes(".") && index.fieldOptions?.[at]?.each !== true ? arrayOn(record, field) : undefined;
    if (array === undefined || meetsConditions(index, record) !== true) continue;
    const reason = `leads through the elements of ${array}: to index them, declare { path, each: true } under a new name, and remove this index with dropIndex() or "holdfast reindex --drop"`;
    return { field, reason };
  }
  return undefined;
}

/**
 * Refuses a declared index that leaves out one of the collection's first records in this way. So a program that only
 * reads learns of it too. Only `check` reads all records.
 *
 * @throws {@link NotIndexableError}
 */
export async function checkStoredArrays(
  access: Subject & Pick<ReadAccess, "loosely">,
  declared: readonly Declared[],
  { signal }: SignalOptions,
): Promise<void> {
  const dotted = declared.filter(({ fields }) => fields.some((field) => field.includes(".")));
  if (dotted.length === 0) return;
  const check = async (items: Reads): Promise<void> => {
    const indexes = (await readIndexes(items)).filter(
      (index) => named(dotted, index.name) !== undefined && !sampled.has(index),
    );
    if (indexes.length === 0) return;
    let sizeBytes = 0;
    for await (const item of items.scan({ prefix: RECORDS, limit: SAMPLE.count, signal })) {
      const key = recordKeyOf(item.key);
      const record = decodeRecord(key, item.value);
      for (const index of indexes) {
        const { field, reason = "" } = arrayMisfitOf(index, record) ?? {};
        if (field !== undefined)
          throw new NotIndexableError({ collection: access.name, index: index.name, key, field }, reason);
      }
      if ((sizeBytes += item.value.length) >= SAMPLE.bytes) break;
    }
    for (const index of indexes) sampled.add(index);
  };
  await access.loosely(check, { signal });
}
