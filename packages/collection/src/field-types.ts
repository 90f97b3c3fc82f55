/*
 * A field of an index holds one type. Text among dates would be in no query for dates, so its write is refused.
 *
 * The definitions note the type of each field once a write has seen no other one there. Each write reads them anyway, so only a write of
 * another type reads entries. A write that may mix types removes the note.
 */
import { kindOf, placeOf } from "@holdfast/datasets/internal";
import { checkFormat, isTemporalType } from "@holdfast/values";
import { NULL, TEXT, typeNameOf } from "./cell.ts";
import type { Index } from "./definitions.ts";
import { NotIndexableError } from "./errors.ts";
import { elementsAt } from "./field-paths.ts";
import type { IndexEntry } from "./index-entries.ts";
import { ENTRIES, ID_LENGTH } from "./layout.ts";
import type { Packed } from "./packer.ts";
import type { Reads, Subject } from "./ports.ts";
import { endOfValue, typeAt } from "./sortable.ts";

/** The value that an entry has in one field. */
export interface FieldValue extends IndexEntry {
  readonly at: number;
  readonly type: string;
  /** Where the value begins in the entry. */
  readonly start: number;
}

/** A write whose types are judged. */
export interface TypedWrite {
  /** The entries that it has just deleted. */
  readonly given: readonly IndexEntry[];
  readonly doubted: readonly FieldValue[];
  mayMix(index: Index): boolean;
  recordOf(key: string): Pick<Packed, "value" | "ofNewFormat"> | undefined;
}

/**
 * For a later field of an index, the entries that have the write's values in the earlier fields count, and a sample of the others. After
 * each of its reads, the sample skips the entries that continue the last one's type under the same earlier values.
 */
const SAMPLE = { readsCount: 200, entriesCount: 8 } as const;

/** The values of these entries that are neither null nor of the type that `known` gives for their field. */
export function valuesIn(
  indexEntries: readonly IndexEntry[],
  known: (index: Index, at: number) => string | undefined = () => undefined,
): FieldValue[] {
  const values: FieldValue[] = [];
  for (const indexEntry of indexEntries) {
    const { index, entry } = indexEntry;
    let start = ENTRIES.length + ID_LENGTH;
    for (let at = 0; at < index.fields.length && index.mixedTypes !== true; at += 1) {
      const type = typeAt(entry, start);
      if (type !== NULL && type !== known(index, at)) values.push({ ...indexEntry, at, type, start });
      start = endOfValue(entry, start);
    }
  }
  return values;
}

export function notedType({ types }: Index, at: number): string | undefined {
  return types?.[at] ?? undefined;
}

/**
 * Judges the values that lack the noted type, before their entries are written. Resolves with the indexes whose notes change.
 *
 * @throws {@link NotIndexableError} if a field has entries of another type, and none of the value's.
 */
export async function judgeTypes(
  subject: Subject,
  items: Reads,
  write: TypedWrite,
): Promise<Map<string, Index>> {
  const changed = new Map<string, Index>();
  const note = ({ index, at }: FieldValue, type: string | null): void => {
    const own = changed.get(index.id) ?? index;
    if ((notedType(own, at) ?? null) === type) return;
    const types = own.fields.map((_, other) => (other === at ? type : (notedType(own, other) ?? null)));
    changed.set(index.id, { ...own, types });
  };
  const had = new Set(valuesIn(write.given).map((value) => fieldOf(value) + value.type));
  /** For each field, the types that this write has been allowed. */
  const allowed = new Map<string, Set<string>>();
  for (const value of write.doubted) {
    const { index, type } = value;
    const own = allowed.getOrInsertComputed(fieldOf(value), () => new Set());
    if (own.has(type)) continue;
    const held = write.mayMix(index) ? undefined : own.union(await heldTypesOf(items, value));
    const [other] = held?.difference(new Set([type])) ?? [];
    if (other !== undefined && held?.has(type) !== true && !had.has(fieldOf(value) + type)) {
      const record = write.recordOf(value.key);
      // Before format 8, the text may be a value of Temporal, which will fit afterwards.
      if (type === TEXT) checkFormat(subject.format, record?.ofNewFormat);
      throw typeRefusalOf(subject, value, other, record?.value);
    }
    if (held === undefined || own.size > 0) note(value, null);
    else if (other === undefined) note(value, type);
    own.add(type);
  }
  return changed;
}

/** Names one field of one index. */
export function fieldOf({ index, at }: FieldValue): string {
  return `${index.id} ${at} `;
}

/** @param held - A type that the field has in other records. */
export function typeRefusalOf(
  { name: collection }: Subject,
  { index, at, type, key }: FieldValue,
  held: string,
  record?: unknown,
): NotIndexableError {
  const field = index.fields[at] ?? "";
  const [value] = elementsAt(record, field);
  const kind = typeof value === "object" && value !== null ? kindOf(value) : "";
  const advice =
    isTemporalType(kind) && held === TEXT
      ? `Release 0.7 stored each ${kind} as text, so add a migration that converts it${migrationOf(index, at, kind)}`
      : "Convert the value, change the type of all records by a migration, or declare mixedTypes: true";
  return new NotIndexableError(
    { collection, index: index.name, key, field },
    `is ${isTemporalType(kind) ? `a ${kind}` : typeNameOf(type)}, but other records have ${typeNameOf(held)} there, and no query would find both. ${advice}`,
  );
}

function migrationOf({ fields, fieldOptions }: Index, at: number, kind: string): string {
  if (fieldOptions?.[at]?.each === true) return ` in each element, by ${kind}.from`;
  const names = (fields[at] ?? "").split(".");
  const place = placeOf(["record", ...names]);
  const optional = ["record", ...names.map((name) => placeOf(["_", name]).replace(/^_\.?/, ""))].join("?.");
  const name = `${names
    .join("-")
    .replaceAll(/[^\w-]/g, "")
    .slice(0, 80)}-to-temporal`;
  return `: { name: "${name}", change(record) { if (typeof ${optional} === "string") ${place} = ${kind}.from(${place}); return record; } }`;
}

/** Where the value of a field begins in an entry. */
function startOf(entry: string, at: number): number {
  return at === 0 ? ENTRIES.length + ID_LENGTH : endOfValue(entry, startOf(entry, at - 1));
}

/** The types, without null, that the entries have in the field of this value. */
async function heldTypesOf(
  items: Reads,
  { index, entry, at, start, type }: FieldValue,
): Promise<Set<string>> {
  const [held, prefix] = [new Set<string>(), entry.slice(0, start)];
  // Entries sort by type, so one read finds each type.
  for (let from = prefix; ;) {
    const [first] = await items.page({ prefix, from, limit: 1 });
    if (first === undefined) break;
    held.add(typeAt(first.key, start));
    from = prefix + String.fromCharCode(first.key.charCodeAt(start) + 1);
  }
  const isMixed = (): boolean => held.has(type) && held.size - Number(held.has(NULL)) > 1;
  for (
    let [from, left] = [ENTRIES + index.id, at === 0 ? 0 : SAMPLE.readsCount];
    left > 0 && !isMixed();
    left -= 1
  ) {
    const sample = await items.page({ prefix: ENTRIES + index.id, from, limit: SAMPLE.entriesCount });
    const last = sample.at(-1)?.key;
    for (const { key } of sample) held.add(typeAt(key, startOf(key, at)));
    if (last === undefined || sample.length < SAMPLE.entriesCount) break;
    const lastStart = startOf(last, at);
    from = last.slice(0, lastStart) + String.fromCharCode(last.charCodeAt(lastStart) + 1);
  }
  held.delete(NULL);
  return held;
}
