/* Finds the records of a JSON source: its values, the elements of its array, the fields of its object, or any of these below a path. */
import { UsageError } from "@holdfast/text";
import { isAtContainer, type JsonMember, skipValue, takeValue, walkMembers } from "./json-members.ts";
import { jsonProblem } from "./json-problem.ts";
import { endOfRecord, readSequence } from "./json-sequence.ts";
import { fieldsOf, textOfString, withoutSpace } from "./json-text.ts";
import {
  arrayHint,
  nameList,
  type SourceNotes,
  type SourceOptions,
  type SourceRecord,
} from "./source-record.ts";
import { endOfBlank, type Reading, type TextCursor } from "./text-cursor.ts";

/** Names that are kept for a message. */
const NAMES_MAX = 16;

/** Reads to the end of the source. */
export function readJson(cursor: TextCursor, options: SourceOptions, notes: SourceNotes): Reading {
  return new JsonReader(cursor, options, notes).read();
}

class JsonReader {
  readonly #cursor: TextCursor;
  readonly #options: SourceOptions;
  readonly #notes: SourceNotes;
  #hasOnlyObjects = true;

  constructor(cursor: TextCursor, options: SourceOptions, notes: SourceNotes) {
    this.#cursor = cursor;
    this.#options = options;
    this.#notes = notes;
  }

  *read(): Reading {
    const cursor = this.#cursor;
    const { at, format } = this.#options;
    const first = yield* cursor.peek();
    if (at !== undefined) while ((yield* cursor.peek()) !== "") yield* this.#document(at);
    else if (format === "object") while ((yield* cursor.peek()) !== "") yield* this.#object();
    else if (format === "jsonl") yield* readSequence(cursor);
    else if (first === "[") yield* this.#arrays();
    else if (first === "{" && (yield* this.#isMap()) && (yield* this.#isAlone())) {
      yield* this.#object();
      if ((yield* cursor.peek()) !== "")
        throw new UsageError(
          `line ${cursor.line} comes after the end of the object: "--format object" reads several`,
        );
    } else yield* readSequence(cursor);
  }

  /** Arrays of objects are pages of one list. Other arrays might be records themselves. */
  *#arrays(): Reading {
    const cursor = this.#cursor;
    do yield* walkMembers(cursor, (member) => this.#record(member));
    while ((yield* cursor.peek()) === "[" && this.#hasOnlyObjects);
    if (cursor.length > 0)
      throw new UsageError(
        `line ${cursor.line} comes after the end of the array: "--format jsonl" takes each array as one record`,
      );
  }

  *#object(): Reading {
    const cursor = this.#cursor;
    if (cursor.look(1) !== "{") throw this.#unexpected("an object");
    this.#notes.readAs = "an object of keys and values";
    yield* walkMembers(cursor, (member) => this.#record(member));
  }

  *#record(member: JsonMember): Reading {
    const record = yield* takeValue(this.#cursor, member);
    this.#hasOnlyObjects &&= record.text.startsWith("{");
    this.#warnOfArray(record);
    const { text, name, line, where, problem } = record;
    yield problem === undefined ? { text: withoutSpace(text), name, line, where, problem } : record;
  }

  #warnOfArray({ name, text, where }: SourceRecord): void {
    const { warnings } = this.#notes;
    const { at, format } = this.#options;
    if (name === undefined || format === "object" || warnings.length > 0 || !/^\[\s*\{/.test(text)) return;
    warnings.push(
      `${where} is taken as one value${arrayHint(`${at === undefined ? "" : `${at}.`}${textOfString(name)}`)}`,
    );
  }

  *#document(path: string): Reading {
    const { line } = this.#cursor;
    if (!isAtContainer(this.#cursor)) throw this.#unexpected("an object");
    const names = yield* this.#below(path, "");
    if (names !== undefined)
      throw new UsageError(
        `the document in line ${line} has nothing at ${JSON.stringify(path)}; it has ${nameList(names) || "nothing near it"}`,
      );
  }

  /** Reads the records at `path`. If there is no such place, it gives the paths that come nearest. Names may contain dots. */
  *#below(path: string, prefix: string): Reading<readonly string[] | undefined> {
    const cursor = this.#cursor;
    const names: string[] = [];
    let nearest: readonly string[] | undefined = names;
    function* visit(this: JsonReader, member: JsonMember): Reading {
      const name = prefix + (member.name === undefined ? String(member.index) : textOfString(member.name));
      if (names.length < NAMES_MAX) names.push(name);
      if (name === path) {
        yield* this.#found(member);
        nearest = undefined;
      } else if (path.startsWith(`${name}.`) && isAtContainer(cursor)) {
        const inner = yield* this.#below(path, `${name}.`);
        nearest &&= inner;
      } else yield* skipValue(cursor, member);
    }
    yield* walkMembers(cursor, visit.bind(this));
    return nearest;
  }

  *#found(member: JsonMember): Reading {
    const cursor = this.#cursor;
    if (!isAtContainer(cursor)) throw this.#unexpected("an array or an object");
    if (this.#options.format === "object") yield* this.#object();
    else if (cursor.look(1) === "[") yield* walkMembers(cursor, (element) => this.#record(element));
    else if (yield* this.#isMap()) yield* this.#object();
    else yield* this.#record({ ...member, name: undefined });
  }

  /** An object holds keys and values if nothing else gives it a key. */
  *#isMap(): Reading<boolean> {
    if (this.#options.rule.type !== "exported") return false;
    const text = this.#cursor.look(yield* this.#cursor.reach(endOfRecord));
    return jsonProblem({ text, line: 1, where: "" }) === undefined
      ? !fieldsOf(text).some(({ name }) => name.toLowerCase() === "key")
      : !/^\{\s*"key"/i.test(text);
  }

  /** Several objects are records whose key the user has not named. */
  *#isAlone(): Reading<boolean> {
    const cursor = this.#cursor;
    const end = yield* cursor.reach(endOfRecord);
    return end === Infinity || (yield* cursor.reach(endOfBlank, end)) >= cursor.length;
  }

  #unexpected(wanted: string): UsageError {
    const letter = this.#cursor.look(1);
    const found = letter === "/" ? "a comment, which JSON does not have," : JSON.stringify(letter);
    return new UsageError(`line ${this.#cursor.line} has ${found} where ${wanted} must begin`);
  }
}
