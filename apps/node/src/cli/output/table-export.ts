/*
 * An export as CSV or TSV: a row for each item, and a column for each field that any value has (docs/reference/command-line.md#tables).
 *
 * The header needs all fields, and memory must not grow with the items. So the items are read twice, and the first pass keeps only names.
 * Text is always in quotes and numbers are not, which lets a spreadsheet tell `"007"` from a number.
 */
import { isUtf8 } from "node:buffer";
import { MIB } from "@holdfast/environment/internal";
import type { Entry } from "@holdfast/item-store";
import { BYTES_MARK, fieldsOf, guarded, shortened, textAt } from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import { problemOfItem } from "@holdfast/values";
import { type Options, stringify } from "csv-stringify/sync";
import { markedText } from "./item-text.ts";
import type { ValueReader } from "./structured-text.ts";

/** How a table is written. */
export interface TableForm {
  readonly separator: string;
  readonly decimal?: "." | "," | undefined;
  readonly cells?: "guarded" | "plain" | undefined;
  /** The fields or paths that get a column. Without them, all fields do. */
  readonly fields?: readonly string[] | undefined;
}

/** What to write, and where. */
export interface TableOutput {
  readonly table: TableForm;
  readonly warn: (text: string) => void;
  readonly read: ValueReader;
  /** Excel reads a file as UTF-8 only if it begins with a byte order mark. */
  readonly isFile: boolean;
  /** Resolves false once the reader has closed the output. */
  readonly write: (text: string) => Promise<boolean>;
}

/** The two passes over the items. */
export type TablePasses = Readonly<Record<"header" | "rows", AsyncIterable<readonly Entry[]>>>;

/** A value as JSON, or bytes that are no JSON. */
type Part = string | Uint8Array;

/** Text, a number or boolean as it is written, or nothing. */
type Cell = string | { readonly bare: string } | undefined;

/** The name of a field, or {@link WHOLE}. */
type Column = string | typeof WHOLE;

/** The column of the values that are not objects. */
const WHOLE = Symbol("whole");

/** Excel and LibreOffice have 16,384 columns, and the key takes one. */
const COLUMNS_MAX = 16_383;

/** Limits the memory for the names of the columns. */
const HEADER_LENGTH_MAX = MIB;

/** A spreadsheet shows this many digits of a number. */
const DIGITS_MAX = 15;

/** Writes the table, and returns the number of its items. @throws {@link UsageError} if the items do not fit a table. */
export async function writeTable(passes: TablePasses, output: TableOutput): Promise<number> {
  const { table, read, isFile, write } = output;
  const columns = table.fields === undefined ? await columnsOf(passes.header, read) : new Set(table.fields);
  const unseen = new Set<Column>(table.fields);
  const header = headingsOf(columns).map((name) => textCell(name, table, () => "the name of a field"));
  const options: Options = {
    delimiter: table.separator,
    record_delimiter: "\r\n",
    quoted_string: true,
    cast: { object: ({ bare }) => String(bare) },
  };
  const rowOf = ({ key, value }: Entry): readonly Cell[] => {
    const item = (): string => `the item ${JSON.stringify(shortened(markedText(key), 40))}`;
    const parts = table.fields === undefined ? partsOf(value, read) : namedParts(value, output, item);
    for (const column of parts.keys()) {
      unseen.delete(column);
      if (!columns.has(column))
        throw new UsageError(
          `${item()} got a new field during the export, and the header lacks it: repeat the export, or export a snapshot with --at`,
        );
    }
    const cells = [key, ...Array.from(columns, (column) => parts.get(column))].map((part, at) =>
      cellOf(part, table, () => `${item()}, in the column ${JSON.stringify(header[at])},`),
    );
    // An import would take such a row for the header of a second file.
    return cells.every((cell, at) => cell === header[at]) ? cells.with(0, { bare: header[0] ?? "" }) : cells;
  };
  let count = 0;
  if (!(await write(stringify([header], { ...options, bom: isFile })))) return count;
  for await (const items of passes.rows) {
    count += items.length;
    if (!(await write(stringify(items.map(rowOf), options)))) return count;
  }
  if (count > 0)
    for (const name of unseen) output.warn(`no item has the field "${String(name)}" that --fields names`);
  return count;
}

async function columnsOf(pages: TablePasses["header"], read: ValueReader): Promise<ReadonlySet<Column>> {
  const columns = new Set<Column>();
  let length = 0;
  for await (const items of pages)
    for (const column of items.flatMap(({ value }) => [...partsOf(value, read).keys()])) {
      if (columns.has(column)) continue;
      columns.add(column);
      length += String(column).length;
      if (columns.size > COLUMNS_MAX || length > HEADER_LENGTH_MAX)
        throw new UsageError(
          `the values have more than ${COLUMNS_MAX} different fields, or their names have more than ${HEADER_LENGTH_MAX} characters, which is too much for a table: choose some with --fields, or export them with --format jsonl`,
        );
    }
  return columns;
}

/** A field keeps its name, so the columns `key` and `value` give way to it. */
function headingsOf(columns: ReadonlySet<Column>): readonly string[] {
  const unused = (name: string): string => (columns.has(name) ? unused(`_${name}`) : name);
  return [unused("key"), ...Array.from(columns, (column) => (column === WHOLE ? unused("value") : column))];
}

function partsOf(value: Uint8Array, read: ValueReader): ReadonlyMap<Column, Part> {
  const json = read.typed(value)?.json ?? storedJson(value, read);
  if (json?.startsWith("{") !== true) return new Map([[WHOLE, json ?? value]]);
  // Parsing the whole value would round its long numbers.
  return new Map(fieldsOf(json).map(({ name, text }) => [name, text]));
}

function namedParts(
  value: Uint8Array,
  { table, read }: TableOutput,
  item: () => string,
): ReadonlyMap<Column, Part> {
  const parts = partsOf(value, read);
  const fields = Array.from(parts, ([name, text]) => ({ name: String(name), text: String(text) }));
  const [record, whole] = [{ text: "", line: 0, where: item() }, parts.get(WHOLE)];
  return new Map(
    table.fields?.flatMap((name): [Column, Part][] => {
      const part = whole === undefined ? textAt(record, name, fields) : name === "value" ? whole : undefined;
      return part === undefined ? [] : [[name, part]];
    }),
  );
}

function storedJson(value: Uint8Array, { encoding = "json" }: ValueReader): string | undefined {
  const isJson = encoding === "json" && problemOfItem("json", { key: new Uint8Array(), value }) === undefined;
  return isJson ? Buffer.from(value).toString().trim() : undefined;
}

function cellOf(part: Part | undefined, table: TableForm, place: () => string): Cell {
  if (part === undefined || part === "null") return undefined;
  if (typeof part !== "string")
    return isUtf8(part)
      ? textCell(Buffer.from(part).toString(), table, place)
      : BYTES_MARK + Buffer.from(part).toString("base64");
  if (part === "true" || part === "false") return { bare: part };
  if (!/^[-\d]/.test(part))
    return textCell(part.startsWith('"') ? String(JSON.parse(part)) : part, table, place);
  const number = part.replace(".", table.decimal ?? ".");
  return isHeldAsNumber(part) ? { bare: number } : number;
}

function textCell(text: string, { cells }: TableForm, place: () => string): string {
  if (!text.isWellFormed())
    throw new UsageError(
      `${place()} has half a character, which UTF-8 cannot encode: correct it, leave it out with --fields, or export with --format jsonl`,
    );
  return cells === "plain" ? text : guarded(text);
}

/** False for a long id, whose last digits a spreadsheet would drop, and for any other number that a double would change. */
function isHeldAsNumber(json: string): boolean {
  const digits = /^-?(\d+)(?:\.(\d+))?$/.exec(json);
  if (digits !== null && digits.slice(1).join("").length <= DIGITS_MAX) return true;
  return /[.e]/.test(json) && String(Number(json)) === json;
}
