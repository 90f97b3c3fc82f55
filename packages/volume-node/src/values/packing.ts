/*
 * Copies a value into the types of MessagePack, and names each field that it refuses.
 *
 * An object that the value holds several times is copied once and counted each time. So a cycle, or a value that would be too long, is
 * refused after work in proportion to the memory that it takes.
 */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import { described } from "@holdfast/environment/internal";
import {
  checkAwaited,
  hasHiddenFields,
  isPlain,
  isThenable,
  kindOf,
  placeOf,
  ValueTooLongError,
} from "@holdfast/item-store/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { encode, ExtData } from "@msgpack/msgpack";
import { Type, VIEWS } from "./extensions.ts";
import { LONG_TEXT_LENGTH } from "./long-texts.ts";
import { ownToJsonOf } from "./to-json.ts";

interface Copy {
  readonly packable: unknown;
  readonly bytes: number;
  /** The nesting depth at which the copy was made. Reusing it deeper could exceed the depth limit. */
  readonly depth: number;
}

const DEPTH_MAX = 64;

/**
 * The MessagePack encoder's options for the content of an extension. Most are short, and by default the library would
 * allocate 2 KiB for each.
 */
const EXTENSION_OPTIONS = { initialBufferSize: 64 };

const TO_JSON = ": give its class a method toJSON, or convert it";

const NIL = Uint8Array.of(0xc0);

/** What `undefined` is packed as. */
export const UNDEFINED: object = new ExtData(Type.undefined, NIL);

/** Copies one value into the types that MessagePack can encode. */
export class Packing {
  /** A lower bound for the encoded size so far. */
  leastBytes = 0;
  /** True if the result has the same object at several paths. */
  hasRepeatedObject = false;
  /** The part of `leastBytes` which long texts take. */
  #longTextBytes = 0;
  readonly #path: (string | number)[] = ["value"];
  /** The copy of each visited object. It is undefined while the copy is being made, which reveals cycles. */
  readonly #copies: Map<object, Copy | undefined> = new Map();

  /**
   * True if long strings make up nearly all of the value's size, so that `packLongTexts` is the quickest encoder for
   * it.
   */
  get isMostlyLongText(): boolean {
    return 32 * (this.leastBytes - this.#longTextBytes) < this.#longTextBytes;
  }

  /** @throws TypeError for an unsupported value; {@link ValueTooLongError} for a value that is too long for any volume. */
  packable(value: unknown): unknown {
    if (typeof value === "string") {
      this.#checkLength(value.length);
      this.leastBytes += value.length;
      if (value.length >= LONG_TEXT_LENGTH) this.#longTextBytes += value.length;
      return value.isWellFormed() ? value : extension(Type.text, JSON.stringify(value));
    }
    if (typeof value === "object") return value && this.#once(value);
    if (value === undefined) return UNDEFINED;
    if (typeof value === "bigint") return extension(Type.bigint, this.packable(String(value)));
    if (typeof value === "function" || typeof value === "symbol") throw this.#refusal(`a ${typeof value}`);
    return Object.is(value, -0) ? new ExtData(Type.minusZero, NIL) : value;
  }

  #once(value: object): unknown {
    const [copies, depth, bytesBefore] = [this.#copies, this.#path.length, this.leastBytes];
    const copy = copies.get(value);
    if (copy !== undefined && depth <= copy.depth) {
      this.leastBytes += copy.bytes;
      this.hasRepeatedObject = true;
      return copy.packable;
    }
    if (copy === undefined && copies.has(value)) throw this.#refusal("a cycle");
    if (depth > DEPTH_MAX) throw this.#refusal(`part of a cycle, or nested deeper than ${DEPTH_MAX}`);
    copies.set(value, undefined);
    const packable = this.#object(value);
    copies.set(value, { packable, bytes: this.leastBytes - bytesBefore, depth });
    return packable;
  }

  #object(value: object): unknown {
    const toJson = ownToJsonOf(value);
    if (toJson === undefined) return this.#state(value);
    const stored = toJson(this.#path.length === 1 ? "" : String(this.#path.at(-1)));
    return stored === value ? this.#state(value) : this.packable(stored);
  }

  #state(value: object): unknown {
    if (Array.isArray(value)) {
      this.#checkLength(value.length);
      return this.#elements(value);
    }
    const kind = kindOf(value);
    const isLiteral =
      kind === "Object" && (Object.getPrototypeOf(value) === Object.prototype || isPlain(value));
    const builtIn = isLiteral ? undefined : this.#builtIn(value, kind);
    if (builtIn !== undefined) return builtIn;
    if (isThenable(value)) checkAwaited(placeOf(this.#path), value);
    if (kind !== "Object") throw this.#refusal(`of the type ${described(kind)}`);
    if (!isLiteral && hasHiddenFields(value))
      throw this.#refusal("an instance with a private state or without fields", TO_JSON);
    return this.#fields(Object.entries(value));
  }

  /** Converts binary data, a Map, a Set, a RegExp or a Date. Returns undefined for any other object. */
  #builtIn(value: object, kind: string): unknown {
    if (types.isArrayBuffer(value)) return this.#binary(kind, new Uint8Array(value));
    if (ArrayBuffer.isView(value) && (kind === "Uint8Array" || Object.hasOwn(VIEWS, kind))) {
      const bytes = new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
      return this.#binary(Buffer.isBuffer(value) ? "Buffer" : kind, bytes);
    }
    const packable = this.#content(value);
    if (packable !== undefined && (Object.keys(value).length > 0 || hasHiddenFields(value)))
      throw this.#refusal(`a ${kind} with fields of its own`, TO_JSON);
    return packable;
  }

  #content(value: object): unknown {
    if (types.isMap(value)) return extension(Type.map, this.#elements([...value]));
    if (types.isSet(value)) return extension(Type.set, this.#elements([...value]));
    if (types.isRegExp(value)) return extension(Type.regExp, this.#elements([value.source, value.flags]));
    if (!types.isDate(value)) return undefined;
    if (Number.isNaN(value.getTime())) throw this.#refusal("an invalid Date");
    // Copies the Date, because it may come from another realm or from fake timers.
    return new Date(value.getTime());
  }

  #binary(kind: string, bytes: Uint8Array): unknown {
    this.#checkLength(bytes.length);
    this.leastBytes += bytes.length;
    return kind === "Uint8Array" ? bytes : extension(Type.binary, [kind, bytes]);
  }

  #elements(elements: readonly unknown[]): unknown[] {
    const packables: unknown[] = [];
    for (let index = 0; index < elements.length; index += 1)
      packables.push(this.#part(index, elements[index]));
    return packables;
  }

  /** A field that is undefined is left out, also if a `toJSON` gives that. */
  #fields(given: [string, unknown][]): unknown {
    const fields: [string, unknown][] = [];
    for (const field of given) {
      if (field[1] === undefined) continue;
      this.leastBytes += field[0].length;
      field[1] = this.#part(field[0], field[1]);
      if (field[1] !== UNDEFINED) fields.push(field);
    }
    if (fields.every((field) => isDecodable(field[0]))) {
      // The fields are copied in a loop, because `Object.fromEntries` takes several times as long.
      const copy: Record<string, unknown> = {};
      for (const field of fields) copy[field[0]] = field[1];
      return copy;
    }
    const nameOf = (name: string): unknown => new Packing().packable(name);
    return extension(
      Type.fields,
      fields.map(([name, part]) => [nameOf(name), part]),
    );
  }

  #part(step: string | number, part: unknown): unknown {
    this.#path.push(step);
    this.leastBytes += 1;
    const packable = this.packable(part);
    this.#checkLength(0);
    this.#path.pop();
    return packable;
  }

  #checkLength(comingBytes: number): void {
    const bytes = this.leastBytes + comingBytes;
    if (bytes > LONG_VALUE_BYTES_MAX)
      throw new ValueTooLongError(bytes, LONG_VALUE_BYTES_MAX, placeOf(this.#path));
  }

  #refusal(what: string, advice: string = ""): TypeError {
    return new TypeError(
      `${placeOf(this.#path)} is ${what}, which the encoding "structured" cannot hold${advice}`,
    );
  }
}

function extension(type: number, content: unknown): ExtData {
  return new ExtData(type, encode(content, EXTENSION_OPTIONS));
}

/**
 * True if a field with this name survives MessagePack decoding. The decoder rejects `__proto__`, corrupts lone
 * surrogates, and cannot assign a field for which `Object.prototype` has a setter or a read-only property.
 */
function isDecodable(name: string): boolean {
  const inherited =
    name in Object.prototype ? Object.getOwnPropertyDescriptor(Object.prototype, name) : undefined;
  return (
    (inherited === undefined || inherited.writable === true) && name !== "__proto__" && name.isWellFormed()
  );
}
