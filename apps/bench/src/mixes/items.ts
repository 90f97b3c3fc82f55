/*
 * Keys and values that follow from a few numbers, so that a reader can check each byte without a table of them.
 *
 *   OFFSET  SIZE  MEANING
 *        0     4  index of the key
 *        4     4  stamp of the write
 *        8     4  transactions that have written the item
 *       12   188  a piece of fixed noise, chosen by these three
 */
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { seededBytes } from "../seeded.ts";
import type { KeySet } from "./mixes.ts";

/** What a value says. */
export interface Content {
  readonly index: number;
  /** Names the write; 0 in the value that was loaded. */
  readonly stamp: number;
  readonly updatesCount: number;
}

const VALUE_BYTES = 200;
const HEADER_BYTES = 12;
const PIECES_COUNT = 1 << 16;
const NOISE = seededBytes(new SeededRandom(1), PIECES_COUNT + VALUE_BYTES);

const DIGITS = Buffer.from("0123456789abcdef");
const PATTERNS = { session: `sess:${"x".repeat(24)}`, uuid: "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx" };

/** The function that gives the key with an index. Keys are distinct, and neighbouring indexes lie far apart. */
export function keysOf(shape: KeySet["shape"]): (index: number) => string {
  const text = Buffer.from(PATTERNS[shape]);
  const places = Uint8Array.from(text.keys()).filter((place) => PATTERNS[shape][place] === "x");
  return (index) => {
    let word = index;
    for (let digit = 0; digit < places.length; digit += 1) {
      if (digit % 8 === 0) word = scrambled(word + 1);
      text[places[digit] ?? 0] = DIGITS[(word >>> (4 * (digit % 8))) & 15] ?? 0;
    }
    return text.toString("latin1");
  };
}

/** A new value. */
export function valueOf(content: Content): Buffer {
  const value = Buffer.allocUnsafe(VALUE_BYTES);
  value.writeUInt32LE(content.index, 0);
  value.writeUInt32LE(content.stamp, 4);
  value.writeUInt32LE(content.updatesCount, 8);
  const piece = pieceOf(content);
  NOISE.copy(value, HEADER_BYTES, piece + HEADER_BYTES, piece + VALUE_BYTES);
  return value;
}

/** What a value says. Throws unless it is whole. */
export function contentOf(value: Uint8Array | undefined): Content {
  if (value?.length !== VALUE_BYTES) throw new Error("a value is missing or has a wrong length");
  const content = { index: wordAt(value, 0), stamp: wordAt(value, 4), updatesCount: wordAt(value, 8) };
  const piece = pieceOf(content);
  if (NOISE.compare(value, HEADER_BYTES, VALUE_BYTES, piece + HEADER_BYTES, piece + VALUE_BYTES) !== 0)
    throw new Error(`the value of item ${content.index} is not whole`);
  return content;
}

function pieceOf({ index, stamp, updatesCount }: Content): number {
  return scrambled(scrambled(scrambled(index) ^ stamp) ^ updatesCount) % PIECES_COUNT;
}

function wordAt(bytes: Uint8Array, offset: number): number {
  const low = (bytes[offset] ?? 0) | ((bytes[offset + 1] ?? 0) << 8);
  return (low | ((bytes[offset + 2] ?? 0) << 16) | ((bytes[offset + 3] ?? 0) << 24)) >>> 0;
}

/** The finalizer of MurmurHash3, a permutation of the 32-bit numbers. */
function scrambled(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return (second ^ (second >>> 16)) >>> 0;
}
