/* The display of progress on stderr. A terminal has one row for each piece of work, which is redrawn. Other output gets a line every few seconds. */
import { standardError } from "./output.ts";

/** How one piece of work is shown. */
export interface ProgressOptions {
  /** False gives lines on a terminal too. */
  readonly mayRedraw: boolean;
  /** Shorter work gets no line. */
  readonly firstLineMs?: number;
}

/** The shortest time between two drawings of a row. */
export const REDRAW_EVERY_MS = 250;

const LINE_EVERY_MS = 5000;
const ERASE_BELOW = "\u001B[J";
const CURSOR_UP = "\u001B[A";

/** The rows on the terminal, from the top. */
const rows = new Map<Progress, string>();

/** The progress of one piece of work. */
export class Progress {
  readonly isRedrawn: boolean;
  #nextMs: number;

  constructor({ mayRedraw, firstLineMs = LINE_EVERY_MS }: ProgressOptions) {
    this.isRedrawn = mayRedraw && standardError().isTTY;
    this.#nextMs = this.isRedrawn ? 0 : performance.now() + firstLineMs;
  }

  /** Shows a text without control characters, unless the previous one is too recent. */
  show(text: string): void {
    if (this.isRedrawn) rows.set(this, text);
    if (performance.now() < this.#nextMs) return;
    this.#nextMs = performance.now() + (this.isRedrawn ? REDRAW_EVERY_MS : LINE_EVERY_MS);
    if (this.isRedrawn) drawRows();
    else printAboveProgress(text);
  }

  /** Removes its row from the terminal. */
  end(): void {
    if (rows.delete(this)) drawRows();
  }
}

/** Prints a line that stays. */
export function printAboveProgress(line: string): void {
  standardError().write(`${rows.size > 0 ? ERASE_BELOW : ""}${line}\n`);
  if (rows.size > 0) drawRows();
}

/** The cursor rests at the start of the first row, so that a warning overwrites it. It could not return there if a row wrapped or scrolled away. */
function drawRows(): void {
  const output = standardError();
  const shown = [...rows.values()]
    .slice(0, output.rows || 24)
    .map((text) => text.slice(1 - (output.columns || 80)));
  output.write(`${ERASE_BELOW}${shown.join("\n")}${CURSOR_UP.repeat(Math.max(0, shown.length - 1))}\r`);
}
