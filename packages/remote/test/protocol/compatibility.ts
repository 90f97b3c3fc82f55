/* Which changes of the messages let neighbouring releases work together. A line is the signature of a message, or a number with its name. */

const OPEN_END = "]+";
const ADDED_FIELD = /^,?\w+:optional\(/;

/** True if `present` is `recorded`, except for optional fields at the ends of open messages. */
export function isCompatible(recorded: string, present: string): boolean {
  let rest = present;
  for (const [index, piece] of recorded.split(OPEN_END).entries()) {
    while (index > 0 && ADDED_FIELD.test(rest)) rest = rest.slice(endOfField(rest));
    const expected = index === 0 ? piece : OPEN_END + piece;
    if (!rest.startsWith(expected)) return false;
    rest = rest.slice(expected.length);
  }
  return rest === "";
}

function endOfField(text: string): number {
  let depth = 0;
  for (const { 0: bracket, index } of text.matchAll(/[()]/g)) {
    depth += bracket === "(" ? 1 : -1;
    if (depth === 0) return index + 1;
  }
  return text.length;
}
