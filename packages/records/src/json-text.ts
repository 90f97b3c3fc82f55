/*
 * Splits JSON without parsing values, so that each is stored exactly as written: numbers that no double holds, `1.10`, `1e400`,
 * escapes. JSON.parse validates the text. Nothing here recurses on nested values.
 */

/** One field of an object. */
export interface JsonField {
  readonly name: string;
  /** Its value as it is written. */
  readonly text: string;
}

/** White space of JSON. */
const SPACE = " \t\n\r";

/** What ends a number or a word. */
const ENDS = `${SPACE},]}`;

/** Where white space that begins at `start` ends. */
export function endOfSpace(text: string, start: number): number {
  let at = start;
  while (at < text.length && SPACE.includes(text.charAt(at))) at += 1;
  return at;
}

/** Where the value that begins at `start` ends; undefined: the text does not reach that far. */
export function endOfValue(text: string, start: number): number | undefined {
  switch (text.charAt(start)) {
    case '"':
      return endOfString(text, start);
    case "{":
    case "[":
      return endOfNested(text, start);
    default:
      for (let at = start; at < text.length; at += 1) if (ENDS.includes(text.charAt(at))) return at;
      return undefined;
  }
}

/** The fields of an object in order, including duplicates. Empty for any other value. */
export function fieldsOf(json: string): readonly JsonField[] {
  const fields: JsonField[] = [];
  let at = endOfSpace(json, 0);
  if (json.charAt(at) !== "{") return fields;
  for (;;) {
    // After the brace or comma.
    at = endOfSpace(json, at + 1);
    const nameEnd = endOfString(json, at);
    if (json.charAt(at) !== '"' || nameEnd === undefined) return fields;
    const start = endOfSpace(json, endOfSpace(json, nameEnd) + 1);
    const end = endOfValue(json, start) ?? json.length;
    fields.push({ name: textOfString(json.slice(at, nameEnd)), text: json.slice(start, end) });
    at = endOfSpace(json, end);
  }
}

/** The elements of an array, as they are written. */
export function elementsOf(json: string): readonly string[] {
  const elements: string[] = [];
  for (let at = endOfSpace(json, 1); at < json.length && json.charAt(at) !== "]";) {
    const end = endOfValue(json, at) ?? json.length;
    elements.push(json.slice(at, end));
    // After the comma or the bracket.
    at = endOfSpace(json, endOfSpace(json, end) + 1);
  }
  return elements;
}

/** Decodes a JSON string. */
export function textOfString(json: string): string {
  return json.includes("\\") ? String(JSON.parse(json)) : json.slice(1, -1);
}

/** The same JSON without white space between its parts. */
export function withoutSpace(json: string): string {
  const parts: string[] = [];
  let start = 0;
  for (let at = 0; at < json.length; at += 1) {
    const letter = json.charAt(at);
    if (letter === '"') at = (endOfString(json, at) ?? json.length) - 1;
    else if (SPACE.includes(letter)) {
      parts.push(json.slice(start, at));
      start = at + 1;
    }
  }
  return parts.length === 0 ? json : `${parts.join("")}${json.slice(start)}`;
}

function endOfNested(text: string, start: number): number | undefined {
  let depth = 0;
  for (let at = start; at < text.length; at += 1) {
    switch (text.charAt(at)) {
      case '"': {
        const end = endOfString(text, at);
        if (end === undefined) return undefined;
        at = end - 1;
        break;
      }
      case "{":
      case "[":
        depth += 1;
        break;
      case "}":
      case "]":
        depth -= 1;
        if (depth === 0) return at + 1;
    }
  }
  return undefined;
}

function endOfString(text: string, start: number): number | undefined {
  let quote = text.indexOf('"', start + 1);
  while (quote >= 0 && isEscaped(text, quote)) quote = text.indexOf('"', quote + 1);
  return quote < 0 ? undefined : quote + 1;
}

/** True if an odd number of backslashes precedes the quote. */
function isEscaped(text: string, quote: number): boolean {
  let at = quote;
  while (text.charAt(at - 1) === "\\") at -= 1;
  return (quote - at) % 2 === 1;
}
