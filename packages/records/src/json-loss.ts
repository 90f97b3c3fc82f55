/* Finds what a text of JSON says, but `JSON.parse` does not give to a program. */
import { endOfSpace, endOfValue, textOfString } from "./json-text.ts";
import { shortened } from "./source-record.ts";

/** A number that would be rounded, or a field that a later one of its name would replace. */
export interface JsonLoss {
  /** The names of the fields that lead to it. Arrays add no step. */
  readonly steps: readonly string[];
  /** The number as it is written. Undefined for a repeated field. */
  readonly number?: string;
}

/** An object or an array that has begun. */
interface Level {
  names?: Set<string>;
  name?: string;
}

/** A double holds every number with fewer digits and a shorter exponent. */
const MAY_ROUND = /[\d.]{16}|e[+-]?\d{3}/i;

/** The most digits that `toPrecision` prints. */
const PRECISION_MAX = 100;

/** The first loss in valid JSON. */
export function lossIn(json: string): JsonLoss | undefined {
  const levels: Level[] = [];
  const steps = (): string[] => levels.flatMap(({ name }) => name ?? []);
  for (let at = 0; at < json.length; at += 1) {
    const letter = json.charAt(at);
    if (letter === "{" || letter === "[") levels.push({});
    else if (letter === "}" || letter === "]") levels.pop();
    else if (letter === '"' || letter === "-" || (letter >= "0" && letter <= "9")) {
      const [end, level] = [endOfValue(json, at) ?? json.length, levels.at(-1)];
      if (letter !== '"') {
        const number = json.slice(at, end);
        if (isRounded(number)) return { steps: steps(), number };
      } else if (level !== undefined && json.charAt(endOfSpace(json, end)) === ":") {
        level.name = textOfString(json.slice(at, end));
        if ((level.names ??= new Set()).has(level.name)) return { steps: steps() };
        level.names.add(level.name);
      }
      at = end - 1;
    }
  }
  return undefined;
}

/** Describes a loss, for a message. */
export function lossText({ steps, number }: JsonLoss): string {
  const field = `the field ${JSON.stringify(shortened(steps.join("."), 60))}`;
  if (number === undefined) return `${field} stands more than once, and programs would get only the last`;
  return `programs would get ${Number(number)} for ${shortened(number, 40)}${steps.length === 0 ? "" : ` in ${field}`}`;
}

/** True if a double cannot hold this number of JSON. */
export function isRounded(word: string): boolean {
  if (!MAY_ROUND.test(word)) return false;
  const [number, digits] = [Number(word), significantDigits(word)];
  if (digits === significantDigits(String(number))) return false;
  // Other languages print 0.1 as 0.10000000000000001. A whole number may be an id, which a program must print with the same digits.
  if (!/[.e]/i.test(word) || digits.length > PRECISION_MAX) return true;
  return digits !== significantDigits(number.toPrecision(digits.length));
}

function significantDigits(word: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(word.replace(/\.|e.*/gi, ""))?.[0] ?? "";
}
