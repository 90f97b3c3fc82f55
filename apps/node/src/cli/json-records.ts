/*
 * The records of a text: JSON lines, or the elements of one array, each as it is written.
 *
 * Every record that can be read is given before the error of the one behind it. Lines end at "\n" alone: U+2028 and its kind
 * are legal within JSON text.
 */
import { UsageError } from "./exit-codes.ts";
import { endOfSpace, endOfValue, withoutSpace } from "./json-text.ts";

/** One record and where it came from. */
export interface SourceRecord {
  /** Valid JSON as it is written; an element of an array without the white space between its parts. */
  readonly text: string;
  /** For messages: `line 12`, or `element 11 (line 12)`. */
  readonly where: string;
}

/** Longest record, in characters: more than the longest value with each byte escaped in six. */
const RECORD_LENGTH_MAX: number = 8 * 1024 * 1024;

/** The records of a text; one that begins with `[` is an array. @throws {@link UsageError} naming the line. */
export async function* recordsOf(pieces: AsyncIterable<string>): AsyncGenerator<SourceRecord, void, void> {
  let head = "";
  let reader: JsonLines | JsonElements | undefined;
  for await (const piece of pieces) {
    head += piece;
    // White space before the first record is not kept, but its lines count.
    if (reader === undefined && head.trimStart() === "") {
      if (head.length <= RECORD_LENGTH_MAX) continue;
      throw new UsageError("the source begins with white space without end");
    }
    reader ??= head.trimStart().startsWith("[") ? new JsonElements() : new JsonLines();
    yield* reader.read(head);
    head = "";
  }
  if (reader !== undefined) yield* reader.end();
}

class JsonLines {
  #line = 0;
  #count = 0;
  /** A line that has not ended. */
  #rest = "";

  *read(text: string): Generator<SourceRecord, void, void> {
    const lines = text.split("\n");
    lines[0] = `${this.#rest}${lines[0]}`;
    this.#rest = lines.pop() ?? "";
    for (const line of lines) yield* this.#record(line);
    if (this.#rest.length > RECORD_LENGTH_MAX) throw tooLong(`line ${this.#line + 1}`);
  }

  *end(): Generator<SourceRecord, void, void> {
    yield* this.#record(this.#rest);
  }

  *#record(line: string): Generator<SourceRecord, void, void> {
    this.#line += 1;
    const text = line.trim();
    if (text === "") return;
    const where = `line ${this.#line}`;
    check(
      text,
      where,
      this.#count === 0 ? "; a record has a line of its own, or is an element of an array" : "",
    );
    this.#count += 1;
    yield { text, where };
  }
}

/** What may come next in an array. */
type Expected = "bracket" | "first element" | "element" | "comma" | "nothing";

class JsonElements {
  #text = "";
  #at = 0;
  #line = 1;
  #count = 0;
  #expected: Expected = "bracket";

  get #where(): string {
    return `element ${this.#count} (line ${this.#line})`;
  }

  *read(text: string): Generator<SourceRecord, void, void> {
    this.#text = this.#text.slice(this.#at) + text;
    this.#at = 0;
    for (;;) {
      this.#moveTo(endOfSpace(this.#text, this.#at));
      const letter = this.#text.charAt(this.#at);
      if (letter === "") return;
      if (this.#isPunctuation(letter)) this.#moveTo(this.#at + 1);
      else {
        const end = endOfValue(this.#text, this.#at);
        if (end === undefined) break;
        yield* this.#element(end);
      }
    }
    if (this.#text.length - this.#at > RECORD_LENGTH_MAX) throw tooLong(this.#where);
  }

  /** Nothing is left but what ended in the middle. */
  end(): readonly SourceRecord[] {
    if (this.#expected === "nothing") return [];
    throw new UsageError(`the array ends in the middle, in ${this.#where}: the source is cut off`);
  }

  *#element(end: number): Generator<SourceRecord, void, void> {
    const [text, where] = [this.#text.slice(this.#at, end), this.#where];
    check(text, where);
    yield { text: withoutSpace(text), where };
    this.#moveTo(end);
    this.#count += 1;
    this.#expected = "comma";
  }

  /** Takes a bracket or comma that stands between elements; false where an element begins. */
  #isPunctuation(letter: string): boolean {
    switch (this.#expected) {
      case "bracket":
        // A byte order mark of a file that was appended to another one, or the bracket.
        if (letter === "[") this.#expected = "first element";
        return true;
      case "first element":
      case "element":
        if (letter === "]" && this.#expected === "first element") {
          this.#expected = "nothing";
          return true;
        }
        if (letter === "]" || letter === ",")
          throw new UsageError(`${this.#where} is missing: there is one comma too many before it`);
        return false;
      case "comma":
        if (letter !== "," && letter !== "]")
          throw new UsageError(`a comma is missing before ${this.#where}`);
        this.#expected = letter === "," ? "element" : "nothing";
        return true;
      case "nothing":
        throw new UsageError(
          `line ${this.#line} stands behind the end of the array: the source has one array, or one record a line`,
        );
    }
  }

  #moveTo(end: number): void {
    for (let at = this.#at; at < end; at += 1) if (this.#text.charCodeAt(at) === 0x0a) this.#line += 1;
    this.#at = end;
  }
}

/** @param hint - For whoever gives another form of JSON. */
function check(text: string, where: string, hint = ""): void {
  if (text.length > RECORD_LENGTH_MAX) throw tooLong(where);
  try {
    JSON.parse(text);
  } catch (cause) {
    // The message quotes the source, also the ends of its lines.
    const reason = String(cause instanceof Error ? cause.message : cause).replace(/\s+/g, " ");
    throw new UsageError(`${where} is not JSON: ${reason}${hint}`, { cause });
  }
}

function tooLong(where: string): UsageError {
  return new UsageError(`${where} has more than ${RECORD_LENGTH_MAX} characters: no record can`);
}
