/*
 * A record whose path leads through an array has no entry, so a unique index would let its duplicates in. A write may not make such a
 * record. Release 0.4 has stored them, so one that exists already only causes a warning.
 */
import type { SignalOptions } from "@holdfast/environment";
import { KIB } from "@holdfast/environment/internal";
import type { Declared } from "./declared.ts";
import { meetsConditions } from "./entries.ts";
import { NotIndexableError, recordOf } from "./errors.ts";
import { arrayOn } from "./field-paths.ts";
import { decodeRecord, recordKeyOf, RECORDS } from "./layout.ts";
import type { ReadAccess, Subject } from "./ports.ts";
import type { KeyedRecord } from "./types.ts";
import { isSettled, settle, warnOnce } from "./warnings.ts";

/** A path that leads through an array does so in most records, so the first few tell. */
const SAMPLE = { count: 32, bytes: 256 * KIB } as const;

/** @param stored - The version that the collection has already. @throws {@link NotIndexableError} */
export function checkArrays(
  subject: Subject,
  declared: Declared,
  { key, value }: KeyedRecord,
  stored: KeyedRecord | undefined,
): void {
  const { name: index, fields, fieldOptions, unique } = declared;
  for (const [at, field] of fields.entries()) {
    const array =
      field.includes(".") && fieldOptions?.[at]?.each !== true ? arrayOn(value, field) : undefined;
    if (array === undefined || meetsConditions(declared, value) !== true) continue;
    const facts = { collection: subject.name, index, key, field };
    const reason = `leads through the elements of ${array}: to index them, declare { path, each: true }`;
    if (unique && arrayOn(stored?.value, field) === undefined) throw new NotIndexableError(facts, reason);
    const text = `the index "${index}" leaves out ${recordOf(facts)}${unique ? ", and so allows its duplicates" : ""}: ${field} ${reason}`;
    warnOnce(subject, { code: "mistake.index", topic: `array ${index}`, text });
  }
}

/** Looks at the first records, for a program that only reads them. It does so once, and only if an index has a path. */
export async function warnOfStoredArrays(
  access: ReadAccess,
  declared: readonly Declared[],
  { signal }: SignalOptions,
): Promise<void> {
  const indexes = declared.filter(
    ({ name, fields }) => fields.some((field) => field.includes(".")) && !isSettled(access, `sample ${name}`),
  );
  if (indexes.length === 0) return;
  await access.loosely(
    async (items) => {
      let sizeBytes = 0;
      for await (const item of items.scan({ prefix: RECORDS, limit: SAMPLE.count, signal })) {
        const key = recordKeyOf(item.key);
        const record = { key, value: decodeRecord(access, key, item.value) };
        for (const index of indexes) checkArrays(access, index, record, record);
        if ((sizeBytes += item.value.length) >= SAMPLE.bytes) break;
      }
    },
    { signal },
  );
  for (const { name } of indexes) settle(access, `sample ${name}`);
}
