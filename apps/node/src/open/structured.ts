/*
 * The encoding "structured": values that JSON cannot hold (docs/formats/datasets.md).
 *
 * A value is the byte 0xc1 and MessagePack. Neither MessagePack nor UTF-8 uses that byte, so anything else is read as JSON. A dataset can
 * therefore change from "json" to this encoding, and counters and the values that commands write stay readable.
 */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import { described, utf8 } from "@holdfast/environment/internal";
import { checkAwaited, type Codec } from "@holdfast/item-store/internal";
import { decode, encode, ExtData, ExtensionCodec } from "@msgpack/msgpack";

const MARK = 0xc1;

/** A cycle ends here too. */
const DEPTH_MAX = 64;

/** The extension types of MessagePack. Their numbers are stored. */
const Type = {
  undefined: 0,
  minusZero: 1,
  bigint: 2,
  map: 3,
  set: 4,
  regExp: 5,
  binary: 6,
  text: 7,
  fields: 8,
} as const;

const VIEWS = {
  Int8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
  DataView,
};

const LONE_SURROGATE = /\p{Surrogate}/u;

/** The codec. `encode` throws a TypeError that names the field for what it cannot hold. An instance of a class comes back as a plain object. */
export const STRUCTURED: Codec<unknown> = {
  encode(value) {
    if (value === undefined) throw new TypeError("value must not be undefined: delete the key instead");
    // `increment` counts in decimal text.
    if (Number.isSafeInteger(value) && !Object.is(value, -0)) return JSON.stringify(value);
    return Buffer.concat([Uint8Array.of(MARK), encode(packable(value, ["value"]))]);
  },
  decode: (bytes): unknown =>
    bytes[0] === MARK ? unpack(bytes.subarray(1)) : JSON.parse(utf8.decode(bytes)),
};

/** A copy that has only the types of MessagePack. */
function packable(value: unknown, path: string[]): unknown {
  if (value === undefined) return extension(Type.undefined, null);
  if (typeof value === "bigint") return extension(Type.bigint, String(value));
  if (typeof value === "function" || typeof value === "symbol") throw refusal(path, `a ${typeof value}`);
  if (Object.is(value, -0)) return extension(Type.minusZero, null);
  if (typeof value === "string" && LONE_SURROGATE.test(value))
    return extension(Type.text, JSON.stringify(value));
  return typeof value === "object" && value !== null ? packableObject(value, path) : value;
}

function packableObject(value: object, path: string[]): unknown {
  if (path.length > DEPTH_MAX) throw refusal(path.slice(0, 4), `a cycle, or nested deeper than ${DEPTH_MAX}`);
  const inner = (step: string, part: unknown): unknown => packable(part, [...path, step]);
  const all = (parts: Iterable<unknown>): unknown[] =>
    Array.from(parts, (part, at) => inner(`[${at}]`, part));
  if (Array.isArray(value)) return all(value);
  if (types.isMap(value)) return extension(Type.map, all(value));
  if (types.isSet(value)) return extension(Type.set, all(value));
  if (types.isRegExp(value)) return extension(Type.regExp, all([value.source, value.flags]));
  if (types.isDate(value)) {
    if (Number.isNaN(value.getTime())) throw refusal(path, "an invalid Date");
    // It may be of another realm, or a fake of a test.
    return new Date(value.getTime());
  }
  const kind = Buffer.isBuffer(value) ? "Buffer" : Object.prototype.toString.call(value).slice(8, -1);
  if (types.isArrayBuffer(value)) return extension(Type.binary, [kind, new Uint8Array(value)]);
  if (ArrayBuffer.isView(value) && (kind === "Buffer" || kind === "Uint8Array" || kind in VIEWS)) {
    const bytes = new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
    return kind === "Uint8Array" ? bytes : extension(Type.binary, [kind, bytes]);
  }
  checkAwaited(path.join(""), value);
  if (kind !== "Object") throw refusal(path, `of the type ${described(kind)}`);
  const fields = Object.entries(value).map(([name, part]) => [name, inner(`.${name}`, part)] as const);
  // The decoder refuses the first name, and would change the others.
  return fields.some(([name]) => name === "__proto__" || LONE_SURROGATE.test(name))
    ? extension(
        Type.fields,
        fields.map(([name, part]) => [packable(name, path), part]),
      )
    : Object.fromEntries(fields);
}

function extension(type: number, content: unknown): ExtData {
  return new ExtData(type, encode(content));
}

function refusal(path: readonly string[], what: string): TypeError {
  return new TypeError(`${described(path.join(""))} is ${what}, which the encoding "structured" cannot hold`);
}

let extensionCodec: ExtensionCodec | undefined;

function unpack(bytes: Uint8Array): unknown {
  return decode(bytes, { extensionCodec: (extensionCodec ??= readersOfExtensions()) });
}

function readersOfExtensions(): ExtensionCodec {
  const codec = new ExtensionCodec();
  // Each extension holds what `packable` has put there.
  const read = <Content>(type: number, make: (content: Content) => unknown): void =>
    codec.register({ type, encode: () => null, decode: (bytes) => make(unpack(bytes) as Content) });
  read(Type.undefined, () => undefined);
  read(Type.minusZero, () => -0);
  read<string>(Type.bigint, BigInt);
  read<string>(Type.text, JSON.parse);
  read<[unknown, unknown][]>(Type.map, (entries) => new Map(entries));
  read<unknown[]>(Type.set, (members) => new Set(members));
  read<[string, string]>(Type.regExp, ([source, flags]) => new RegExp(source, flags));
  read<[string, unknown][]>(Type.fields, Object.fromEntries);
  read<[keyof typeof VIEWS | "Buffer" | "ArrayBuffer", Uint8Array]>(Type.binary, ([kind, bytes]) => {
    const { buffer } = new Uint8Array(bytes);
    if (kind === "ArrayBuffer") return buffer;
    return kind === "Buffer" ? Buffer.from(buffer) : Reflect.construct(VIEWS[kind], [buffer]);
  });
  return codec;
}
