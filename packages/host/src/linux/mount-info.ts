/* The mounts of Linux. */
import type { Mount } from "../host.ts";

/** Reads `/proc/PID/mountinfo` of Linux; see proc(5). */
export function parseMountInfo(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const fields = line.split(" ");
    const [type, source, options] = fields.slice(fields.indexOf("-", 6) + 1);
    const point = fields[4];
    if (point === undefined || type === undefined || source === undefined) return [];
    return [
      { point: unescaped(point), type, source: unescaped(source), options: options?.split(/[,;]/) ?? [] },
    ];
  });
}

/** Linux writes blanks, tabs, line ends and backslashes in octal. */
export function unescaped(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  );
}
