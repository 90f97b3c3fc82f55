/* Splits text into rows and cells with csv-parse, and continues after a row that it refuses. */
import { utf8 } from "@holdfast/environment";
import { CsvError, type Options, parse } from "csv-parse/sync";
import { newlinesIn } from "./source-text.ts";
import { unguarded } from "./cell-guard.ts";
import { copyRows } from "./copy-rows.ts";
import { drawnRows } from "./drawn-rows.ts";
import type { Dialect, Row } from "./row.ts";

/** A line with its end. */
export const LINE: RegExp = /^[^\r\n]*(?:\r\n?|\n)?/;

/** The rows of whole lines. A last row whose quote is still open is left out if more text may follow. */
export function rowsOf(text: string, dialect: Dialect, end: { readonly isLast: boolean }): Iterable<Row> {
  const { separator, drawing, cells } = dialect;
  if (drawing !== undefined) return drawnRows(text, { ...dialect, drawing }, end);
  if (cells === "postgres") return copyRows(text, separator, end);
  const rows = quotedRows(text, dialect, end);
  return cells === "guarded" ? rows.map((row) => ({ ...row, cells: row.cells.map(unguarded) })) : rows;
}

function* quotedRows(
  text: string,
  dialect: Dialect,
  { isLast }: { readonly isLast: boolean },
): Generator<Row> {
  const options = optionsOf(dialect);
  let [rest, bytes] = [text, Buffer.from(utf8.encode(text))];
  const take = (lineCount: number): string => {
    let length = 0;
    for (let line = 0; line < lineCount; line += 1) length += LINE.exec(rest.slice(length))?.[0].length ?? 0;
    const taken = rest.slice(0, length);
    rest = rest.slice(length);
    return taken;
  };
  while (bytes.length > 0) {
    const start = rest;
    const { rows, error } = parsed(bytes, options);
    for (const cells of rows) {
      const row = { cells, text: take(cells.reduce((sum, cell) => sum + newlinesIn(cell), 1)) };
      yield withLoneEscapes(row, dialect);
    }
    if (error === undefined) {
      // The parser gives no row for spaces at the very end.
      if (rest !== "") yield { cells: [], text: rest };
      return;
    }
    if (error.code === "CSV_QUOTE_NOT_CLOSED" && !isLast) return;
    yield refusedRow(take(1), error, options);
    bytes = bytes.subarray(Buffer.byteLength(start.slice(0, start.length - rest.length)));
  }
}

/** True if a row has nothing but separators and spaces. */
export function isBlank({ cells, problem }: Row): boolean {
  return problem === undefined && cells.every((cell) => cell.trim() === "");
}

/**
 * The cells as they are written, with their quotes. They are cut from the row's text, because csv-parse reports quoting
 * only to a callback, which would slow it.
 */
export function writtenCells(row: Row, { separator, quote, isSpaced }: Dialect): readonly string[] {
  const { cells, text } = row;
  if (quote === false || !text.includes(quote)) return row.written ?? cells;
  const parts = text.replace(/\r?\n$|\r$/, "").split(separator);
  let end = 0;
  return cells.map((cell) => {
    const written = parts.slice(end, (end += cell.split(separator).length)).join(separator);
    return isSpaced ? written.trim() : written;
  });
}

/** Within quotes the parser drops every escape. One that precedes neither a quote nor an escape is text, as in a path of Windows. */
function withLoneEscapes(row: Row, dialect: Dialect): Row {
  const { quote, escape = quote } = dialect;
  if (quote === false || escape === false || escape === quote || !row.text.includes(escape)) return row;
  const doubled = row.text
    .split(escape + escape)
    .map((part) =>
      part.replaceAll(escape, (_, at: number) =>
        part.startsWith(quote, at + escape.length) ? escape : escape + escape,
      ),
    )
    .join(escape + escape);
  const [quoted = []] = parsed(Buffer.from(utf8.encode(doubled)), {
    ...optionsOf(dialect),
    cast: (cell, { quoting }) => (quoting ? cell : ""),
  }).rows;
  return { ...row, cells: row.cells.map((cell, index) => (quoted[index] ?? "") || cell) };
}

function optionsOf({ separator, quote, escape, isSpaced }: Dialect): Options {
  return {
    delimiter: separator,
    record_delimiter: ["\r\n", "\n", "\r"],
    quote,
    escape: escape ?? quote,
    trim: isSpaced,
    relax_column_count: true,
  };
}

/**
 * Parses CSV, and returns the rows before the first error, with that error. After an error those rows are parsed a
 * second time, because collecting each row by a callback would slow every table.
 */
function parsed(
  bytes: Buffer,
  options: Options,
): { readonly rows: readonly string[][]; readonly error?: CsvError } {
  try {
    return { rows: parse(bytes, options) };
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const to = Number(error["records"]);
    return { rows: to === 0 ? [] : parse(bytes, { ...options, to }), error };
  }
}

/**
 * Handles a line that the CSV parser has refused. A quote within an unquoted cell is accepted as a character, as in `5"
 * disk`. The line is parsed alone, so that no stray quote joins two rows.
 */
function refusedRow(text: string, { code }: CsvError, options: Options): Row {
  const [cells] =
    code === "INVALID_OPENING_QUOTE"
      ? parsed(Buffer.from(utf8.encode(text)), { ...options, relax_quotes: true }).rows
      : [];
  if (cells !== undefined) return { cells, text };
  const problem =
    code === "CSV_QUOTE_NOT_CLOSED"
      ? "has a quote that is never closed"
      : "has a quote that does not end with its cell";
  const hint = text.includes('\\"')
    ? "--escape '\\' reads \\\" as a quote"
    : '"--quote none" reads quotes as text';
  return { cells: [], text, problem: `${problem}; ${hint}` };
}
