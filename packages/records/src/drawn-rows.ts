/*
 * Joins the lines of a drawn table to rows. psql marks a line break of a cell in the padding to its right. Other programs mark nothing, so
 * a line that may continue a row is refused together with that row, which would otherwise be stored in part.
 */
import { type Drawing, hasBar, paddedCells } from "./drawn-table.ts";
import type { Dialect, Row } from "./row.ts";

interface Line {
  readonly text: string;
  readonly cells: readonly string[];
  /** For each cell, the mark with which psql says that it goes on, or "". */
  readonly marks: readonly string[];
}

/** A plus or an arrow stands for a line break. Dots show where the format `wrapped` has cut a line. */
const MARK = /^[ .…].*([+↵.…])$/s;

/** The characters that take two columns of a terminal, and those that take none. */
const WIDE = /[\p{Emoji_Presentation}\p{sc=Han}\u3000-\u30FF\uAC00-\uD7A3\uFF01-\uFF60]/gu;
const NARROW = /[^\p{Mn}\p{Me}\p{Cf}]/gu;

const CONTINUED =
  'and the line below it may be one row with a cell of several lines: save the table as CSV; "--cells psql" joins only the lines that psql has marked, and "--cells plain" takes each line as a row';

/** The rows of whole lines. The last row is left out if more text may follow, because the next line may belong to it. */
export function* drawnRows(
  text: string,
  dialect: Dialect & { readonly drawing: Drawing },
  { isLast }: { readonly isLast: boolean },
): Generator<Row> {
  const { separator, drawing, cells: form } = dialect;
  const mayJoin = !drawing.isMarkdown && form !== "plain";
  const lines: Line[] = [];
  for (const [written] of text.matchAll(/[^\r\n]+(?:\r\n?|\n)?|\r\n?|\n/g)) {
    const cells = paddedCells(written, separator, drawing);
    const marks = mayJoin && hasBar(written, separator) ? marksOf(cells, drawing) : [];
    const [line, above] = [{ text: written, cells, marks }, lines.at(-1)];
    if (above !== undefined && !isMarked(above) && (form === "psql" || !mayContinue(line, above, dialect)))
      yield rowOf(lines.splice(0));
    lines.push(line);
  }
  if (isLast && lines.length > 0) yield rowOf(lines);
}

function marksOf(cells: readonly string[], { isFramed, lastWidth }: Drawing): readonly string[] {
  return cells.map((cell, index) => {
    const mark = MARK.exec(cell)?.[1] ?? "";
    // No bar ends the last column, so only its width tells a mark from the end of "C++".
    const isOpen = mark !== "" && !isFramed && index === cells.length - 1;
    const width = isOpen ? (cell.match(NARROW)?.length ?? 0) + (cell.match(WIDE)?.length ?? 0) : Infinity;
    return width >= lastWidth ? mark : "";
  });
}

function isMarked({ marks }: Line): boolean {
  return marks.some((mark) => mark !== "");
}

/** mysql prints a line break as it is, so the line above then lacks its last bar. */
function mayContinue(line: Line, above: Line, { separator, drawing }: Dialect): boolean {
  if (above.marks.length === 0 || line.cells.length === 0 || line.text.trim() === "") return false;
  const isCut = drawing?.isFramed === true && !hasBar(above.text.trimEnd().slice(-1), separator);
  return isCut || (line.marks.length > 0 && (drawing?.isGrid === true || line.cells[0]?.trim() === ""));
}

function rowOf(lines: readonly Line[]): Row {
  const text = lines.map((line) => line.text).join("");
  if (lines.some(({ marks }) => marks.includes(".") || marks.includes("…")))
    return { cells: [], text, problem: `has a cell that psql has wrapped: save the table with "psql --csv"` };
  const isWhole = lines.every((line, at) => {
    const above = lines[at - 1];
    if (isMarked(line) && at === lines.length - 1) return false;
    if (above === undefined) return true;
    const fits = line.cells.every((cell, index) => above.marks[index] !== "" || cell.trim() === "");
    return isMarked(above) && fits && line.cells.length === above.cells.length;
  });
  if (!isWhole) return { cells: [], text, problem: CONTINUED };
  const cells = (lines[0]?.cells ?? []).map((_, index) =>
    lines
      .filter((_line, at) => at === 0 || lines[at - 1]?.marks[index] !== "")
      .map(({ cells: { [index]: cell = "" }, marks }, at) => {
        const part = marks[index] ? cell.slice(0, -1) : cell;
        return at === 0 ? part.trim() : part.slice(1).trimEnd();
      })
      .join("\n"),
  );
  return { cells, text };
}
