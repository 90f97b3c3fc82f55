/*
 * The part of MessagePack that messages use: nil, booleans, numbers, texts, bytes and arrays. 64-bit integers are bigint
 * and nothing else is, so the two never mix.
 *
 * A general decoder allocates the memory that an array announces, and does not limit nesting. Guarding one against that
 * would need a second parser, so this parser does the decoding too.
 */
import { utf8 } from "@holdfast/environment";
import { MessageError } from "./errors.ts";

/** Deepest nesting of a body: a message, a list in it, an entry of the list, a list in the entry, a leaf. */
export const MESSAGE_DEPTH_MAX = 8;

const [FIX_MAP, FIX_ARRAY, FIX_TEXT, NIL, FALSE, TRUE, NEGATIVE] = [0x80, 0x90, 0xa0, 0xc0, 0xc2, 0xc3, 0xe0];
const [EXTENSION, FLOAT_32, FLOAT_64, UINT_64, INT_64] = [0xc7, 0xca, 0xcb, 0xcf, 0xd3];

/** Each is the first of three tags, for a length or value of 1, 2 and 4 bytes. Arrays have only the last two. */
const [BYTES, UINT, INT, TEXT, ARRAY] = [0xc4, 0xcc, 0xd0, 0xd9, 0xdb];

const wide = new Uint8Array(8);
const wideView = new DataView(wide.buffer);

/** The shortest encoding, in a buffer of its own size. @throws RangeError for a value that messages cannot hold. */
export function packData(data: unknown): Uint8Array {
  const pieces: (number | Uint8Array)[] = [];
  const sizeBytes = addPieces(pieces, data, 0);
  const bytes = new Uint8Array(sizeBytes + pieces.length);
  let offset = 0;
  for (const piece of pieces) {
    if (typeof piece === "number") bytes[offset] = piece;
    else bytes.set(piece, offset);
    offset += typeof piece === "number" ? 1 : piece.length;
  }
  return bytes;
}

/** Decodes exactly one value. Its bytes are views of `bytes`. @throws {@link MessageError} */
export function unpackData(name: string, bytes: Uint8Array): unknown {
  let offset = 0;
  const malformed = (reason: string, cause?: unknown): MessageError =>
    new MessageError(
      "ERR_HOLDFAST_MESSAGE_MALFORMED",
      `${name} is not well-formed MessagePack: ${reason}`,
      name,
      { cause },
    );
  const skip = (length: number): number => {
    if (length > bytes.length - offset)
      throw malformed(`${length} more bytes are announced, ${bytes.length - offset} are left`);
    return (offset += length) - length;
  };
  const unsigned = (length: number): number => {
    let value = 0;
    for (let at = skip(length); at < offset; at += 1) value = 256 * value + (bytes[at] ?? 0);
    return value;
  };
  const text = (length: number): string => {
    const encoded = bytes.subarray(skip(length), offset);
    try {
      return utf8.decode(encoded);
    } catch (cause) {
      throw malformed("a text is not UTF-8", cause);
    }
  };
  const array = (length: number, depth: number): unknown[] => {
    // Each entry takes a byte. The kinds set the real limit of each field.
    if (length > bytes.length - offset) throw malformed(`an array announces ${length} entries`);
    if (length > 0 && depth === MESSAGE_DEPTH_MAX)
      throw new MessageError("ERR_HOLDFAST_MESSAGE_LIMIT", `${name} nests deeper than ${depth}`, name);
    // The array is not allocated in advance, so a false length takes no memory.
    const values: unknown[] = [];
    while (values.length < length) values.push(next(depth + 1));
    return values;
  };
  const next = (depth: number): unknown => {
    const tag = bytes[skip(1)] ?? 0;
    if (tag < FIX_MAP || tag >= NEGATIVE) return tag < FIX_MAP ? tag : tag - 0x100;
    if (tag >= FIX_ARRAY && tag < NIL)
      return tag < FIX_TEXT ? array(tag - FIX_ARRAY, depth) : text(tag - FIX_TEXT);
    if (tag === NIL || tag === FALSE || tag === TRUE) return tag === NIL ? null : tag === TRUE;
    if (tag >= BYTES && tag <= BYTES + 2) return bytes.subarray(skip(unsigned(1 << (tag - BYTES))), offset);
    if (tag >= UINT && tag < UINT_64) return unsigned(1 << (tag - UINT));
    if (tag >= INT && tag < INT_64)
      return Number(BigInt.asIntN(8 << (tag - INT), BigInt(unsigned(1 << (tag - INT)))));
    if (tag >= TEXT && tag <= TEXT + 2) return text(unsigned(1 << (tag - TEXT)));
    if (tag > ARRAY && tag <= ARRAY + 2) return array(unsigned(1 << (tag - ARRAY)), depth);
    if (tag === FIX_MAP || (tag === EXTENSION && unsigned(2) < 0x100))
      throw new MessageError("ERR_HOLDFAST_MESSAGE_SHAPE", `${name} has an empty map or extension`, name);
    if (tag < FLOAT_32 || tag > INT_64)
      throw malformed(`0x${tag.toString(16)} begins a map, an extension or nothing`);
    wide.set(bytes.subarray(skip(tag === FLOAT_32 ? 4 : 8), offset));
    if (tag <= FLOAT_64) return tag === FLOAT_32 ? wideView.getFloat32(0) : wideView.getFloat64(0);
    return tag === UINT_64 ? wideView.getBigUint64(0) : wideView.getBigInt64(0);
  };
  const data = next(0);
  if (offset < bytes.length) throw malformed(`${bytes.length - offset} bytes follow the value`);
  return data;
}

/** Appends the encoding of `data` to `pieces`, as single bytes and byte arrays. Returns their size in bytes minus their number. */
function addPieces(pieces: (number | Uint8Array)[], data: unknown, depth: number): number {
  if (Array.isArray(data)) {
    if (data.length > 0 && depth === MESSAGE_DEPTH_MAX) throw new RangeError(`nests deeper than ${depth}`);
    if (data.length < 16) pieces.push(FIX_ARRAY + data.length);
    else addSized(pieces, ARRAY, data.length, Math.max(data.length, 0x100));
    let sizeBytes = 0;
    for (const entry of data) sizeBytes += addPieces(pieces, entry, depth + 1);
    return sizeBytes;
  }
  if (typeof data === "string" || ArrayBuffer.isView(data)) {
    const isText = typeof data === "string";
    const run = isText ? utf8.encode(data) : new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
    if (isText && run.length < 32) pieces.push(FIX_TEXT + run.length);
    else addSized(pieces, isText ? TEXT : BYTES, run.length, run.length);
    pieces.push(run);
    return run.length - 1;
  }
  if (data === null || data === undefined) pieces.push(NIL);
  else if (typeof data === "boolean") pieces.push(data ? TRUE : FALSE);
  else if (typeof data === "number" && (data >>> 0 === data || (data | 0) === data)) {
    if (data >= -32 && data < FIX_MAP) pieces.push(data & 0xff);
    else addSized(pieces, data < 0 ? INT : UINT, data, data < 0 ? 2 * ~data : data);
  } else if (typeof data === "number" || typeof data === "bigint") {
    if (typeof data === "number") wideView.setFloat64(0, data);
    else wideView.setBigUint64(0, data);
    pieces.push(typeof data === "number" ? FLOAT_64 : data < 0n ? INT_64 : UINT_64, ...wide);
  } else throw new RangeError("a map, an extension or a function is no part of a message");
  return 0;
}

/** Adds a number in as many bytes as `magnitude` needs, behind the tag of that width. */
function addSized(pieces: (number | Uint8Array)[], firstTag: number, value: number, magnitude: number): void {
  const width = magnitude < 0x100 ? 0 : magnitude < 0x1_0000 ? 1 : 2;
  pieces.push(firstTag + width);
  for (let shift = (8 << width) - 8; shift >= 0; shift -= 8) pieces.push((value >>> shift) & 0xff);
}
