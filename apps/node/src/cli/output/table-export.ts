/*
 * An export as CSV or TSV: a row for each item, and a column for each field that any value has (docs/reference/command-line.md#tables).
 *
 * The header needs all fields, and memory must not grow with the items. So the items are read twice, and the first pass keeps only names.
 * Text is always in quotes and numbers are not, which lets a spreadsheet tell `"007"` from a number.
 */
import { MIB } from "@holdfast/environment/internal";
import type { Entry } from "@holdfast/item-store";
import { fieldsOf, shortened } from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import { problemOfItem } from "@holdfast/values";
import { type Options, stringify } from "csv-stringify/sync";
import { markedText } from "./item-text.ts";
import type { ValueReader } from "./structured-text.ts";

/** What to write, and where. */
export interface TableOutput {
  readonly format: "csv" | "tsv";
  readonly read: ValueReader;
  /** Excel reads a file as UTF-8 only if it begins with a byte order mark. */
  readonly isFile: boolean;
  /** Resolves false once the reader has closed the output. */
  readonly write: (text: string) => Promise<boolean>;
}

/** The two passes over the items. */
export type TablePasses = Readonly<Record<"header" | "rows", AsyncIterable<readonly Entry[]>>>;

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

/** A spreadsheet may drop spaces and invisible characters before it looks for a formula, and may take the wide forms of the signs. */
const FORMULA = /^(?:[\t\r\n]|[\s\p{Cc}\p{Cf}]*[=+\-@＝＋－＠])/u;

const NEGATIVE_NUMBER = /^-\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** Writes the table, and returns the number of its items. @throws {@link UsageError} if the fields do not fit one header. */
export async function writeTable(
  passes: TablePasses,
  { format, read, isFile, write }: TableOutput,
): Promise<number> {
  const columns = await columnsOf(passes.header, read);
  // The library's own `escape_formulas` would also put an apostrophe before negative numbers.
  const options: Options = {
    delimiter: format === "csv" ? "," : "\t",
    record_delimiter: "\r\n",
    quoted_string: true,
    cast: { string: harmless, object: ({ bare }) => String(bare) },
  };
  let count = 0;
  if (!(await write(stringify([headingsOf(columns)], { ...options, bom: isFile })))) return count;
  for await (const items of passes.rows) {
    count += items.length;
    if (
      !(await write(
        stringify(
          items.map((item) => rowOf(item, columns, read)),
          options,
        ),
      ))
    )
      break;
  }
  return count;
}

async function columnsOf(pages: TablePasses["header"], read: ValueReader): Promise<ReadonlySet<Column>> {
  const columns = new Set<Column>();
  let length = 0;
  for await (const items of pages)
    for (const column of items.flatMap(({ value }) => [...cellsOf(value, read).keys()])) {
      if (columns.has(column)) continue;
      columns.add(column);
      length += String(column).length;
      if (columns.size > COLUMNS_MAX || length > HEADER_LENGTH_MAX)
        throw new UsageError(
          `the values have more than ${COLUMNS_MAX} different fields, or their names have more than ${HEADER_LENGTH_MAX} characters, which is too much for a table: export them with --format jsonl`,
        );
    }
  return columns;
}

/** A field keeps its name, so the columns `key` and `value` give way to it. */
function headingsOf(columns: ReadonlySet<Column>): readonly string[] {
  const unused = (name: string): string => (columns.has(name) ? unused(`_${name}`) : name);
  return [unused("key"), ...Array.from(columns, (column) => (column === WHOLE ? unused("value") : column))];
}

function rowOf({ key, value }: Entry, columns: ReadonlySet<Column>, read: ValueReader): readonly Cell[] {
  const cells = cellsOf(value, read);
  if ([...cells.keys()].some((column) => !columns.has(column)))
    throw new UsageError(
      `the item ${JSON.stringify(shortened(markedText(key), 40))} got a new field during the export, and the header lacks it: repeat the export, or export a snapshot with --at`,
    );
  return [markedText(key), ...Array.from(columns, (column) => cells.get(column))];
}

function cellsOf(value: Uint8Array, read: ValueReader): ReadonlyMap<Column, Cell> {
  const json = read.typed(value)?.json ?? storedJson(value, read);
  if (json === undefined) return new Map([[WHOLE, markedText(value)]]);
  if (!json.startsWith("{")) return new Map([[WHOLE, cellOf(json)]]);
  // Parsing the whole value would round its long numbers.
  return new Map(fieldsOf(json).map(({ name, text }) => [name, cellOf(text)]));
}

function storedJson(value: Uint8Array, { encoding = "json" }: ValueReader): string | undefined {
  const isJson = encoding === "json" && problemOfItem("json", { key: new Uint8Array(), value }) === undefined;
  return isJson ? Buffer.from(value).toString().trim() : undefined;
}

function cellOf(json: string): Cell {
  if (json === "null") return undefined;
  if (json.startsWith('"')) return String(JSON.parse(json));
  return json === "true" || json === "false" || isHeldAsNumber(json) ? { bare: json } : json;
}

/** False for a long id, whose last digits a spreadsheet would drop, and for any other number that a double would change. */
function isHeldAsNumber(json: string): boolean {
  const digits = /^-?(\d+)(?:\.(\d+))?$/.exec(json);
  if (digits !== null && digits.slice(1).join("").length <= DIGITS_MAX) return true;
  return /[.e]/.test(json) && String(Number(json)) === json;
}

function harmless(text: string): string {
  return FORMULA.test(text) && !NEGATIVE_NUMBER.test(text) ? `'${text}` : text;
}
