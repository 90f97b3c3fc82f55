/* Which changes of the messages let neighbouring releases work together. A line is the signature of a message, or a number with its name. */

const OPEN_END = "]+";
const ADDED_FIELD = /^,?\w+:optional\(/;

/** True if `present` is `recorded`, except for optional fields at the ends of open messages. */
export function isCompatible(recorded: string, present: string): boolean {
  const [first = "", ...pieces] = recorded.split(OPEN_END);
  if (!present.startsWith(first)) return false;
  let rest = present.slice(first.length);
  for (const piece of pieces) {
    while (ADDED_FIELD.test(rest)) rest = rest.slice(endOfField(rest));
    if (!rest.startsWith(OPEN_END + piece)) return false;
    rest = rest.slice(OPEN_END.length + piece.length);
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
