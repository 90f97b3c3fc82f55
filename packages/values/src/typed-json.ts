/*
 * A value with types as plain JSON, and notes that give the types back (docs/reference/import-formats.md#values-with-types).
 *
 * A note has the path of a part as a JSON Pointer (RFC 6901), and the name of its type. The path leads through the JSON, in which a map is
 * an array of pairs. Half a character in a path is written as `~u` and four hexadecimal digits, because jq refuses a line that has one.
 */
import { types } from "node:util";
import { messageOf } from "@holdfast/environment/internal";
import { kindOf } from "@holdfast/datasets/internal";
import { isEncoded, UsageError } from "@holdfast/text";
import { hasTemporal, isTemporalType, temporalOf, temporalTextOf } from "./temporal.ts";

/** A path, and the type of the part that it names. */
export type TypeNote = readonly [path: string, type: string];

/** A value in the types of JSON, and what that has changed. */
export interface TypedJson {
  readonly plain: unknown;
  readonly notes: readonly TypeNote[];
}

/** Makes a value from its JSON, whose parts have their types already. It gives {@link MISFIT} for other JSON. */
type Maker = (plain: unknown) => unknown;

const MISFIT = Symbol("misfit");

/** The stack must not overflow. The codec of values with types holds less than half as many levels. */
const DEPTH_MAX = 256;

const NUMBER_ARRAYS = [
  Int8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float16Array,
  Float32Array,
  Float64Array,
];

const MAKERS: ReadonlyMap<string, Maker> = new Map<string, Maker>([
  ["undefined", (plain) => (plain === null ? undefined : MISFIT)],
  ["-0", (plain) => (plain === 0 ? -0 : MISFIT)],
  ["number", fromText((text) => (/^(?:NaN|-?Infinity)$/.test(text) ? Number(text) : MISFIT))],
  ["bigint", fromText((text) => (/^-?\d+$/.test(text) ? BigInt(text) : MISFIT))],
  ["Date", fromText(dateOf)],
  ["RegExp", fromText(regExpOf)],
  ["Set", fromArray((members) => new Set(members))],
  ["Map", fromArray((pairs) => (pairs.every(isPair) ? new Map(pairs) : MISFIT))],
  ["ArrayBuffer", fromBase64((buffer) => buffer)],
  ["Buffer", fromBase64((buffer) => Buffer.from(buffer))],
  ["Uint8Array", fromBase64((buffer) => new Uint8Array(buffer))],
  ["DataView", fromBase64((buffer) => new DataView(buffer))],
  ...NUMBER_ARRAYS.map((View): [string, Maker] => [
    View.name,
    fromArray((parts) =>
      parts.every((part) => typeof part === "number") ? exact(new View(parts), parts) : MISFIT,
    ),
  ]),
  ...[BigInt64Array, BigUint64Array].map((View): [string, Maker] => [
    View.name,
    fromArray((parts) =>
      parts.every((part) => typeof part === "bigint") ? exact(new View(parts), parts) : MISFIT,
    ),
  ]),
]);

/** Converts a decoded value. @throws RangeError for an invalid date or too many levels, which the codec never stores. */
export function toTypedJson(value: unknown): TypedJson {
  const notes: TypeNote[] = [];
  const convert = (part: unknown, path: string, depth: number): unknown => {
    if (depth > DEPTH_MAX) throw new RangeError(`the value has more than ${DEPTH_MAX} levels`);
    const [type, plain] = outerFormOf(part);
    if (type !== undefined) notes.push([path, type]);
    return withParts(plain, path, (inner, innerPath) => convert(inner, innerPath, depth + 1));
  };
  return { plain: convert(value, "", 0), notes };
}

/**
 * The value that a JSON text and its notes stand for.
 *
 * @param notesJson - An object of paths and types, as JSON.
 * @throws {@link UsageError} if a note does not fit the value. Ignoring it would lose a type.
 */
export function fromTypedJson(json: string, notesJson: string): unknown {
  const given: unknown = JSON.parse(notesJson);
  if (typeof given !== "object" || given === null || Array.isArray(given))
    throw new UsageError("its types are not an object of paths and types");
  const notes = new Map<string, unknown>(Object.entries(given));
  const restore = (part: unknown, path: string, depth: number): unknown => {
    if (depth > DEPTH_MAX) throw new UsageError(`its value has more than ${DEPTH_MAX} levels`);
    const plain = withParts(part, path, (inner, innerPath) => restore(inner, innerPath, depth + 1));
    const type = notes.get(path);
    return notes.delete(path) ? made(plain, { path, type }) : plain;
  };
  const value = restore(parsed(json), "", 0);
  for (const path of notes.keys())
    throw new UsageError(`it notes a type for ${JSON.stringify(path)}, but its value has nothing there`);
  return value;
}

/** The name of a type that JSON lacks, and the form in JSON. The parts of that form are not converted yet. */
export function outerFormOf(value: unknown): readonly [string | undefined, unknown] {
  if (value === undefined) return ["undefined", null];
  if (Object.is(value, -0)) return ["-0", 0];
  if (typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value)))
    return [typeof value, String(value)];
  if (typeof value !== "object" || value === null) return [undefined, value];
  if (types.isDate(value)) return ["Date", value.toISOString()];
  if (types.isRegExp(value)) return ["RegExp", String(value)];
  if (types.isMap(value) || types.isSet(value)) return [kindOf(value), [...value]];
  if (types.isArrayBuffer(value)) return ["ArrayBuffer", Buffer.from(value).toString("base64")];
  if (types.isUint8Array(value) || types.isDataView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    return [Buffer.isBuffer(value) ? "Buffer" : kindOf(value), bytes.toString("base64")];
  }
  if (types.isTypedArray(value)) return [kindOf(value), [...value]];
  return isTemporalType(kindOf(value)) ? temporalTextOf(value) : [undefined, value];
}

/** A copy of an array or an object with converted parts. Any other value stays as it is. */
function withParts(value: unknown, path: string, convert: (part: unknown, path: string) => unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((part, index) => convert(part, `${path}/${index}`));
  // Unlike an assignment, this makes `__proto__` a field.
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [name, convert(part, `${path}/${stepOf(name)}`)]),
  );
}

/** A name as a step of a path. */
export function stepOf(name: string): string {
  return name.replaceAll(/[~/\p{Surrogate}]/gu, (letter) => {
    if (letter === "~") return "~0";
    return letter === "/" ? "~1" : `~u${letter.charCodeAt(0).toString(16)}`;
  });
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch (cause) {
    throw new UsageError("it notes types, but its value is not JSON", { cause });
  }
}

/** Gives one part its type. @throws {@link UsageError} if the type is unknown, or does not fit. */
export function made(
  plain: unknown,
  { path, type }: { readonly path: string; readonly type: unknown },
): unknown {
  const make = typeof type === "string" ? (MAKERS.get(type) ?? temporalMakerOf(type)) : undefined;
  const value = make === undefined ? MISFIT : make(plain);
  if (value !== MISFIT) return value;
  const problem = make === undefined ? "this release knows no such type" : "its value there has another form";
  throw new UsageError(
    `it notes the type ${JSON.stringify(type)} for ${JSON.stringify(path)}, but ${problem}`,
  );
}

function temporalMakerOf(type: string): Maker | undefined {
  if (!isTemporalType(type)) return undefined;
  return fromText((text) => {
    try {
      return temporalOf(type, text);
    } catch (cause) {
      if (hasTemporal()) return MISFIT;
      throw new UsageError(messageOf(cause), { cause });
    }
  });
}

function fromText(make: (text: string) => unknown): Maker {
  return (plain) => (typeof plain === "string" ? make(plain) : MISFIT);
}

function fromArray(make: (parts: unknown[]) => unknown): Maker {
  return (plain) => (Array.isArray(plain) ? make(plain) : MISFIT);
}

function fromBase64(make: (buffer: ArrayBuffer) => unknown): Maker {
  return fromText((text) =>
    isEncoded(text, "base64") ? make(new Uint8Array(Buffer.from(text, "base64")).buffer) : MISFIT,
  );
}

function isPair(part: unknown): part is [unknown, unknown] {
  return Array.isArray(part) && part.length === 2;
}

/** A typed array wraps or rounds a number that it cannot hold. */
function exact(array: ArrayLike<unknown>, parts: readonly unknown[]): unknown {
  return parts.every((part, index) => Object.is(part, array[index])) ? array : MISFIT;
}

/** It avoids `toJSON`, which a program may have replaced. */
function dateOf(text: string): unknown {
  const date = new Date(text);
  return !Number.isNaN(date.getTime()) && date.toISOString() === text ? date : MISFIT;
}

function regExpOf(text: string): unknown {
  const end = text.lastIndexOf("/");
  if (!text.startsWith("/") || end === 0) return MISFIT;
  try {
    return new RegExp(text.slice(1, end), text.slice(end + 1));
  } catch {
    // Only the constructor can tell whether a pattern is valid.
    return MISFIT;
  }
}
