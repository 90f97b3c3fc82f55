/*
 * A value with types as one text: its JSON, and marks that give the types back (docs/internals/formats/queues.md#values-of-programs).
 *
 * The marks are white space. So a reader that does not know them gets the JSON, and whatever copies or replaces the text does the same to
 * its types. They name a part by its number and not by its path, so they grow no faster than the JSON.
 */
import { encodeJson } from "@holdfast/environment/internal";
import { addField } from "./structured/fields.ts";
import { isTemporalType } from "./temporal.ts";
import { made, outerFormOf, stepOf, type TypeNote } from "./typed-json.ts";

const START = "\r\t";

/** The digits of base 3. The fourth kind of white space, the space, ends a number. */
const DIGITS = "\t\n\r";

/** The text of a value that `copyOf` has made. A value without types gives its JSON alone. */
export function toMarkedJson(value: unknown): string {
  const marks = new Map<string, { readonly gaps: number[]; next: number }>();
  let count = 0;
  const convert = (part: unknown): unknown => {
    const [type, plain] = outerFormOf(part);
    count += 1;
    if (type !== undefined) {
      const mark = marks.getOrInsertComputed(type, () => ({ gaps: [], next: 1 }));
      mark.gaps.push(count - mark.next);
      mark.next = count + 1;
    }
    return withParts(plain, convert);
  };
  const json = encodeJson(convert(value));
  if (marks.size === 0) return json;
  const numbers = [...marks].flatMap(([type, { gaps }]) =>
    [type.length].concat(
      Array.from(type, (letter) => letter.charCodeAt(0)),
      gaps.length,
      gaps,
    ),
  );
  return json + START + numbers.map((number) => `${digitsOf(number)} `).join("");
}

/** The inverse of {@link toMarkedJson}. @throws {@link UsageError} for a type that this process cannot make. */
export function fromMarkedJson(text: string): unknown {
  const types = typesIn(text);
  if (types === undefined) return JSON.parse(text);
  let count = 0;
  const restore = (part: unknown): unknown => {
    const [number, type] = [count, types.get(count)];
    count += 1;
    const plain = withParts(part, restore);
    return type === undefined ? plain : made(plain, { path: `part ${number}`, type });
  };
  return restore(JSON.parse(text));
}

/** The paths and types of a text's marks, as an export notes them. Each part comes before its content. */
export function notesOfMarkedJson(text: string): readonly TypeNote[] {
  const types = typesIn(text);
  if (types === undefined) return [];
  const notes: TypeNote[] = [];
  let count = 0;
  const visit = (part: unknown, path: string): void => {
    const type = types.get(count);
    count += 1;
    if (type !== undefined) notes.push([path, type]);
    if (typeof part !== "object" || part === null) return;
    for (const [name, inner] of Object.entries(part)) visit(inner, `${path}/${stepOf(name)}`);
  };
  visit(JSON.parse(text), "");
  return notes;
}

/** Describes the first part of a text that the encoding "json" of a job would refuse, or store in another form. `takesGaps` allows `undefined` in arrays. */
export function lostByJson(text: string, { takesGaps }: { readonly takesGaps: boolean }): string | undefined {
  const note = notesOfMarkedJson(text).find(([, type]) => {
    if (type === "undefined") return !takesGaps;
    // Many programs have given all bigints a `toJSON` that returns their digits.
    if (type === "bigint") return !("toJSON" in BigInt.prototype && JSON.stringify(1n) === '"1"');
    return type !== "Date" && type !== "-0" && !isTemporalType(type);
  });
  if (note === undefined) return undefined;
  const [path, type] = note;
  return `${type === "number" ? "NaN or an infinity" : `the type ${type}`}${path && ` at ${path}`}`;
}

/** The type of each marked part, by its number. Undefined if the text has no marks. */
function typesIn(text: string): ReadonlyMap<number, string> | undefined {
  const end = text.trimEnd().length;
  if (!text.startsWith(START, end)) return undefined;
  const numbers = text
    .slice(end + START.length, -1)
    .split(" ")
    .map(numberOf);
  const types = new Map<number, string>();
  let at = 0;
  const nextList = (): number[] => numbers.slice(at + 1, (at += 1 + (numbers[at] ?? 0)));
  while (at < numbers.length) {
    const type = String.fromCharCode(...nextList());
    let number = -1;
    for (const gap of nextList()) types.set((number += gap + 1), type);
  }
  return types;
}

function withParts(value: unknown, convert: (part: unknown) => unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(convert);
  const copy = {};
  for (const [name, part] of Object.entries(value)) addField(copy, name, convert(part));
  return copy;
}

function digitsOf(number: number): string {
  return number === 0 ? "" : digitsOf(Math.floor(number / 3)) + DIGITS.charAt(number % 3);
}

function numberOf(digits: string): number {
  let number = 0;
  for (const digit of digits) number = 3 * number + DIGITS.indexOf(digit);
  return number;
}
