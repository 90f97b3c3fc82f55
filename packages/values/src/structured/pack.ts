/* Writes the copy of a value as MessagePack, each part in its shortest form (docs/internals/formats/datasets.md). */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import { KIB, pooledCopy } from "@holdfast/environment/internal";
import { temporalTextOf } from "../temporal.ts";
import { binaryPartsOf } from "./binary.ts";
import type { Copy } from "./copy.ts";
import { MARK, Tag, Type } from "./extensions.ts";

/** Values that fit share one buffer. A longer one gets its own, which is not kept. */
const SHARED_BYTES = 8 * KIB;

/** Room for a type byte with its number, or for the header of an extension. */
const HEADER_BYTES_MAX = 16;

/** Up to this length, a loop copies ASCII sooner than a call of the runtime does. */
const LOOP_LENGTH_MAX = 48;

let shared: Buffer | undefined;

/** The form with types: {@link MARK}, and MessagePack. It runs no code of the program. */
export function pack({ value, packedBytes }: Pick<Copy, "value" | "packedBytes">): Uint8Array {
  if (value === undefined) throw new TypeError("value must not be undefined: delete the key instead");
  const isShort = packedBytes < SHARED_BYTES / 2;
  const writer = new Writer(
    isShort ? (shared ??= Buffer.alloc(SHARED_BYTES)) : Buffer.alloc(packedBytes + 2 * KIB),
  );
  writer.buffer[0] = MARK;
  writer.any(value);
  const bytes = new Uint8Array(writer.buffer.buffer, 0, writer.end);
  return writer.buffer === shared ? pooledCopy(bytes) : bytes;
}

class Writer {
  buffer: Buffer;
  end = 1;

  constructor(buffer: Buffer) {
    this.buffer = buffer;
  }

  any(value: unknown): void {
    this.#reserve(0);
    if (typeof value === "string") this.#text(value);
    else if (typeof value === "number") this.#number(value);
    else if (typeof value === "boolean") this.#byte(value ? Tag.true : Tag.false);
    else if (value === null) this.#byte(Tag.nil);
    else if (typeof value === "bigint") this.#extension(Type.bigint, String(value));
    else if (typeof value !== "object") this.#extension(Type.undefined, null);
    else if (Array.isArray(value)) {
      this.#count(Tag.fixArray, Tag.array16, value.length);
      for (const element of value) this.any(element);
    } else if (Object.getPrototypeOf(value) === Object.prototype) this.#fields(value);
    else this.#builtIn(value);
  }

  #fields(fields: object): void {
    const names = Object.keys(fields);
    if (!names.every(isPlainName)) return this.#extension(Type.fields, Object.entries(fields));
    this.#count(Tag.fixMap, Tag.map16, names.length);
    // The runtime reads a field sooner within this loop than by a name from `Object.keys`.
    for (const name in fields) {
      if (!Object.prototype.hasOwnProperty.call(fields, name)) continue;
      this.#text(name);
      this.any((fields as Readonly<Record<string, unknown>>)[name]);
    }
  }

  #builtIn(value: object): void {
    if (types.isDate(value)) return this.#date(value.getTime());
    if (types.isMap(value)) return this.#extension(Type.map, [...value]);
    if (types.isSet(value)) return this.#extension(Type.set, [...value]);
    if (types.isRegExp(value)) return this.#extension(Type.regExp, [value.source, value.flags]);
    const parts = binaryPartsOf(value);
    if (parts?.[0] !== "Uint8Array") return this.#extension(Type.instance, parts ?? temporalTextOf(value));
    const [, bytes] = parts;
    this.#reserve(bytes.length);
    this.#sized(Tag.bytes8, bytes.length);
    this.buffer.set(bytes, this.end);
    this.end += bytes.length;
  }

  #text(text: string): void {
    if (text.length <= LOOP_LENGTH_MAX && this.#ascii(text)) return;
    if (!text.isWellFormed()) return this.#extension(Type.text, JSON.stringify(text));
    const lengthBytes = Buffer.byteLength(text);
    this.#reserve(lengthBytes);
    this.#textHeader(lengthBytes);
    this.end += this.buffer.write(text, this.end, lengthBytes);
  }

  /** False if the text has another character. */
  #ascii(text: string): boolean {
    const { length } = text;
    this.#reserve(length);
    const { buffer } = this;
    const start = this.end + (length < 32 ? 1 : 2);
    for (let at = 0; at < length; at += 1) {
      const code = text.charCodeAt(at);
      if (code > 0x7f) return false;
      buffer[start + at] = code;
    }
    this.#textHeader(length);
    this.end += length;
    return true;
  }

  #textHeader(lengthBytes: number): void {
    if (lengthBytes < 32) this.#byte(Tag.fixText + lengthBytes);
    else this.#sized(Tag.text8, lengthBytes);
  }

  #number(value: number): void {
    if (Object.is(value, -0)) return this.#extension(Type.minusZero, null);
    if (!Number.isSafeInteger(value)) {
      this.#byte(Tag.float64);
      this.end = this.buffer.writeDoubleBE(value, this.end);
    } else if (value >= -32 && value < 0x80) this.#byte(value);
    else if (value >= 2 ** 32 || value < -(2 ** 31)) {
      this.#byte((value < 0 ? Tag.int8 : Tag.uint8) + 3);
      this.#int64(value);
    } else if (value > 0) this.#sized(Tag.uint8, value);
    else this.#sized(Tag.int8, value, -2 * value - 1);
  }

  /** The timestamp of MessagePack, in 4, 8 or 12 bytes. */
  #date(ms: number): void {
    const fractionMs = ((ms % 1000) + 1000) % 1000;
    const seconds = (ms - fractionMs) / 1000;
    const nanoseconds = fractionMs * 1e6;
    if (seconds < 0 || seconds >= 2 ** 34) {
      this.#extensionHeader(Type.date, 12);
      this.#int32(nanoseconds);
      return this.#int64(seconds);
    }
    const isShort = nanoseconds === 0 && seconds < 2 ** 32;
    this.#extensionHeader(Type.date, isShort ? 4 : 8);
    if (!isShort) this.#int32(4 * nanoseconds + Math.floor(seconds / 2 ** 32));
    this.#int32(seconds);
  }

  /** The size of the header depends on that of the content, so the content is written first, and moved. */
  #extension(type: number, content: unknown): void {
    const [header, start] = [this.end, (this.end += 6)];
    this.any(content);
    const end = this.end;
    this.end = header;
    this.#extensionHeader(type, end - start);
    this.buffer.copyWithin(this.end, start, end);
    this.end += end - start;
  }

  #extensionHeader(type: number, lengthBytes: number): void {
    const power = 31 - Math.clz32(lengthBytes);
    if (power <= 4 && lengthBytes === 1 << power) this.#byte(Tag.fixExtension1 + power);
    else this.#sized(Tag.extension8, lengthBytes);
    this.#byte(type);
  }

  #count(fixTag: number, tag16: number, count: number): void {
    if (count < 16) this.#byte(fixTag + count);
    else this.#sized(tag16 - 1, count, Math.max(count, 0x1_00));
  }

  /** Writes a type byte, and a number in the 1, 2 or 4 bytes that `size` needs. */
  #sized(tag8: number, value: number, size: number = value): void {
    const step = size < 0x1_00 ? 0 : size < 0x1_00_00 ? 1 : 2;
    this.#byte(tag8 + step);
    if (step === 2) return this.#int32(value);
    if (step === 1) this.#byte(value >> 8);
    this.#byte(value);
  }

  #int64(value: number): void {
    this.#int32(Math.floor(value / 2 ** 32));
    this.#int32(value);
  }

  #int32(value: number): void {
    this.end = this.buffer.writeInt32BE(value | 0, this.end);
  }

  #byte(value: number): void {
    this.buffer[this.end] = value;
    this.end += 1;
  }

  #reserve(contentBytes: number): void {
    const neededBytes = this.end + HEADER_BYTES_MAX + contentBytes;
    if (neededBytes <= this.buffer.length) return;
    const larger = Buffer.alloc(Math.max(neededBytes + 2 * KIB, Math.ceil(1.5 * this.buffer.length)));
    larger.set(this.buffer);
    this.buffer = larger;
  }
}

/** Other names are not stored as the keys of a map. UTF-8 has no lone surrogates, and release 0.7 refuses the key `__proto__`. */
function isPlainName(name: string): boolean {
  return name !== "__proto__" && name.isWellFormed();
}
