/*
 * Reads the MessagePack of a structured value. The result keeps no reference to the bytes.
 *
 * Commands also try bytes that the codec has not written, so each length is checked.
 */
import { Buffer } from "node:buffer";
import { isBytes } from "@holdfast/environment/internal";
import { isTemporalType, temporalOf } from "../temporal.ts";
import { binaryOf } from "./binary.ts";
import { Tag, Type } from "./extensions.ts";
import { addField } from "./fields.ts";
import { nameAt, textAt } from "./texts.ts";

/** The stack must not overflow. The encoder writes at most three of these levels for each of its own 64. */
const DEPTH_MAX = 256;

const FLOAT = Buffer.alloc(8);

/** Decodes the bytes after the mark. @throws TypeError, RangeError or SyntaxError for bytes that the encoder has not written. */
export function unpack(bytes: Uint8Array): unknown {
  const reader = new Reader(bytes);
  return reader.whole(bytes.length - 1, 0);
}

class Reader {
  readonly #bytes: Uint8Array;
  #at = 1;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads one value that has exactly this length. */
  whole(lengthBytes: number, depth: number): unknown {
    const end = this.#at + lengthBytes;
    const value = this.#any(depth);
    if (this.#at !== end) throw malformed();
    return value;
  }

  #any(depth: number): unknown {
    const tag = this.#uint(1);
    if (tag < Tag.fixMap) return tag;
    if (tag < Tag.fixArray) return this.#fields(tag - Tag.fixMap, depth + 1);
    if (tag < Tag.fixText) return this.#elements(tag - Tag.fixArray, depth + 1);
    if (tag < Tag.nil) return textAt(this.#bytes, this.#skip(tag - Tag.fixText), this.#at);
    if (tag >= Tag.negative) return tag - 0x1_00;
    if (tag >= Tag.map16) return this.#fields(this.#uint(2 << (tag - Tag.map16)), depth + 1);
    if (tag >= Tag.array16) return this.#elements(this.#uint(2 << (tag - Tag.array16)), depth + 1);
    if (tag >= Tag.text8)
      return textAt(this.#bytes, this.#skip(this.#uint(1 << (tag - Tag.text8))), this.#at);
    if (tag >= Tag.fixExtension1) return this.#extension(1 << (tag - Tag.fixExtension1), depth + 1);
    if (tag >= Tag.int8) return this.#int(1 << (tag - Tag.int8));
    if (tag >= Tag.uint8) return this.#uint(1 << (tag - Tag.uint8));
    if (tag >= Tag.float32) return this.#float(4 << (tag - Tag.float32));
    if (tag >= Tag.extension8) return this.#extension(this.#uint(1 << (tag - Tag.extension8)), depth + 1);
    if (tag >= Tag.bytes8)
      return new Uint8Array(this.#bytes.subarray(this.#skip(this.#uint(1 << (tag - Tag.bytes8))), this.#at));
    if (tag >= Tag.false) return tag === Tag.true;
    if (tag === Tag.nil) return null;
    throw malformed();
  }

  #fields(count: number, depth: number): object {
    if (depth > DEPTH_MAX) throw malformed();
    const fields: Record<string, unknown> = {};
    for (let left = count; left > 0; left -= 1) addField(fields, this.#name(depth), this.#any(depth));
    return fields;
  }

  #name(depth: number): string {
    const lengthBytes = (this.#bytes[this.#at] ?? 0) - Tag.fixText;
    if (lengthBytes >= 0 && lengthBytes < 32)
      return nameAt(this.#bytes, this.#skip(1 + lengthBytes) + 1, this.#at);
    const name = this.#any(depth);
    if (typeof name !== "string") throw malformed();
    return name;
  }

  #elements(count: number, depth: number): unknown[] {
    if (depth > DEPTH_MAX) throw malformed();
    const elements: unknown[] = [];
    for (let left = count; left > 0; left -= 1) elements.push(this.#any(depth));
    return elements;
  }

  #extension(lengthBytes: number, depth: number): unknown {
    if (depth > DEPTH_MAX) throw malformed();
    const type = this.#uint(1);
    return type === Type.date ? this.#date(lengthBytes) : extensionOf(type, this.whole(lengthBytes, depth));
  }

  #date(lengthBytes: number): Date {
    if (lengthBytes !== 4 && lengthBytes !== 8 && lengthBytes !== 12) throw malformed();
    const first = this.#uint(4);
    if (lengthBytes === 4) return new Date(1000 * first);
    if (lengthBytes === 12) return new Date(first / 1e6 + 1000 * this.#int(8));
    return new Date((first >>> 2) / 1e6 + 1000 * ((first & 3) * 2 ** 32 + this.#uint(4)));
  }

  #float(lengthBytes: number): number {
    const start = this.#skip(lengthBytes);
    for (let at = 0; at < lengthBytes; at += 1) FLOAT[at] = this.#bytes[start + at] ?? 0;
    return lengthBytes === 4 ? FLOAT.readFloatBE() : FLOAT.readDoubleBE();
  }

  #int(lengthBytes: number): number {
    if (lengthBytes === 8) return this.#int(4) * 2 ** 32 + this.#uint(4);
    const shift = 32 - 8 * lengthBytes;
    return (this.#uint(lengthBytes) << shift) >> shift;
  }

  #uint(lengthBytes: number): number {
    let value = 0;
    for (let at = this.#skip(lengthBytes); at < this.#at; at += 1)
      value = 0x1_00 * value + (this.#bytes[at] ?? 0);
    return value;
  }

  /** Passes so many bytes, and returns where they begin. */
  #skip(lengthBytes: number): number {
    const start = this.#at;
    if ((this.#at += lengthBytes) > this.#bytes.length) throw malformed();
    return start;
  }
}

function extensionOf(type: number, content: unknown): unknown {
  if (type === Type.undefined) return undefined;
  if (type === Type.minusZero) return -0;
  if (typeof content === "string" && type === Type.bigint) return BigInt(content);
  if (typeof content === "string" && type === Type.text) return JSON.parse(content);
  if (!Array.isArray(content)) throw malformed();
  if (type === Type.map) return new Map(content);
  if (type === Type.set) return new Set(content);
  if (type === Type.fields) return Object.fromEntries(content);
  const [first, second]: unknown[] = content;
  if (typeof first !== "string") throw malformed();
  if (type === Type.regExp && typeof second === "string") return new RegExp(first, second);
  if (type === Type.instance && isBytes(second)) return binaryOf(first, second);
  if (type === Type.instance && typeof second === "string" && isTemporalType(first))
    return temporalOf(first, second);
  throw malformed();
}

function malformed(): TypeError {
  return new TypeError('its bytes are not those of the encoding "structured"');
}
