/* The rows of a CSV or TSV table as JSON objects. Each cell is text here, or a null that the user has named: `007`, `1.10` and `01/02/2024` are not interpreted. */
import { UsageError } from "@holdfast/text";
import { doubtOf } from "./cell-doubts.ts";
import { COPY_END, COPY_NULL } from "./copy-rows.ts";
import { dashCells, hasBar, isHeaderRule } from "./drawn-table.ts";
import {
  nameList,
  type SourceNotes,
  type SourceOptions,
  type SourceRecord,
  tooLong,
} from "./source-record.ts";
import {
  columnOf,
  distinctNames,
  layoutOf,
  NUMBER,
  type TableLayout,
  wantedColumns,
} from "./table-layout.ts";
import type { Row } from "./row.ts";
import { isBlank, LINE, rowsOf, writtenCells } from "./table-rows.ts";
import { endOfLine, type Reading, type TextCursor } from "./text-cursor.ts";

/** The layout is detected from this many lines, or from fewer long ones. */
const SAMPLE_LINES = 100;
const SAMPLE_LENGTH = 64 * 1024;

const JOINED = `and the lines below it each look like a row, but quotes join them into one record: "--quote none" reads quotes as text, and --quote '"' confirms the one record`;

/** Reads a CSV or similar table to the end of the source, and yields its rows as records. */
export function* readTable(cursor: TextCursor, options: SourceOptions, notes: SourceNotes): Reading {
  const layout = yield* readHead(cursor, options, notes);
  const toRecord = recordMaker(layout, options);
  let last = { line: 0, label: "" };
  let isEnded = false;
  const withDashes = dashReader(layout);
  // The length of the lines that were left over because their quote is open. Only a further quote can end their row.
  let openLength = 0;
  for (;;) {
    const [text, isLast] = [cursor.look(Infinity), cursor.isEnded];
    const isStillOpen = openLength > 0 && !isLast && !text.includes(layout.dialect.quote || "", openLength);
    const lines = isLast ? text : text.slice(0, Math.max(text.lastIndexOf("\n"), text.lastIndexOf("\r")) + 1);
    for (const found of rowsOf(isStillOpen ? "" : lines, layout.dialect, { isLast })) {
      const row = withDashes(found);
      const { line } = cursor;
      cursor.take(row.text.length);
      if (isLeftOut(row, layout)) continue;
      if (isEnded)
        throw new UsageError(`line ${line} comes after the line that ends the data of COPY: remove the rest`);
      isEnded = options.cells === "postgres" && COPY_END.test(row.text);
      if (isEnded) continue;
      const isJoined = options.quote === undefined && cursor.line > line + 1 && joinsRows(row, layout);
      last = { line, label: row.cells[0] ?? "" };
      yield toRecord(isJoined ? { ...row, problem: row.problem ?? JOINED } : row, line);
    }
    if (isLast) break;
    openLength = cursor.length - (text.length - lines.length);
    if (cursor.length > cursor.recordLengthMax)
      throw tooLong(cursor, `the row in line ${cursor.line}`, "; is a quote not closed?");
    yield* cursor.more();
  }
  if (!layout.dialect.isExport && /^(?:grand )?(?:totals?|sum):?$/i.test(last.label.trim()))
    notes.warnings.push(`line ${last.line} looks like a row of totals, and is taken as a record`);
}

/** An empty row is no record, unless a program has written it for empty texts or for a key of spaces. */
function isLeftOut(row: Row, { dialect, width }: TableLayout): boolean {
  if (!isBlank(row)) return false;
  return dialect.cells === "postgres"
    ? row.cells.length !== width
    : !(dialect.isExport && row.text.startsWith('"') && row.cells[0] !== "");
}

/**
 * Returns a function that treats a row of dashes in the body of a Markdown table as data. Such a table has only one
 * separator line, below its header.
 */
function dashReader({ dialect: { drawing }, header, title }: TableLayout): (row: Row) => Row {
  const [names = "", rule = ""] = header.text.split(/[\r\n]+/);
  const hasTopRule = isHeaderRule(title.at(-1)?.text ?? "");
  if (drawing?.isMarkdown !== true || rule === "" || hasTopRule) return (row) => row;
  let [isInTable, isBelowHeader] = [true, false];
  return (row) => {
    const cells = row.cells.length === 0 && !isBelowHeader ? dashCells(row.text, drawing) : row.cells;
    // A file may hold several Markdown tables. If this row is the header of a later one, the next row may be the dashes
    // below that header, and must not be read as data.
    isBelowHeader = row.cells.length > 0 && (!isInTable || row.text.trim() === names.trim());
    isInTable = hasBar(row.text, "|");
    return { ...row, cells };
  };
}

/** Consumes everything before the first row of data. */
function* readHead(cursor: TextCursor, options: SourceOptions, notes: SourceNotes): Reading<TableLayout> {
  const { headerLine = 1 } = options;
  const first = cursor.look(yield* behindLine(cursor, 0));
  const declared = /^"?sep=(.)"?(?:\1| )*[\r\n]/i.exec(first)?.[1];
  if (declared !== undefined) cursor.take(first.length);
  while (cursor.line < headerLine) if (cursor.take(yield* behindLine(cursor, 0)) === "") break;
  let length = 0;
  for (let count = 0; count < SAMPLE_LINES && length < SAMPLE_LENGTH; count += 1)
    length = yield* behindLine(cursor, length);
  if (length === 0) throw new UsageError(`the source ends in line ${cursor.line}, before its header`);
  const sample = { text: cursor.look(length), line: cursor.line };
  const layout = layoutOf(sample, { ...options, separator: options.separator ?? declared });
  const { title, header, names, dialect, line } = layout;
  for (const { text } of [...title, header]) cursor.take(text.length);
  const leftOut = title.filter((row) => !isBlank(row)).map(({ text }) => text.trim());
  if (mayHaveData(title, options))
    throw new UsageError(
      `line ${line} looks like the header, but the text above it may be data: ${nameList(leftOut)}; "--header-line ${line}" leaves it out, and an earlier line or --separator keeps it`,
    );
  if (leftOut.length > 0)
    notes.warnings.push(
      `line ${line} is taken as the header, and the text above it is left out: ${nameList(leftOut)}; --header-line confirms or corrects that`,
    );
  const doubt = doubtOf(header, layout, options);
  if (doubt !== undefined) throw new UsageError(`line ${line} ${doubt}`);
  if (options.cells === undefined && !dialect.isExport && beginsWithDashes(layout))
    throw new UsageError(
      `the row below line ${line} looks like a ruled line: save the table as CSV, or add "--cells plain" to take that row as a record`,
    );
  if (!dialect.isExport && beginsWithUnits(layout))
    notes.warnings.push(
      `the row below line ${line} looks like units or a second header, and is taken as a record`,
    );
  notes.readAs = `a table with ${JSON.stringify(dialect.separator)} between the columns ${nameList(distinctNames(names).filter((_name, index) => names[index] !== ""))}`;
  return layout;
}

/** Text above the header is left out only if it is no table, and if the user's columns or an empty row show where the header is. */
function mayHaveData(title: readonly Row[], options: SourceOptions): boolean {
  const rows = title.filter((row) => !isBlank(row) && !row.text.startsWith("# "));
  const isShown = wantedColumns(options).length > 0 || title.slice(-1).every(isBlank);
  if (!isShown) return rows.length > 0;
  return rows.filter(({ cells }) => cells.filter((cell) => cell.trim() !== "").length > 1).length > 1;
}

function beginsWithDashes({ data: [first] }: TableLayout): boolean {
  if (first === undefined || first.problem !== undefined) return false;
  // Finds the cells that are just dashes, as in the line below the header of a text table. Other cells are tolerated,
  // because a spreadsheet that has saved such a table adds quotes, empty cells and columns of its own.
  const strokes = first.cells.filter((cell) => /^[\s|]*:?[-=]{2,}:?[\s|]*$/.test(cell));
  return strokes.length >= Math.min(2, first.cells.length);
}

/** True if the first row has no number, and a word above a column of numbers. */
function beginsWithUnits({ data: [first, ...others] }: TableLayout): boolean {
  if (first === undefined || others.length < 2 || first.cells.some((cell) => NUMBER.test(cell))) return false;
  return first.cells.some(
    (cell, index) => cell !== "" && others.every(({ cells }) => NUMBER.test(cells[index] ?? "")),
  );
}

/**
 * True if a parsed row is probably several rows that two stray quotes have joined: each of its lines has as many cells
 * as a whole row.
 */
function joinsRows({ text }: Row, { dialect, width }: TableLayout): boolean {
  const lines = text.split(/[\r\n]+/).filter((line) => line !== "");
  const mayBeStray = dialect.quote !== false && !dialect.isExport;
  return mayBeStray && width > 1 && lines.every((line) => line.split(dialect.separator).length === width);
}

function* behindLine(cursor: TextCursor, offset: number): Reading<number> {
  const end = yield* cursor.reach(endOfLine, offset);
  if (end === Infinity) throw tooLong(cursor, `a line from line ${cursor.line} on`);
  return end + (LINE.exec(cursor.look(2, end))?.[0].length ?? 0);
}

function recordMaker(layout: TableLayout, options: SourceOptions): (row: Row, line: number) => SourceRecord {
  const [{ dialect, width }, { rule }] = [layout, options];
  const nullCells = [...(options.nullCells ?? []), ...(options.cells === "postgres" ? [COPY_NULL] : [])];
  if (dialect.isExport && options.cells === "guarded") nullCells.push("");
  const headings = Array.from({ length: width }, (_, index) => layout.names[index] ?? "");
  // In an export, an empty heading is the name of a field.
  const isExact = dialect.isExport && options.cells === "guarded" && new Set(headings).size === width;
  const names = isExact ? headings : distinctNames(headings);
  const all = names.map((name, index) => ({ name, index, label: `${JSON.stringify(name)}:` }));
  const named = [...new Set(wantedColumns(options, names))].map((name) => ({
    name,
    index: columnOf(names, name),
  }));
  const hasAllHeadings = isExact || !headings.includes("");
  const valueName = rule.type === "exported" ? "value" : rule.value;
  const valueAt = dialect.isExport && valueName !== undefined ? columnOf(names, valueName) : -1;
  return (row, line) => {
    const where = `line ${line}`;
    const problem = doubtOf(row, layout, options) ?? row.problem ?? problemOf(row, layout);
    if (problem !== undefined)
      return { text: "", row: row.text, line, where, problem: `${where} ${problem}` };
    const cells =
      nullCells.length === 0
        ? row.cells
        : writtenCells(row, dialect).map((cell, index) =>
            nullCells.includes(cell) ? null : row.cells[index],
          );
    // Spreadsheets save many empty columns without a heading.
    const columns = hasAllHeadings
      ? all
      : all.filter(({ index }) => headings[index] !== "" || (row.cells[index] ?? "").trim() !== "");
    const text = `{${columns.map(({ label, index }) => label + JSON.stringify(cells[index])).join()}}`;
    // A table in the form of an export may have further columns, such as the expiry time.
    const others = rule.type === "exported" ? columns : [];
    const fields = named
      .concat(others.filter((column) => named.every(({ index }) => index !== column.index)))
      .map(({ name, index }) => ({ name, text: JSON.stringify(index < cells.length ? cells[index] : "") }));
    const isValueText = valueAt >= 0 && writtenCells(row, dialect)[valueAt]?.startsWith('"') === true;
    return { text, row: row.text, fields, columns: names, isValueText, line, where };
  };
}

function problemOf(row: Row, { names, width, header, line, dialect }: TableLayout): string | undefined {
  const { cells, text } = row;
  const { separator, drawing } = dialect;
  if (drawing !== undefined && !hasBar(text, separator))
    return `is not a row of the table from line ${line} on: remove the text, or add --skip-invalid`;
  if (cells.length > width || cells.length <= names.findLastIndex((name) => name !== "")) {
    const isEscaped = drawing?.isMarkdown ?? dialect.cells === "postgres";
    const need = isEscaped ? "a backslash before that" : drawing === undefined ? "quotes" : "CSV";
    const hint = cells.length > width ? `: a cell with ${JSON.stringify(separator)} in it needs ${need}` : "";
    return `has ${cells.length} ${cells.length === 1 ? "cell" : "cells"}, and the table has ${names.length} from line ${line} on${hint}`;
  }
  if (cells.length < 2) return undefined;
  // A concatenated file may repeat the header after a byte order mark. The parser then takes the first cell's quotes as
  // text, so the whole line is compared instead of the cells.
  const isMarked = text.startsWith("\uFEFF") && text.trim() === header.text.trim();
  // An export leaves out the quotes of a key if its row would otherwise equal the header.
  const isSame = dialect.isExport
    ? text.trim() === header.text.trim()
    : cells.every((cell, index) => cell.trim() === header.cells[index]?.trim());
  if (isMarked || isSame) return "repeats the header: import joined files one by one, or add --skip-invalid";
  if (header.text === "" && cells.every((cell, index) => cell.trim() === names[index]))
    return "has the names of --columns, so it is a header: omit that option, or add --header-line";
  return undefined;
}
