/* Gives columns and fields the types that the user has named. All others stay as they are written. */
import { UsageError } from "@holdfast/text";
import { DateCells, type DateOptions, looksLikeDate } from "./cell-dates.ts";
import { type DecimalMark, NumberCells, wholeNumberOf, withAllDigits } from "./cell-numbers.ts";
import { unwrapped } from "./extended-json.ts";
import { isRounded } from "./json-loss.ts";
import { jsonProblem } from "./json-problem.ts";
import { elementsOf, fieldsOf, textOfString, withoutSpace } from "./json-text.ts";
import { looksLikeNull, nullAdvice } from "./null-words.ts";
import { shortened, type SourceRecord } from "./source-record.ts";
import { columnOf } from "./table-layout.ts";

const TYPES = [
  "text",
  "number",
  "real",
  "integer",
  "bigint",
  "boolean",
  "date",
  "unix-seconds",
  "unix-milliseconds",
  "json",
] as const;

type ColumnType = (typeof TYPES)[number];

/** The user's options about types. */
export interface TypeOptions extends DateOptions {
  /** Each is `NAME=TYPE,…`. A name is a column, a field, or a path with dots. */
  readonly lists: readonly string[];
  readonly decimal?: DecimalMark | undefined;
}

/** A value after the conversion to its types. */
export interface Typed {
  /** The converted value as JSON. Empty strings stand in place of its dates and bigints. */
  readonly json: string;
  /** The converted value as a JavaScript value. Present only if it has a date or a bigint, which JSON cannot hold. */
  readonly exact?: unknown;
}

interface Column {
  readonly type: ColumnType;
  readonly numbers: NumberCells;
  isSeen: boolean;
  /** The greatest distance from 1970 of the dates that were given as numbers. */
  farthestMs: number;
  /** The first value given as milliseconds that is small enough to be seconds, for a warning. */
  small?: string;
}

/**
 * One year. If all dates of a numeric column lie this close to 1970, their unit was probably too small, such as
 * milliseconds for seconds.
 */
const YEAR_MS = 365 * 24 * 3600 * 1000;

/**
 * The range of Unix times in seconds for the years 1973 to 2106. A number in this range that is imported as
 * milliseconds was probably meant as seconds.
 */
const [SECONDS_MIN, SECONDS_MAX] = [1e8, 2 ** 32];

/** The words for booleans. Spreadsheets save them in their own language. Data frames write 1.0 in a column that has gaps. */
const TRUE = /^(?:true|t|yes|y|on|1|1\.0|wahr|vrai|verdadero|verdadeiro|vero|waar)$/i;
const FALSE = /^(?:false|f|no|n|off|0|0\.0|falsch|faux|falso|onwaar)$/i;

/** Digits and signs as Chinese and Japanese keyboards type them. */
const FULL_WIDTH = /[！-～]/g;

/** Reading a longer bigint would take more than linear time, and no other number or date is this long. */
const WORD_LENGTH_MAX = 1000;

/** Types reach into this many arrays within each other. Each level reads the text again, and takes room on the stack. */
const ARRAY_DEPTH_MAX = 16;

/** A value within a record. */
interface Part {
  readonly record: SourceRecord;
  readonly json: string;
  /** Undefined for the whole record. */
  readonly path: string | undefined;
  /** The number of arrays around it. */
  readonly depth: number;
}

/** The types of one import. */
export class ColumnTypes {
  #columns: Map<string, Column> = new Map();
  readonly #dates: DateCells;
  #hasHeader = false;

  /** @throws {@link UsageError} */
  constructor(options: TypeOptions) {
    this.#dates = new DateCells(options);
    for (const part of options.lists.flatMap((list) => list.split(/(?<==\s*(?:unix-)?\w+\s*),/i))) {
      const [, name = "", word] = /^(.*)=(.*)$/s.exec(part)?.map((each) => each.trim()) ?? [];
      const type = TYPES.find((each) => each === word?.toLowerCase());
      if (name === "" || type === undefined)
        throw new UsageError(
          `--types takes NAME=TYPE,… with the types ${TYPES.join(", ")}, not ${JSON.stringify(part)}`,
        );
      if (this.#columns.has(name)) throw new UsageError(`--types names "${name}" twice`);
      this.#columns.set(name, {
        type,
        numbers: new NumberCells(options.decimal),
        isSeen: false,
        farthestMs: 0,
      });
    }
  }

  /** The columns and paths that have a type. After the first row they are spelled as in the header. */
  get names(): readonly string[] {
    return [...this.#columns.keys()];
  }

  /** The columns that a table must have. A path into a cell of the type `json` is none. */
  get columns(): readonly string[] {
    const outer = this.names.filter((name) => this.#columns.get(name)?.type === "json");
    return this.names.filter((name) => !outer.some((column) => name.startsWith(`${column}.`)));
  }

  get warnings(): readonly string[] {
    const unseen = [...this.#columns].filter(([, { isSeen }]) => !isSeen);
    const early = [...this.#columns].filter(([, { farthestMs }]) => farthestMs > 0 && farthestMs < YEAR_MS);
    return [
      ...unseen.map(([name]) => `no record has the field "${name}" that --types names`),
      ...early.map(
        ([name, { type }]) =>
          `all dates of "${name}" are within a year of 1970-01-01: ${type === "unix-seconds" ? "if they count days, as in a spreadsheet, save them as dates" : `did you mean ${name}=unix-seconds?`}`,
      ),
      ...[...this.#columns].flatMap(([name, { small, farthestMs }]) =>
        small === undefined || farthestMs < YEAR_MS
          ? []
          : `"${name}" has the number ${small}, which is a date early in 1970: if some rows count seconds, convert them first`,
      ),
      ...(this.#dates.hasCut ? ["times are cut to milliseconds, because a date holds no more"] : []),
    ];
  }

  /** Converts a record, or the value of one of its fields. @throws {@link UsageError} naming the record and the column. */
  convert(record: SourceRecord, json: string, field?: string): Typed {
    const path = this.#spelled(record, field ?? "");
    return this.#value({ record, json, path: field === undefined ? undefined : path, depth: 0 });
  }

  /** True if this field has a type. */
  has(record: SourceRecord, field: string): boolean {
    // This comes first, because it may replace the columns.
    const path = this.#spelled(record, field);
    return this.#columns.has(path);
  }

  /** A field of a key as JSON, as programs print its value. A date stays as it is written. Undefined if the field has no type. */
  asKey(record: SourceRecord, written: string, field: string): string | undefined {
    if (!this.has(record, field)) return undefined;
    const { json, exact } = this.convert(record, written, field);
    if (typeof exact === "bigint") return String(exact);
    if (exact !== undefined || json === "true" || json === "false") return written;
    return /^[-\d]/.test(json) ? String(Number(json)) : json;
  }

  /** The name as the header spells it. The first row gives all columns that spelling. */
  #spelled(record: SourceRecord, field: string): string {
    if (record.columns !== undefined && !this.#hasHeader) {
      const renamed = new Map(Array.from(this.#columns, ([name, column]) => [spelled(record, name), column]));
      if (renamed.size < this.#columns.size)
        throw new RangeError("--types names one column in two spellings");
      [this.#columns, this.#hasHeader] = [renamed, true];
    }
    return spelled(record, field);
  }

  #value(part: Part): Typed {
    const { record, json, path } = part;
    const column = path === undefined ? undefined : this.#columns.get(path);
    if (column === undefined) return this.#inside(part);
    column.isSeen = true;
    if (json === "null") return { json };
    if (column.type !== "json" && json.startsWith("[")) return this.#array(part, (each) => this.#value(each));
    let typed: Typed;
    try {
      typed = this.#cell(json, column);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const place = `${record.where}, ${record.row === undefined ? "field" : "column"} ${JSON.stringify(path)}`;
      const text = json.startsWith('"') ? textOfString(json) : json;
      const advice = looksLikeNull(text) ? `; ${nullAdvice(text, record)}` : "";
      throw new UsageError(`${place}: ${shortened(json, 60)} ${error.message}${advice}`);
    }
    return column.type === "json" ? this.#inside({ ...part, json: typed.json }) : typed;
  }

  /** Converts the fields below a value. A path leads through arrays. */
  #inside(part: Part): Typed {
    const { record, json, path, depth } = part;
    const prefix = path === undefined ? "" : `${path}.`;
    if (!/^[[{]/.test(json) || !this.names.some((name) => name.startsWith(prefix))) return { json };
    if (json.startsWith("[")) return this.#array(part, (each) => this.#inside(each));
    const fields = fieldsOf(json).map(({ name, text }) => ({
      name,
      ...this.#value({ record, json: text, path: prefix + name, depth }),
    }));
    const converted = `{${fields.map((field) => `${JSON.stringify(field.name)}:${field.json}`).join()}}`;
    if (fields.every(({ exact }) => exact === undefined)) return { json: converted };
    return {
      json: converted,
      exact: Object.fromEntries(fields.map((field) => [field.name, valueIn(field)])),
    };
  }

  #array(part: Part, convert: (element: Part) => Typed): Typed {
    if (part.depth >= ARRAY_DEPTH_MAX)
      throw new UsageError(
        `${part.record.where}: --types reaches into at most ${ARRAY_DEPTH_MAX} arrays within each other`,
      );
    const elements = elementsOf(part.json).map((json) => convert({ ...part, json, depth: part.depth + 1 }));
    const json = `[${elements.map((element) => element.json).join()}]`;
    return elements.every(({ exact }) => exact === undefined)
      ? { json }
      : { json, exact: elements.map(valueIn) };
  }

  #cell(given: string, column: Column): Typed {
    const { type, numbers } = column;
    const { json, isDate } = type === "json" ? { json: given, isDate: false } : unwrapped(given);
    const isString = json.startsWith('"');
    if (isDate && !isString && /^(?:date|unix-|text)/.test(type)) {
      const date = this.#dates.since1970(Number(json), 1);
      // The text is that of the relaxed form, which has no zeros at the end of a fraction.
      return type === "text"
        ? { json: JSON.stringify(date).replace(/\.?0*Z/, "Z") }
        : { json: '""', exact: date };
    }
    if (type === "text") return { json: isString ? json : JSON.stringify(json) };
    const text = isString ? textOfString(json).trim() : json;
    if (text === "") return { json: "null" };
    if (type === "json") return { json: checkedJson(text) };
    const word = text.replaceAll(FULL_WIDTH, (letter) => letter.normalize("NFKC"));
    if (word.length > WORD_LENGTH_MAX) throw new UsageError(`has more than ${WORD_LENGTH_MAX} characters`);
    if (type === "boolean") return { json: String(booleanOf(word)) };
    if (type === "date") return { json: '""', exact: this.#dates.read(word) };
    const unitMs = type === "unix-seconds" ? 1000 : type === "unix-milliseconds" ? 1 : undefined;
    if (unitMs !== undefined && looksLikeDate(word))
      throw new UsageError("is not a number: give it the type date");
    // A value that was a number in the source's JSON is used as it is. Only text is parsed for its decimal mark and
    // thousands separators.
    const number = !isString && /^[-\d]/.test(word) ? word : numbers.read(word);
    if (unitMs !== undefined) {
      const date = this.#dates.since1970(Number(withAllDigits(number)), unitMs);
      column.farthestMs = Math.max(column.farthestMs, Math.abs(date.getTime()));
      if (unitMs === 1 && Number(number) > SECONDS_MIN && Number(number) < SECONDS_MAX)
        column.small ??= number;
      return { json: '""', exact: date };
    }
    if (type === "bigint") return { json: '""', exact: wholeNumberOf(number) };
    if (type === "real") return { json: nearestOf(number) };
    const result = type === "integer" ? String(wholeNumberOf(number)) : number;
    if (type === "integer" ? Number.isSafeInteger(Number(result)) : !isRounded(result))
      return { json: result };
    const rounding = type === "number" ? ", or the type real to round it" : "";
    throw new UsageError(`has more digits than a number holds: give it the type bigint or text${rounding}`);
  }
}

function spelled({ columns }: SourceRecord, name: string): string {
  return columns?.[columnOf(columns, name)] ?? name;
}

function valueIn({ json, exact }: Typed): unknown {
  return exact ?? JSON.parse(json);
}

function booleanOf(word: string): boolean {
  if (TRUE.test(word) || FALSE.test(word)) return TRUE.test(word);
  throw new UsageError("is not a boolean such as true, false, yes, no, 1 or 0");
}

function nearestOf(json: string): string {
  const number = Number(json);
  if (Number.isFinite(number) && (number !== 0 || !isRounded(json))) return String(number);
  throw new UsageError("is beyond the range of numbers: give it the type text");
}

function checkedJson(text: string): string {
  const problem = jsonProblem({ text, line: 1, where: "" });
  if (problem !== undefined) throw new UsageError(problem.trim());
  return withoutSpace(text);
}
