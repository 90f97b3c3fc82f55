/*
 * Tables as text. Names may have any character, so control characters are shown by their number.
 */
import { visible } from "@holdfast/environment";

/** Lines with columns side by side; the last column may be long. */
export function tableLines(rows: readonly (readonly string[])[]): readonly string[] {
  const shown = rows.map((row) => row.map(visible));
  const widths = (shown[0] ?? []).map((_, column) =>
    shown.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0),
  );
  return shown.map((row) =>
    row
      .map((cell, column) => (column === row.length - 1 ? cell : cell.padEnd(widths[column] ?? 0)))
      .join("  ")
      .trimEnd(),
  );
}

/** A table below its head, or the line `none` if it has no rows. */
export function tableOr(
  none: string,
  head: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  return rows.length === 0 ? [none] : tableLines([head, ...rows]);
}

/** A time in UTC, to the second; "-" for 0, which stands for an unknown one. */
export function timeText(timeMs: number): string {
  return timeMs === 0 ? "-" : new Date(timeMs).toISOString().replace(/\.\d+/, "");
}
