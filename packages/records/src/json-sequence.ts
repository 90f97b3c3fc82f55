/*
 * JSON values one after the other: one a line, several in a line, or each over many lines.
 *
 * A broken record must neither swallow the records after it, nor have its inner objects taken for records. Its brackets cannot be
 * trusted, so its layout says where it ends.
 */
import { jsonProblem } from "./json-problem.ts";
import { withoutSpace } from "./json-text.ts";
import { type SourceRecord, tooLong } from "./source-record.ts";
import { before, type EndFinder, endOfLine, type Reading, type TextCursor } from "./text-cursor.ts";

const endOfGap = before(/[\S\r\n]/g);
const endOfPlainText = before(/["\\\r\n]/g);

/** A line end before a line that begins a record: an object within one line, or an unindented line that continues nothing. */
// oxlint-disable-next-line no-control-regex -- U+001E separates the records of RFC 7464
const BEFORE_RECORD = /[\r\n](?:(?=[\uFEFF\u001E]|\{ *")|(?=[^\s"}\]])(?<![[,:]\r?\n?))/;

/** Reads to the end of the source. */
export function* readSequence(cursor: TextCursor): Reading {
  // Most sources have a record a line, which needs no search for its end.
  let isByLine = true;
  while ((yield* cursor.peek()) !== "") {
    const length = isByLine ? cursor.measure(endOfLine) : undefined;
    const record = length === undefined ? undefined : recordAt(cursor, length);
    if (
      record !== undefined &&
      record.text.length <= cursor.recordLengthMax &&
      jsonProblem(record) === undefined
    ) {
      cursor.take(record.text.length);
      yield record;
      continue;
    }
    const { line } = cursor;
    yield yield* searchedRecord(cursor);
    isByLine = cursor.line === line && /[\r\n]/.test(cursor.look(1));
  }
}

/** Where the object or array at `start` ends, or is plainly broken: at a line end within a string, or at a brace that no comma precedes. */
export function endOfRecord(text: string, start: number): number | undefined {
  let [depth, previous] = [0, ","];
  for (let at: number | undefined = start; at < text.length; at += 1) {
    const letter = text.charAt(at);
    if (letter <= " ") continue;
    if (letter === '"') {
      at = endOfPlainText(text, at + 1);
      while (at !== undefined && text.charAt(at) === "\\") at = endOfPlainText(text, at + 2);
      if (at === undefined || text.charAt(at) !== '"') return at;
    } else if (letter === "{" || letter === "[") {
      if (!"[,:".includes(previous)) return at;
      depth += 1;
    } else if (letter === "}" || letter === "]") depth -= 1;
    if (depth === 0) return at + 1;
    previous = letter;
  }
  return undefined;
}

function* searchedRecord(cursor: TextCursor): Reading<SourceRecord> {
  const isNested = "{[".includes(cursor.look(1));
  if (isNested) {
    const length = yield* cursor.reach(endOfRecord);
    if (length === Infinity)
      throw tooLong(
        cursor,
        `line ${cursor.line}`,
        "; if the records are in one of its fields, name that with --at",
      );
    const record = recordAt(cursor, length);
    const next = cursor.look(1, yield* cursor.reach(endOfGap, length));
    if ("\r\n{[".includes(next) && jsonProblem(record) === undefined) {
      cursor.take(length);
      return cursor.line === record.line ? record : { ...record, text: withoutSpace(record.text) };
    }
  }
  const length = yield* cursor.reach(isNested ? endOfBroken(cursor.indent) : endOfLine);
  if (length === Infinity) throw tooLong(cursor, `line ${cursor.line}`);
  const record = recordAt(cursor, length);
  cursor.take(record.text.length);
  return { ...record, problem: jsonProblem(record) };
}

/** The objects within an indented record are indented further, so one at its own depth is the next record. */
function endOfBroken(indent: number): EndFinder {
  const sibling = indent === 0 ? "" : String.raw`|[\r\n](?=[ \t]{1,${indent}}\{)`;
  return before(new RegExp(BEFORE_RECORD.source + sibling, "g"));
}

function recordAt(cursor: TextCursor, length: number): SourceRecord {
  return { text: cursor.look(length).trimEnd(), line: cursor.line, where: `line ${cursor.line}` };
}
