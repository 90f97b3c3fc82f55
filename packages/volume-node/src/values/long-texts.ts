/*
 * Writes the MessagePack of a value that is mostly long text, with the same bytes as the library.
 *
 * The library counts the bytes of a text in JavaScript, and `JSON.stringify` looks for escapes. Either takes ten times as long as the copy.
 */
import { Buffer } from "node:buffer";
import { invariant } from "@holdfast/environment";
import { Encoder } from "@msgpack/msgpack";

/** A string of at least this length is copied into the encoded value directly, bypassing the MessagePack library. */
export const LONG_TEXT_LENGTH = 4096;

/**
 * The MessagePack type bytes of a string, an array and a map with a 16-bit length. Each plus one is the type with a
 * 32-bit length.
 */
const [TEXT_16, ARRAY_16, MAP_16] = [0xda, 0xdc, 0xde];

/**
 * The MessagePack type bytes of a map and an array with fewer than 16 elements. The number of elements is added to
 * them.
 */
const [FIX_MAP, FIX_ARRAY] = [0x80, 0x90];

const textEncoder = new TextEncoder();

let encoder: Encoder | undefined;

/**
 * Encodes a prepared value (a result of `Packing`) as the byte `mark` followed by MessagePack, in a buffer of its own.
 */
export function packLongTexts(mark: number, packable: unknown): Uint8Array {
  const pieces: (Uint8Array | string)[] = [Uint8Array.of(mark)];
  let sizeBytes = 1;
  const push = (piece: Uint8Array | string, pieceBytes: number = piece.length): void => {
    pieces.push(piece);
    sizeBytes += pieceBytes;
  };
  const add = (part: unknown): void => {
    if (typeof part === "string" && part.length >= LONG_TEXT_LENGTH) {
      const textBytes = Buffer.byteLength(part);
      push(headerOf(TEXT_16, textBytes));
      push(part, textBytes);
    } else if (Array.isArray(part)) {
      push(part.length < 16 ? Uint8Array.of(FIX_ARRAY + part.length) : headerOf(ARRAY_16, part.length));
      for (const element of part) add(element);
    } else if (
      typeof part === "object" &&
      part !== null &&
      Object.getPrototypeOf(part) === Object.prototype
    ) {
      const fields = Object.entries(part);
      push(fields.length < 16 ? Uint8Array.of(FIX_MAP + fields.length) : headerOf(MAP_16, fields.length));
      for (const nameOrValue of fields.flat()) add(nameOrValue);
    } else push((encoder ??= new Encoder()).encode(part));
  };
  add(packable);
  // The shared MessagePack encoder is dropped after it has encoded a long value, because it would keep a buffer of that
  // size.
  if (pieces.some((piece) => typeof piece !== "string" && piece.length > LONG_TEXT_LENGTH))
    encoder = undefined;
  const bytes = new Uint8Array(sizeBytes);
  let offset = 0;
  for (const piece of pieces) {
    if (typeof piece !== "string") bytes.set(piece, offset);
    offset += typeof piece === "string" ? writeText(piece, bytes.subarray(offset)) : piece.length;
  }
  invariant(offset === sizeBytes, "the texts of a value take the bytes that were counted");
  return bytes;
}

function writeText(text: string, target: Uint8Array): number {
  const { read, written } = textEncoder.encodeInto(text, target);
  invariant(read === text.length, "a text is written whole");
  return written;
}

function headerOf(tag16: number, length: number): Uint8Array {
  return length < 0x1_00_00
    ? Uint8Array.of(tag16, length >>> 8, length)
    : Uint8Array.of(tag16 + 1, length >>> 24, length >>> 16, length >>> 8, length);
}
