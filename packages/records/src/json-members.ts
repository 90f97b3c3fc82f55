/* Walks through a JSON array or object of any size. A mistake between its members ends the reading: no later place is certain. */
import { UsageError } from "@holdfast/text";
import { jsonProblem } from "./json-problem.ts";
import { endOfValue } from "./json-text.ts";
import { shortened, type SourceRecord, tooLong } from "./source-record.ts";
import type { Reading, TextCursor } from "./text-cursor.ts";

/** An element or a field, before its value is read. */
export interface JsonMember extends Pick<SourceRecord, "name" | "line" | "where"> {
  readonly index: number;
  readonly container: "array" | "object";
}

/** Each level takes room on the stack. */
const DEPTH_MAX = 200;

/** Takes the array or object at the cursor. `visit` takes the value of each member. */
export function* walkMembers(cursor: TextCursor, visit: (member: JsonMember) => Reading): Reading {
  const container = cursor.take(1) === "[" ? "array" : "object";
  const [closing, noun] = container === "array" ? ["]", "element"] : ["}", "field"];
  for (let index = 0; ; index += 1) {
    let letter = yield* cursor.peek();
    if (letter === closing) break;
    const hasComma = index > 0 && letter === ",";
    if (hasComma) {
      cursor.take(1);
      letter = yield* cursor.peek();
    }
    const { line } = cursor;
    const member: JsonMember = { container, index, line, where: `${noun} ${index} (line ${line})` };
    if (letter === "") throw cutOff(member);
    if (index > 0 && !hasComma) throw new UsageError(`a comma is missing before ${member.where}`);
    if (letter === closing || letter === ",")
      throw new UsageError(`${member.where} is missing: there is one comma too many before it`);
    yield* visit(container === "array" ? member : yield* named(cursor, member));
  }
  cursor.take(1);
}

/** Takes the value of a member as it is written. */
export function* takeValue(cursor: TextCursor, member: JsonMember): Reading<SourceRecord> {
  const { name, line, where } = member;
  const length = yield* cursor.reach(endOfValue);
  if (length === Infinity)
    throw tooLong(cursor, where, name === undefined ? "" : "; if it holds the records, name it with --at");
  if (length === cursor.length && cursor.measure(endOfValue) === undefined) throw cutOff(member);
  const text = cursor.take(length);
  const problem = jsonProblem({ text, line, where });
  if (problem !== undefined && hasNeighbours(text))
    throw new UsageError(`${problem}; its quotes do not pair, so its end is unknown`);
  return { text, name, line, where, problem };
}

/** Passes over a value of any size. It must be JSON too, or its end would be a guess. */
export function* skipValue(cursor: TextCursor, member: JsonMember, depth = 0): Reading {
  if (depth < DEPTH_MAX && isAtContainer(cursor))
    return yield* walkMembers(cursor, (inner) => skipValue(cursor, inner, depth + 1));
  const { problem } = yield* takeValue(cursor, member);
  if (problem !== undefined) throw new UsageError(problem);
}

/** True if an array or an object begins at the cursor. */
export function isAtContainer(cursor: TextCursor): boolean {
  return cursor.look(1) === "[" || cursor.look(1) === "{";
}

function* named(cursor: TextCursor, member: JsonMember): Reading<JsonMember> {
  const { text: name, problem } = yield* takeValue(cursor, member);
  if (problem !== undefined || !name.startsWith('"'))
    throw new UsageError(problem ?? `${member.where} has no name in double quotes`);
  const where = `field ${shortened(name, 60)} (line ${member.line})`;
  const colon = yield* cursor.peek();
  if (colon !== ":") throw colon === "" ? cutOff(member) : new UsageError(`a colon is missing in ${where}`);
  cursor.take(1);
  yield* cursor.peek();
  return { ...member, name, where };
}

/** After a stray quote, the text between two members looks like a string. */
function hasNeighbours(text: string): boolean {
  const parts = text.replaceAll(/\\./gs, "").split('"');
  return parts.some((part, index) => index % 2 === 1 && /\}\s*,\s*(?:\{\s*)?$/.test(part));
}

function cutOff({ container, where }: JsonMember): UsageError {
  return new UsageError(`the ${container} ends in the middle, in ${where}: the source is cut off`);
}
