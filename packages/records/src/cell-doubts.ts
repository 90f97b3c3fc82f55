/* Finds the rows that have two readings, depending on the program that has written them. `--cells` says which is meant. */
import { BYTES_MARK, unguarded } from "./cell-guard.ts";
import { COPY_END, COPY_NULL, hasCopyEscapes } from "./copy-rows.ts";
import { nameList, type SourceOptions } from "./source-record.ts";
import type { TableLayout } from "./table-layout.ts";
import type { Row } from "./row.ts";
import { writtenCells } from "./table-rows.ts";

/** A cell between tabs, in quotes that no writer of CSV needs there. Spreadsheets also quote the separator of lists. */
const NEEDLESS_QUOTES = /(?:^|\t)"[^"\t\r\n,;]+"(?=[\t\r\n]|$)/;

const PLAIN = '"--cells plain" takes the cells as they are';

/** Why a row cannot be read before the user has chosen, worded to continue a message that begins like "line 7". */
export function doubtOf(row: Row, layout: TableLayout, options: SourceOptions): string | undefined {
  const { drawing, isExport } = layout.dialect;
  if (drawing !== undefined) return undefined;
  if (isExport && row.text.includes(BYTES_MARK) && writtenCells(row, layout.dialect).some(isBytes))
    return `has bytes in base64, which a table does not restore: export them with --format jsonl; ${PLAIN}`;
  if (options.cells !== undefined) return undefined;
  const cell = row.cells.find((each) => unguarded(each) !== each);
  if (cell !== undefined)
    return `has ${nameList([cell])}, whose apostrophe may only guard against formulas, as in an export: "--cells guarded" removes it, and ${PLAIN}`;
  if (!isExport) return doubtOfCopy(row, layout, options);
  if (
    row.cells.includes("") &&
    options.nullCells === undefined &&
    writtenCells(row, layout.dialect).includes("")
  )
    return `has a cell with nothing in it, which an export writes for null and for a missing field: "--cells guarded" makes it null, and "--cells plain" an empty text`;
  return row === layout.header && row.cells.some((name) => name === "" || name.trim() !== name)
    ? `has a heading that is empty or has spaces around it: "--cells guarded" keeps that name, as in an export, and "--cells plain" does not`
    : undefined;
}

function isBytes(written: string): boolean {
  return written.startsWith(`"${BYTES_MARK}`);
}

function doubtOfCopy(
  { cells, text }: Row,
  { dialect: { separator }, header }: TableLayout,
  { quote, escape, nullCells = [] }: SourceOptions,
): string | undefined {
  // COPY would write no quotes around a heading.
  const mayBeCopy = (separator === "\t" || separator === "|") && !header.text.includes('"');
  const hasNull = cells.includes(COPY_NULL) && !nullCells.some((cell) => cell.includes(COPY_NULL));
  if (
    mayBeCopy &&
    escape === undefined &&
    (hasNull || hasCopyEscapes(text, separator) || COPY_END.test(text))
  )
    return `has a backslash that may be an escape of PostgreSQL's COPY: "--cells postgres" reads such escapes, and ${PLAIN}`;
  if (hasNull)
    return `has the cell ${COPY_NULL}, which databases write for null: add --null '${COPY_NULL}'; "--cells postgres" reads all escapes of the text format of COPY, and ${PLAIN}`;
  return mayBeCopy && separator === "\t" && quote === undefined && NEEDLESS_QUOTES.test(text)
    ? `has a cell in quotes that it does not need, so they may be text, as in PostgreSQL's COPY: "--cells postgres" or "--quote none" keeps them, and --quote '"' removes them`
    : undefined;
}
