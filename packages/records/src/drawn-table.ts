/*
 * Tables that are drawn with bars and ruled lines, as Markdown and the clients of databases print them. Quotes are
 * text, and the spaces around a cell are padding.
 */

/** How a table is drawn. */
export interface Drawing {
  /** Each row begins and ends with a bar. */
  readonly isFramed: boolean;
  /** `\|` is a bar within a cell. Other tables have no way to write one. */
  readonly isMarkdown: boolean;
  /** Ruled lines part the rows, so the lines between two of them are one row. */
  readonly isGrid: boolean;
  /** The width of the last column with its padding, as the ruled line shows it. */
  readonly lastWidth: number;
}

/** The bar of box-drawing characters. It stands for the heavy and the double one too. */
export const BOX_BAR = "│";

const BARS: ReadonlyMap<string, RegExp> = new Map([
  ["|", /\|/],
  [BOX_BAR, /[│┃║]/],
]);

const MARKDOWN_BAR = /(?<!\\)\|/;

/** A framed table has this many ruled lines, unless its rows have their own. */
const GRID_RULES = 3;

/** What psql and mysql print below a table. */
const ROW_COUNT = /^(?:\(\d+ rows?\)|\d+ rows? in set\b[^|]*)$/;

/** The drawing of a table whose first line with a bar has a ruled line beside it, or whose lines all have bars around them. */
export function drawingOf(sample: string, separator: string): Drawing | undefined {
  const bar = BARS.get(separator);
  if (bar === undefined) return undefined;
  const lines = sample.split(/\r\n?|\n/).map((line) => line.trim());
  const at = lines.findIndex((line) => bar.test(line) && !isRule(line));
  const [above = "", header, below = ""] = [lines[at - 1], lines[at], lines[at + 1]];
  if (header === undefined) return undefined;
  const hasFrame = (line: string): boolean => bar.test(line.at(0) ?? "") && bar.test(line.at(-1) ?? "");
  const rows = lines.slice(at).filter((line) => line !== "" && !isDecoration(line));
  // A plain table may have an empty column at both ends, and quotes around its cells.
  const isPlain = !rows.every(hasFrame) || (header[1] !== " " && sample.includes('"'));
  // Without a header, psql draws no ruled line, but it still pads each row.
  const isPadded = /[|│] /.test(sample) && !/^\S/m.test(sample) && !hasFrame(header);
  if (isPlain && !isPadded && !isRule(above) && !isHeaderRule(below)) return undefined;
  const hasCorners = [above, below].some((line) => isRule(line) && line.includes("+"));
  const isBare = isPadded && !isHeaderRule(below);
  return {
    isFramed: !isBare && bar.test(header.at(0) ?? ""),
    isMarkdown: separator === "|" && !hasCorners && !isBare,
    isGrid: lines.filter((line) => isRule(line)).length > GRID_RULES,
    lastWidth: isRule(below) ? (below.split(/[+┼]/).at(-1) ?? "").length : Infinity,
  };
}

/** The cells of a line, with their padding; none if it only belongs to the drawing. */
export function paddedCells(line: string, separator: string, drawing: Drawing): readonly string[] {
  return isDecoration(line.trim()) ? [] : cellsOf(line, separator, drawing);
}

/** The cells of a line of Markdown that is not a header's rule: dashes are values there. None if it is a line of another kind of table. */
export function dashCells(line: string, drawing: Drawing): readonly string[] {
  const text = line.trim();
  const isRow = isRule(text) && text.includes("|") && !text.includes("+");
  return isRow ? cellsOf(text, "|", drawing).map((cell) => cell.trim()) : [];
}

function cellsOf(line: string, separator: string, { isFramed, isMarkdown }: Drawing): readonly string[] {
  const text = isFramed ? line.trim() : line.trimEnd();
  const cells = text.split(isMarkdown ? MARKDOWN_BAR : (BARS.get(separator) ?? separator));
  if (isFramed && cells[0] === "") cells.shift();
  if (isFramed && cells.at(-1) === "") cells.pop();
  return isMarkdown ? cells.map((cell) => cell.replaceAll(String.raw`\|`, "|")) : cells;
}

/** True for a line of a drawn table that has a bar, as each row does. */
export function hasBar(line: string, separator: string): boolean {
  return BARS.get(separator)?.test(line) ?? false;
}

/** True for the line below a header. Markdown needs only one dash for a column there; in another line that is a value. */
export function isHeaderRule(line: string): boolean {
  const text = line.trim();
  if (isRule(text)) return true;
  const cells = text.replace(/^\|/, "").replace(/\|$/, "").split("|");
  return (
    text.includes("|") &&
    text !== cells.map(() => "-").join("|") &&
    cells.every((cell) => /^:?-+:?$/.test(cell.trim()))
  );
}

function isDecoration(text: string): boolean {
  return isRule(text) || ROW_COUNT.test(text);
}

/** Each column has at least three strokes, as even one character with its padding is so wide. */
function isRule(text: string): boolean {
  if (/^[\u2500-\u257F]+$/.test(text)) return /[─━═]/.test(text);
  if (!/^[-=+|: ]+$/.test(text) || !/[+|]/.test(text)) return false;
  const columns = text.replace(/^[+|]/, "").replace(/[+|]$/, "").split(/[+|]/);
  return columns.every((column) => /^[-=:]{3,}$/.test(column.trim()));
}
