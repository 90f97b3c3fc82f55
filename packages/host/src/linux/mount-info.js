/** Reads `/proc/PID/mountinfo` of Linux; see proc(5). */
export function parseMountInfo(text) {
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
function unescaped(text) {
  return text.replaceAll(/\\([0-7]{3})/g, (_, octal) => String.fromCodePoint(Number.parseInt(octal, 8)));
}
