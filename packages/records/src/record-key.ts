/* The key that `--key` takes from a record. A program must be able to tell it from the record's values. */
import { UsageError } from "@holdfast/text";
import type { ColumnTypes } from "./column-types.ts";
import { fieldsOf, textOfString } from "./json-text.ts";
import { fieldsIn, textAt } from "./record-fields.ts";
import { arrayHint, keyFieldsOf, shortened, type SourceRecord, typesOption } from "./source-record.ts";

/** What decides a key. */
export interface KeyOptions {
  readonly fields: readonly string[];
  readonly types?: ColumnTypes | undefined;
  /** True if the user has said that all cells are text. */
  readonly isAllText?: boolean;
}

/** Stands between the parts of a key of several fields. */
const PART_SEPARATOR = "/";

/** Data frames write a whole number so if its column has gaps. It may also be a version. */
const WHOLE_WITH_FRACTION = /^"-?\d+\.0+"$/;

/** The text of a record's key. @throws {@link UsageError} */
export function keyIn(record: SourceRecord, options: KeyOptions): string {
  return keyFieldsOf(options.fields, (name) => textAt(record, name) !== undefined)
    .map((field) => partIn(record, field, options))
    .join(PART_SEPARATOR);
}

function partIn(record: SourceRecord, field: string, { types, isAllText = false }: KeyOptions): string {
  const written = textAt(record, field) ?? "";
  // Digits alone stay as they are, because leading zeros give keys their order, and a long number is not rounded.
  if (/^"?-?\d+"?$/.test(written)) return written.replaceAll('"', "");
  const typed = written === "" ? undefined : types?.asKey(record, written, field);
  const json = typed ?? written;
  const isNumber = /^[-\d]/.test(json);
  if (!isNumber && (!json.startsWith('"') || json === '""'))
    throw new UsageError(
      `${record.where} has no text or number in its field "${field}"${hintFor(record, field, written)}`,
    );
  const text = isNumber ? json : textOfString(json);
  const isInDoubt = isNumber
    ? String(Number(json)) !== json
    : record.row !== undefined && WHOLE_WITH_FRACTION.test(json);
  if (typed !== undefined || isAllText || !isInDoubt) return text;
  throw new UsageError(
    `${record.where}: its key may be ${JSON.stringify(shortened(text, 40))} or "${Number(text)}": add ${typesOption(field, "number")} for the number, or ${typesOption(field, "text")} to keep it as it is written`,
  );
}

function hintFor(record: SourceRecord, field: string, written: string): string {
  const [inner] = fieldsOf(written);
  if (inner?.name === "$binary") return `; add ${typesOption(field, "text")} for the text of a UUID`;
  if (inner !== undefined) return `; --key takes a path into that object, such as '${field}.${inner.name}'`;
  const array = written === "" ? fieldsIn(record).find(({ text }) => /^\[\s*\{/.test(text)) : undefined;
  return array === undefined ? "" : arrayHint(array.name);
}
