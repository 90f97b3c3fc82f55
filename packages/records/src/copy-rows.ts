/* The text format of the COPY of PostgreSQL: it has no quotes, and a backslash escapes what follows it. */
import { isUtf8 } from "node:buffer";
import type { Row } from "./row.ts";

/** The cell that means null. */
export const COPY_NULL: string = String.raw`\N`;

/** The line that ends the data. */
export const COPY_END: RegExp = /^\\\.[\r\n]*$/;

const LETTERS: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

/** Octal and hexadecimal escapes are bytes, and several may make one character. */
const ESCAPE = /\\(?:([0-7]{1,3})|x([\da-fA-F]{1,2})|([^]?))/g;

/** The rows of whole lines. A last row whose line end is escaped is left out if more text may follow. */
export function* copyRows(
  text: string,
  separator: string,
  { isLast }: { readonly isLast: boolean },
): Generator<Row> {
  const written: string[] = [];
  let [rowStart, cellStart] = [0, 0];
  const marks = new RegExp(String.raw`\\[^]|\r\n?|\n|${RegExp.escape(separator)}|$`, "g");
  for (const { 0: mark, index } of text.matchAll(marks)) {
    if (mark.startsWith("\\") || (mark === "" && (!isLast || index === rowStart))) continue;
    written.push(text.slice(cellStart, index));
    cellStart = index + mark.length;
    if (mark === separator) continue;
    yield rowOf(written.splice(0), text.slice(rowStart, cellStart));
    rowStart = cellStart;
  }
}

/** True if a row has backslashes, and each of them is one that COPY writes. */
export function hasCopyEscapes(row: string, separator: string): boolean {
  const escaped = Array.from(row.matchAll(/\\([^]?)/g), ([, letter = ""]) => letter);
  return (
    escaped.some((letter) => letter !== "N") &&
    escaped.every((letter) => letter === separator || /[\\bfnrtvN]/.test(letter))
  );
}

function rowOf(written: readonly string[], text: string): Row {
  const cells = written.map(unescaped);
  return cells.every((cell) => cell !== undefined)
    ? { cells, written, text }
    : { cells: [], text, problem: "has escapes of bytes that are not UTF-8" };
}

function unescaped(cell: string): string | undefined {
  if (!cell.includes("\\")) return cell;
  const letters = Buffer.from(cell)
    .toString("latin1")
    .replaceAll(ESCAPE, (_, octal?: string, hex?: string, letter: string = "") => {
      if (octal !== undefined) return String.fromCodePoint(Number.parseInt(octal, 8) % 256);
      return hex === undefined ? (LETTERS[letter] ?? letter) : String.fromCodePoint(Number.parseInt(hex, 16));
    });
  const bytes = Buffer.from(letters, "latin1");
  return isUtf8(bytes) ? bytes.toString() : undefined;
}
