/*
 * A place in a text that arrives in pieces. A reader is a generator that yields `undefined` when it needs the next piece, so it is written
 * as if it had the whole text, and awaits nothing for a record.
 */
import { getHeapStatistics } from "node:v8";
import { ITEM_VALUE_BYTES_MAX } from "@holdfast/item-store/internal";
import { newlinesIn } from "./source-text.ts";
import type { SourceRecord } from "./source-record.ts";

/** A step of a reader. */
export type Reading<Result = void> = Generator<SourceRecord | undefined, Result, void>;

/** The end of the element that begins at `start`. Undefined if more text is needed. */
export type EndFinder = (text: string, start: number) => number | undefined;

/** With byte order marks of files that were joined, and the record separators of RFC 7464. */
// oxlint-disable-next-line no-control-regex -- U+001E separates the records of RFC 7464
const NO_SPACE = /[^\s\u001E]/g;

/** A growing text of two bytes a character exists twice for a moment, and may then take half of the heap. */
const HEAP_BYTES_PER_CHARACTER = 10;

/** The unread part of a source. Offsets count from its first character. */
export class TextCursor {
  /** In characters: more than the longest value with each byte escaped in six, unless the heap is too small for that. */
  readonly recordLengthMax: number;
  #text = "";
  #at = 0;
  #line = 1;
  #indent = 0;
  #isEnded = false;

  constructor(valueBytesMax: number = ITEM_VALUE_BYTES_MAX) {
    this.recordLengthMax = Math.min(
      8 * valueBytesMax,
      Math.floor(getHeapStatistics().heap_size_limit / HEAP_BYTES_PER_CHARACTER),
    );
  }

  get line(): number {
    return this.#line;
  }

  /** The white space that {@link peek} has just passed over in this line. */
  get indent(): number {
    return this.#indent;
  }

  /** True once all pieces have arrived. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Characters that have arrived and are not taken. */
  get length(): number {
    return this.#text.length - this.#at;
  }

  add(piece: string): void {
    this.#text = this.#text.slice(this.#at) + piece;
    this.#at = 0;
  }

  end(): void {
    this.#isEnded = true;
  }

  look(length: number, offset = 0): string {
    return this.#text.slice(this.#at + offset, this.#at + offset + length);
  }

  /** Never call it between the two characters of "\r\n". */
  take(length: number): string {
    const text = this.look(length);
    this.#at += text.length;
    this.#line += newlinesIn(text);
    this.#indent = 0;
    return text;
  }

  /** The offset that `find` finds in the text that has arrived. */
  measure(find: EndFinder, offset = 0): number | undefined {
    const end = find(this.#text, this.#at + offset);
    return end === undefined ? undefined : end - this.#at;
  }

  /** Waits until `find` finds an offset. Gives the end of the source otherwise, and `Infinity` beyond the longest record. */
  *reach(find: EndFinder, offset = 0): Reading<number> {
    for (;;) {
      const end = this.measure(find, offset);
      if ((end ?? this.length) > this.recordLengthMax) return Infinity;
      if (end !== undefined || this.#isEnded) return end ?? this.length;
      yield* this.more();
    }
  }

  /** Waits for more text. A text beyond 1 MiB must grow by a quarter, so that searching it again takes linear time. */
  *more(): Reading {
    const wanted = this.length > ITEM_VALUE_BYTES_MAX ? 1.25 * this.length : 0;
    do yield;
    while (this.length < wanted && !this.#isEnded);
  }

  /** Passes over white space, and gives the next character without taking it; "" at the end. */
  *peek(): Reading<string> {
    for (;;) {
      const space = this.measure(endOfBlank);
      if (space !== 0) this.#takeSpace(space ?? this.length);
      if (space !== undefined || this.#isEnded) return this.look(1);
      yield;
    }
  }

  #takeSpace(length: number): void {
    const indent = this.#indent;
    const space = this.take(length);
    const start = Math.max(space.lastIndexOf("\n"), space.lastIndexOf("\r")) + 1;
    this.#indent = (start === 0 ? indent : 0) + space.length - start;
  }
}

/** Finds the first match of a global pattern that matches one character. */
export function before(pattern: RegExp): EndFinder {
  return (text, start) => {
    pattern.lastIndex = start;
    return pattern.test(text) ? pattern.lastIndex - 1 : undefined;
  };
}

/** Finds the next character that is not white space. */
export const endOfBlank: EndFinder = before(NO_SPACE);

/** Finds the next line end. */
export const endOfLine: EndFinder = before(/[\r\n]/g);
