/* Converts a record to an item. Values other than strings are stored as written. */
import { HoldfastError, utf8 } from "@holdfast/environment";
import { wallClockMs } from "@holdfast/environment/real-time";
import { mistakeInLifetime } from "@holdfast/datasets/internal";
import { checkItem } from "@holdfast/remote";
import { isEncoded, UsageError } from "@holdfast/text";
import { fromTypedJson } from "@holdfast/values";
import type { ColumnTypes, Typed } from "./column-types.ts";
import {
  DESCRIPTION_FIELD,
  ENCODING_FIELD,
  ENCODINGS,
  type Migrated,
  MIGRATED_FIELD,
  PLACEHOLDER,
  TYPES_FIELD,
} from "./export-form.ts";
import { jsonProblem } from "./json-problem.ts";
import { textOfString, withoutSpace } from "./json-text.ts";
import { fieldsIn, textAt, textOfField } from "./record-fields.ts";
import { keyIn } from "./record-key.ts";
import { arrayHint, type KeyRule, nameList, type SourceRecord } from "./source-record.ts";

const EXPORTED_FIELDS: ReadonlySet<string> = new Set([
  "key",
  "value",
  "encoding",
  "expiresAtMs",
  "nextId",
  TYPES_FIELD,
  ENCODING_FIELD,
  "readable",
  DESCRIPTION_FIELD,
  MIGRATED_FIELD,
]);

/** The next id of a dataset that has used all its ids. */
const IDS_END = 2n ** 63n;

const NUMBER_DIGITS = 8;

/** With the flag "u" a surrogate matches only where it is alone. */
const LONE_SURROGATE = /\p{Surrogate}/u;

/** The key and value that an import writes for one record, encoded as bytes, so that their sizes are known. */
export interface ImportedChange {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly expiresAtMs?: number;
  /** The first id that the exported dataset had not allocated. */
  readonly nextId?: bigint;
  /** The value was a string or a cell: it is stored as a JSON string, as its bare text, or as the bytes that it encodes. */
  readonly stringForm?: "quoted" | "bare" | "base64";
  /** The value to store in place of the JSON, which cannot hold its types. The caller checks its length, once it is encoded. */
  readonly exact?: unknown;
}

/** How records become items. */
export type ItemRule = KeyRule & {
  /** Stands before every key. */
  readonly keyPrefix?: Buffer | undefined;
  /**
   * If true, a JSON string is stored with its quotes. Table cells and the "value" of an export never get quotes: a cell
   * has no type, and an export has the stored text already.
   */
  readonly keepsStrings?: boolean;
  /** True if the user has said that all cells are text. */
  readonly isAllText?: boolean;
  readonly types?: ColumnTypes | undefined;
};

type Value = Pick<ImportedChange, "value" | "stringForm" | "exact">;

/** The change that a record asks for. @throws {@link UsageError} naming the record. */
export function toChange(
  record: SourceRecord,
  index: number,
  rule: ItemRule,
  valueBytesMax?: number,
): ImportedChange {
  if (record.problem !== undefined) throw new UsageError(record.problem);
  const [found, { keyPrefix }] = [changeOf(record, index, rule), rule];
  const change = keyPrefix === undefined ? found : { ...found, key: Buffer.concat([keyPrefix, found.key]) };
  try {
    checkItem(change.key, change.exact === undefined ? change.value : undefined, valueBytesMax);
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    const { name, text } = record;
    const hint = name !== undefined && text.startsWith("[") ? arrayHint(textOfString(name)) : "";
    throw new UsageError(`${record.where}: ${error.message}${hint}`, { cause: error });
  }
  return change;
}

/** True for a record in the form that an export has. */
export function isExportedItem({ row, name, problem }: SourceRecord, { type }: KeyRule): boolean {
  return type === "exported" && (row ?? name ?? problem) === undefined;
}

/** True if the "value" of such a record is a string. */
export function hasTextValue(record: SourceRecord): boolean {
  return fieldsIn(record).some(({ name, text }) => name === "value" && text.startsWith('"'));
}

/** The description of a collection in such a record, as JSON. @throws {@link UsageError} */
export function descriptionIn(record: SourceRecord): string | undefined {
  if (!record.text.includes(DESCRIPTION_FIELD)) return undefined;
  return textOfField(fieldsIn(record), DESCRIPTION_FIELD, record.where);
}

/** The migrations that such a record has passed, if it says so. @throws {@link UsageError} */
export function migratedIn(record: SourceRecord): Migrated | undefined {
  if (!record.text.includes(MIGRATED_FIELD)) return undefined;
  const json = textOfField(fieldsIn(record), MIGRATED_FIELD, record.where);
  if (json === undefined) return undefined;
  if (/^\[(0|[1-9]\d{0,3},"[\w.-]{1,100}")\]$/.test(withoutSpace(json))) return JSON.parse(json);
  throw new UsageError(
    `${record.where}: its "${MIGRATED_FIELD}" is not the number of migrations and the name of the last, as in [2,"cents"]`,
  );
}

/** The encoding of the exported dataset in such a record. @throws {@link UsageError} */
export function encodingIn(record: SourceRecord): string | undefined {
  if (!record.text.includes(ENCODING_FIELD)) return undefined;
  const json = textOfField(fieldsIn(record), ENCODING_FIELD, record.where);
  const encoding = ENCODINGS.find((name) => json === `"${name}"`);
  if (json === undefined || encoding !== undefined) return encoding;
  throw new UsageError(`${record.where}: its "${ENCODING_FIELD}" is not "json", "text", "bytes" or "codec"`);
}

/** True for the line that stands for no record in an export without records. */
export function isPlaceholder(record: SourceRecord): boolean {
  if (!record.text.includes(PLACEHOLDER.key)) return false;
  const fields = fieldsIn(record);
  return Object.entries(PLACEHOLDER).every(([name, value]) =>
    fields.some((field) => field.name === name && field.text === JSON.stringify(value)),
  );
}

function changeOf(record: SourceRecord, index: number, rule: ItemRule): ImportedChange {
  const { name, text, where } = record;
  switch (rule.type) {
    case "exported":
      return name === undefined
        ? exportedChange(record, rule.types)
        : {
            key: encoded(textOfString(name), where),
            ...((text.startsWith('"') ? undefined : typedParts(record, text, rule.types)) ??
              storedValue(text, where, rule.keepsStrings)),
          };
    case "field":
      return { key: encoded(keyIn(record, rule), where), ...valueOf(record, rule.value, rule) };
    case "number": {
      const number = Buffer.from(String(index).padStart(NUMBER_DIGITS, "0"));
      return { key: Buffer.concat([rule.prefix, number]), ...valueOf(record, rule.value, rule) };
    }
  }
}

function valueOf(record: SourceRecord, field: string | undefined, { keepsStrings, types }: ItemRule): Value {
  if (field === undefined) return typedValue(types?.convert(record, record.text) ?? { json: record.text });
  const value = textAt(record, field);
  if (value === undefined) throw new UsageError(`${record.where} has no field "${field}"`);
  const typed = types?.convert(record, value, field) ?? { json: value };
  if (typed.exact !== undefined) return typedValue(typed);
  const isCell = record.row !== undefined && types?.has(record, field) !== true;
  return storedValue(typed.json, record.where, !isCell && keepsStrings);
}

/** Converts the fields of a value that comes with its key, also as text. Undefined if no type is named, or the value has no parts. */
function typedParts(record: SourceRecord, value: string, types: ColumnTypes | undefined): Value | undefined {
  if (types === undefined) return undefined;
  const text = value.startsWith('"') ? textOfString(value).trim() : value;
  const hasParts = /^[[{]/.test(text) && jsonProblem({ ...record, text }) === undefined;
  return hasParts ? typedValue(types.convert(record, withoutSpace(text))) : undefined;
}

function typedValue({ json, exact }: Typed): Value {
  return { value: Buffer.from(utf8.encode(json)), ...(exact !== undefined && { exact }) };
}

function storedValue(json: string, where: string, keepsStrings = false): Value {
  if (!json.startsWith('"')) return { value: Buffer.from(utf8.encode(withoutSpace(json))) };
  return keepsStrings
    ? { value: Buffer.from(utf8.encode(json)), stringForm: "quoted" }
    : { value: encoded(textOfString(json), where), stringForm: "bare" };
}

function exportedChange(record: SourceRecord, columnTypes: ColumnTypes | undefined): ImportedChange {
  const { where } = record;
  const fields = fieldsIn(record);
  const [key, value, encoding, end, nextId, types] = [...EXPORTED_FIELDS].map((name) =>
    textOfField(fields, name, where),
  );
  if (key?.startsWith('"') === false && value !== undefined)
    throw new UsageError(`${where}: its "key" is not a string: "--key key --value value" takes numbers too`);
  if (key === undefined || value === undefined)
    throw new UsageError(
      `${where} has no "key" and "value": name the field that is the key with --key, or number the records with --number PREFIX; "--format object" reads an object of keys and values`,
    );
  const ids = record.row === undefined ? idsOf(nextId) : undefined;
  // Other sources may give the names "nextId" and "readable" another meaning than an export does.
  const other = fields.find(
    ({ name, text }) =>
      (record.row === undefined || text !== '""') &&
      (!EXPORTED_FIELDS.has(name) ||
        (name === "nextId" && ids === undefined) ||
        (name === "readable" && encoding === undefined)),
  );
  if (other !== undefined)
    throw new UsageError(
      `${where} has ${nameList([other.name])} beside "key" and "value": "--key key" imports whole records, and "--key key --value value" leaves out the other fields`,
    );
  const rest = { ...lifetimeOf(end, where), ...ids };
  if (encoding === undefined) {
    const stored =
      typedParts(record, value, types === undefined ? columnTypes : undefined) ?? storedValue(value, where);
    const exact = types === undefined ? undefined : { exact: restored(stored.value, { types, where }) };
    return { key: encoded(textOfString(key), where), ...stored, ...exact, ...rest };
  }
  if (types !== undefined)
    throw new UsageError(`${where} has both "encoding" and "${TYPES_FIELD}": keep only one`);
  const [keyText, valueText] = [textOfString(key), value.startsWith('"') ? textOfString(value) : "?"];
  if (encoding !== '"base64"' || !isEncoded(keyText, "base64") || !isEncoded(valueText, "base64"))
    throw new UsageError(`${where}: its "encoding" is not "base64", or its key or value is not valid base64`);
  return {
    key: Buffer.from(keyText, "base64"),
    value: Buffer.from(valueText, "base64"),
    stringForm: "base64",
    ...rest,
  };
}

function restored(
  json: Buffer,
  { types, where }: { readonly types: string; readonly where: string },
): unknown {
  try {
    const value = fromTypedJson(json.toString(), types);
    if (value === undefined) throw new UsageError("its value is undefined, which no item can hold");
    return value;
  } catch (error) {
    throw error instanceof UsageError
      ? new UsageError(`${where}: ${error.message}`, { cause: error })
      : error;
  }
}

function idsOf(json = ""): Pick<ImportedChange, "nextId"> | undefined {
  if (!/^"\d{1,19}"$/.test(json)) return undefined;
  const nextId = BigInt(textOfString(json));
  return nextId <= IDS_END ? { nextId } : undefined;
}

/**
 * Parses the "expiresAtMs" field of an exported item. In a CSV table the number is text, and the cell is empty if the
 * item never expires.
 */
function lifetimeOf(
  json: string | undefined,
  where: string,
): Pick<ImportedChange, "expiresAtMs"> | undefined {
  if (json === undefined || json === "null" || json === '""') return undefined;
  const expiresAtMs = Number(/^"?(\d+)"?$/.exec(json)?.[1]);
  if (Number.isNaN(new Date(expiresAtMs).getTime()))
    throw new UsageError(`${where}: its "expiresAtMs" is not a whole number of milliseconds since 1970`);
  const mistake = mistakeInLifetime({ expiresAtMs }, { wallMs: wallClockMs });
  if (mistake !== undefined) throw new UsageError(`${where} ${mistake.text}`);
  return { expiresAtMs };
}

function encoded(text: string, where: string): Buffer {
  const half = LONE_SURROGATE.exec(text)?.[0];
  if (half !== undefined)
    throw new UsageError(
      `${where} has half a character (${JSON.stringify(half).slice(1, -1)} without its other half), which UTF-8 cannot encode: correct it`,
    );
  return Buffer.from(utf8.encode(text));
}
