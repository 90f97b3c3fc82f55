/*
 * Finds the separator and the header of a table in its first lines. Two readings that are equally good are refused, and so is a header
 * that may be data. The delimiter detection of csv-parse always gives an answer, and knows no titles.
 */
import { UsageError } from "@holdfast/text";
import { looksLikeDate } from "./cell-dates.ts";
import { newlinesIn } from "./source-text.ts";
import { BOX_BAR, drawingOf, hasBar, isHeaderRule } from "./drawn-table.ts";
import { keyFieldsOf, nameList, type SourceOptions } from "./source-record.ts";
import type { Dialect, Row } from "./row.ts";
import { isBlank, rowsOf } from "./table-rows.ts";

/** One possible interpretation of a table's first lines: its dialect, its header and its columns. */
export interface TableLayout {
  readonly dialect: Dialect;
  /** The rows above the header. */
  readonly title: readonly Row[];
  /** The header row, whose text includes the ruled line below it. The text is empty if the table has no header. */
  readonly header: Row;
  readonly line: number;
  /** The headings of the table's columns. They may repeat, and a column without one has "". */
  readonly names: readonly string[];
  /** The number of cells in a row. It is one more than the number of names if all rows end with a separator. */
  readonly width: number;
  /** The share of the data rows that have the number of cells that this layout expects, from 0 to 1. */
  readonly fit: number;
  /** The rows below the header that are not blank. */
  readonly data: readonly Row[];
}

/** The first lines of a table. */
export interface TableSample {
  readonly text: string;
  readonly line: number;
}

/** A number, a date or a time. */
export const NUMBER: RegExp = /^[-+]?\d[\d.,:/-]*$/;

/** An address of e-mail or of the web. */
const ADDRESS = /\w@[\w-]+\.\w|^https?:\/\//;

const SEPARATORS = [",", ";", "\t", "|", BOX_BAR];

/** The start of an export, with its separator if it has several columns. */
const EXPORT_START = /^"_*key"(?:([,;|\t])"|[\r\n])/;

/** The start of what psql and mysql print if each field is to have a line. */
const EXPANDED = /^\s*(?:[+┌]?[-─]\[ RECORD 1 \]|\*+ 1\. row \*)/;

const HEADER_HINT = "give the line of the header with --header-line, or name the columns with --columns";

/**
 * Detects a table's separator and header from its first lines.
 *
 * @throws {@link UsageError} if the layout is ambiguous. The message names the option that settles it.
 */
export function layoutOf(sample: TableSample, options: SourceOptions): TableLayout {
  if (EXPANDED.test(sample.text))
    throw new UsageError(
      'the source has a line for each field, as the expanded display of psql or mysql prints it: save the table as CSV, as with "psql --csv"',
    );
  const named = options.separator ?? EXPORT_START.exec(sample.text)?.[1];
  const separators = named === undefined ? SEPARATORS : [named];
  const usual = named ?? (options.format === "tsv" || options.cells === "postgres" ? "\t" : ",");
  const hasColumns = ({ names }: TableLayout): number => Number(missingColumn(names, options) === undefined);
  const isPromised = ({ dialect }: TableLayout): number =>
    Number(usual === "\t" && dialect.separator === usual);
  const isSplit = ({ names, dialect }: TableLayout): boolean =>
    names.length > 1 || dialect.drawing !== undefined;
  const compare = (a: TableLayout, b: TableLayout): number =>
    hasColumns(b) - hasColumns(a) ||
    Number(isSplit(b)) - Number(isSplit(a)) ||
    b.fit - a.fit ||
    a.line - b.line ||
    isPromised(b) - isPromised(a);
  const [best = readWith(usual, sample, options), second] = separators
    .map((separator) => readWith(separator, sample, options))
    .filter((layout) => isSplit(layout) || layout.dialect.separator === usual)
    .sort(compare);
  checkHeader(best, options);
  if (second !== undefined && best.fit > 0 && compare(best, second) === 0)
    throw new UsageError(
      `line ${best.line} can be split at ${JSON.stringify(best.dialect.separator)} or at ${JSON.stringify(second.dialect.separator)}: choose with --separator`,
    );
  return best;
}

/** The columns that the import needs of a table with these. */
export function wantedColumns(
  { rule, typedColumns = [] }: SourceOptions,
  names: readonly string[] = [],
): readonly string[] {
  if (rule.type === "exported") return ["key", "value"];
  const keys = rule.type === "field" ? keyFieldsOf(rule.fields, (name) => columnOf(names, name) >= 0) : [];
  return [...keys, rule.value, ...typedColumns].filter((name) => name !== undefined);
}

/** A name of its own for each column: a repeated heading becomes `Labels_2`, and a missing one `column3`. No heading loses its name by that. */
export function distinctNames(headings: readonly string[]): readonly string[] {
  const taken = new Set(headings);
  const counts = new Map<string, number>();
  return headings.map((heading, index) => {
    const stem = heading || `column${index + 1}`;
    let count = counts.get(stem) ?? 0;
    let name = stem;
    if (count > 0 || (heading === "" && taken.has(stem)))
      for (count = Math.max(count, 1); taken.has(name);) name = `${stem}_${(count += 1)}`;
    if (heading !== "") counts.set(stem, Math.max(count, 1));
    taken.add(name);
    return name;
  });
}

/** The column of this name, or the only one that differs from it in case or in the encoding of accents; else −1. */
export function columnOf(names: readonly string[], wanted: string): number {
  if (names.includes(wanted)) return names.indexOf(wanted);
  const isAlike = (name: string): boolean =>
    name.normalize().toLowerCase() === wanted.trim().normalize().toLowerCase();
  return names.filter(isAlike).length === 1 ? names.findIndex(isAlike) : -1;
}

function missingColumn(names: readonly string[], options: SourceOptions): string | undefined {
  const columns = distinctNames(names);
  return wantedColumns(options, columns).find((wanted) => columnOf(columns, wanted) < 0);
}

function readWith(separator: string, sample: TableSample, options: SourceOptions): TableLayout {
  const { quote = '"', escape, cells, columns } = options;
  const isExport =
    (cells ?? "guarded") === "guarded" && columns === undefined && EXPORT_START.test(sample.text);
  const dialect = { separator, quote, escape, cells, isExport, isSpaced: false };
  if (cells === "postgres") return readAs({ ...dialect, quote: false }, sample, options);
  if (isExport) return readAs(dialect, sample, options);
  const drawing = drawingOf(sample.text, separator);
  const drawn = drawing && readAs({ ...dialect, quote: false, drawing }, sample, options);
  // A table counts as drawn with vertical bars only if its header, when it has one, has a bar too. Otherwise the bars
  // are part of the cells' text.
  if (drawn !== undefined && (drawn.header.text === "" || hasBar(drawn.header.text, separator))) return drawn;
  const spaced = readAs({ ...dialect, isSpaced: true }, sample, options);
  const [, ...others] = spaced.header.text.trim().split(separator);
  const isSpaced =
    spaced.names.length > 1 && others.length > 0 && others.every((part) => part.startsWith(" "));
  return isSpaced ? spaced : readAs(dialect, sample, options);
}

function readAs(dialect: Dialect, sample: TableSample, options: SourceOptions): TableLayout {
  const { columns, headerLine } = options;
  const rows = [...rowsOf(sample.text, dialect, { isLast: true })];
  const mayHaveTitle =
    (columns ?? headerLine) === undefined && !dialect.isExport && dialect.cells !== "postgres";
  const title = rows.splice(0, mayHaveTitle ? headerIndex(rows, options) : 0);
  const hasHeader = columns === undefined || headerLine !== undefined;
  const header = (hasHeader ? takeHeader(rows, dialect) : undefined) ?? { cells: [], text: "" };
  const names = columns ?? (dialect.isExport && dialect.cells === "guarded" ? header.cells : namesOf(header));
  const data = rows.filter((row) => !isBlank(row));
  const hasSpare = data.length > 1 && data.every(({ cells }) => cells[names.length] === "");
  const width = names.length + Number(hasSpare);
  const fit = data.length === 0 ? 1 : data.filter(({ cells }) => cells.length === width).length / data.length;
  const line = title.reduce((sum, { text }) => sum + newlinesIn(text), sample.line);
  return { dialect, title, header, line, names, width, fit, data };
}

function takeHeader(rows: Row[], { drawing }: Dialect): Row | undefined {
  const header = rows.shift();
  if (header === undefined || drawing === undefined || !isHeaderRule(rows[0]?.text ?? "")) return header;
  return { ...header, text: header.text + (rows.shift()?.text ?? "") };
}

/**
 * The index of the header row. A header has more non-empty cells than each row above it. It also has the wanted
 * columns, or comes below rows that look like a title.
 */
function headerIndex(rows: readonly Row[], options: SourceOptions): number {
  const counts = rows.map(({ cells }) => cells.filter((cell) => cell.trim() !== "").length);
  const candidates = rows
    .map((row, index) => ({ row, index, count: counts[index] ?? 0 }))
    .filter(({ index, count }) => count > Math.max(0, ...counts.slice(0, index)));
  const fits = ({ row, index }: { readonly row: Row; readonly index: number }): boolean => {
    const below = rows.slice(index + 1).filter((other) => !isBlank(other));
    return 2 * below.filter(({ cells }) => cells.length === row.cells.length).length > below.length;
  };
  const named = candidates.filter(({ row }) => missingColumn(namesOf(row), options) === undefined);
  const header = named.findLast(fits) ?? named[0];
  if (header !== undefined && wantedColumns(options).length > 0) return header.index;
  const titled = candidates.filter(fits).findLast(({ index }) => {
    const above = rows.slice(0, index);
    const isSetOff = counts[index - 1] === 0 && above.every(({ cells }) => cells.slice(2).join("") === "");
    return above.every(isTitle) || isSetOff;
  });
  return (
    titled?.index ??
    Math.max(
      0,
      rows.findIndex((row) => !isBlank(row)),
    )
  );
}

function isTitle({ cells, text, problem }: Row): boolean {
  return (
    problem === undefined && (text.startsWith("# ") || cells.slice(1).every((cell) => cell.trim() === ""))
  );
}

/** The column names in a header row. An empty first name, as data frames write it, becomes "column1". */
function namesOf({ cells }: Row): readonly string[] {
  return cells.map((cell, index) => cell.trim() || (index === 0 ? "column1" : ""));
}

function checkHeader({ header, names, line, dialect }: TableLayout, options: SourceOptions): void {
  const { rule, format, columns, headerLine } = options;
  const missing = missingColumn(names, options);
  const isConfirmed =
    (columns ?? headerLine) !== undefined ||
    dialect.isExport ||
    (wantedColumns(options).length > 0 && missing === undefined);
  const isTable = format !== undefined || isConfirmed || dialect.drawing !== undefined;
  if (!isTable && (names.length < 2 || /^\s*[[{<]/.test(header.text)))
    throw new UsageError(
      "the source begins neither with JSON nor with the header of a table: see --format and --separator",
    );
  if (header.problem !== undefined) throw new UsageError(`line ${line} ${header.problem}`);
  const subject = columns === undefined ? `the header in line ${line}` : "--columns";
  if (missing !== undefined) {
    const hint =
      rule.type === "exported"
        ? "name the column that is the key with --key, or number the rows with --number PREFIX"
        : `name one of them, or ${HEADER_HINT}`;
    throw new UsageError(
      `${subject} has no column "${missing}", only ${nameList(distinctNames(names))}: ${hint}`,
    );
  }
  const value = names.find((name) => NUMBER.test(name) || looksLikeDate(name) || ADDRESS.test(name));
  if (!isConfirmed && value !== undefined)
    throw new UsageError(
      `line ${line} has ${nameList([value])}, so it may be data rather than a header: ${HEADER_HINT}`,
    );
}
