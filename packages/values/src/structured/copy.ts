/*
 * Checks a value in one walk, and copies it into the form in which a reader would get it. Each refusal names the field.
 *
 * All doors store this copy. It has no getter and no `toJSON` of the program, so it is the same at each reading.
 */
import { types } from "node:util";
import { described } from "@holdfast/environment/internal";
import {
  checkAwaited,
  type FieldPath,
  hasHiddenFields,
  isPlain,
  kindOf,
  placeOf,
} from "@holdfast/datasets/internal";
import { ValueTooLongError } from "@holdfast/item-store/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { checkFormat, type FormatState, PRESENT_FORMAT } from "../format.ts";
import { hasTemporal, isTemporalType, temporalOf, temporalTextOf } from "../temporal.ts";
import { binaryOf, binaryPartsOf } from "./binary.ts";
import { addField } from "./fields.ts";
import { ownToJsonOf } from "./to-json.ts";

/** How a value is copied. */
export interface CopyOptions {
  /** What refusals call the value. Default "value". */
  readonly name?: string;
  /** Before format 8, a value of Temporal becomes its text, as in release 0.7, and a `Float16Array` is refused. */
  readonly format?: FormatState;
  /** If true, the copy is only encoded at once. It may then share bytes with the value, and have one object at several paths. */
  readonly isPassing?: boolean;
}

/** A checked value, with what the walk has learnt of it. */
export interface Copy {
  readonly value: unknown;
  /** True if JSON holds it exactly. */
  readonly isJson: boolean;
  /** A lower bound of its size in any encoding. */
  readonly leastBytes: number;
  /** A lower bound of its size in MessagePack. */
  readonly packedBytes: number;
  /** The part of both bounds that long texts take. */
  readonly longTextBytes: number;
  /** The paths, without the value's name, at which `toJSON` has made a single value of an instance. */
  readonly converted: readonly FieldPath[];
  /** The first part that only format 8 can hold, as {@link checkFormat} takes it. */
  readonly ofNewFormat: string | undefined;
}

/** The copy of an object that the value may hold again. */
interface Known extends Pick<Copy, "value" | "leastBytes" | "packedBytes"> {
  /** The depth at which the copy was made. Deeper down, it could exceed the limit. */
  readonly depth: number;
}

const DEPTH_MAX = 64;

const LONG_TEXT_LENGTH = 4096;

/**
 * After so many objects, each is copied once and counted each time. So a value that shares its parts at each level is refused after work in
 * proportion to the memory that it takes.
 */
const UNKNOWN_OBJECTS_MAX = 1024;

const TO_JSON = ": give its class a method toJSON, or convert it";

/** @throws TypeError for an unsupported part; {@link ValueTooLongError} if no volume can hold the value; {@link UpgradePendingError}. */
export function copyOf(value: unknown, options: CopyOptions = {}): Copy {
  const walk = new Walk(value, options, UNKNOWN_OBJECTS_MAX);
  // The first walk has shown that the size is within the limit.
  return walk.isShared && options.isPassing !== true ? new Walk(value, options, Infinity) : walk;
}

class Walk implements Copy {
  readonly value: unknown;
  isJson = true;
  leastBytes = 0;
  packedBytes = 0;
  longTextBytes = 0;
  readonly converted: FieldPath[] = [];
  ofNewFormat: string | undefined;
  /** True if the copy has one object at several paths. */
  isShared = false;
  readonly #options: CopyOptions;
  readonly #path: (string | number)[];
  readonly #ancestors: object[] = [];
  #unknownLeft: number;
  #known: Map<object, Known> | undefined;

  constructor(value: unknown, options: CopyOptions, unknownMax: number) {
    this.#options = options;
    this.#path = [options.name ?? "value"];
    this.#unknownLeft = unknownMax;
    this.value = this.#any(value);
    this.#checkLength(0);
  }

  #any(value: unknown): unknown {
    if (this.#isCounted(value)) return value;
    if (typeof value === "object" && value !== null) return this.#once(value);
    if (typeof value === "function" || typeof value === "symbol") throw this.#refusal(`a ${typeof value}`);
    this.isJson = false;
    this.#count(typeof value === "bigint" ? String(value).length : 0, 1);
    return value;
  }

  /** Counts a primitive that JSON holds. False for any other value. */
  #isCounted(value: unknown): boolean {
    if (typeof value === "string") {
      const { length } = value;
      this.#count(length, length < 32 ? 1 : 2);
      if (length >= LONG_TEXT_LENGTH) this.longTextBytes += length;
    } else if (typeof value === "number" && Number.isFinite(value) && !Object.is(value, -0))
      this.packedBytes += packedBytesOf(value);
    else if (typeof value === "boolean" || value === null) this.packedBytes += 1;
    else return false;
    return true;
  }

  #once(value: object): unknown {
    if ((this.#unknownLeft -= 1) >= 0) return this.#object(value);
    const [depth, { leastBytes, packedBytes }] = [this.#path.length, this];
    const known = (this.#known ??= new Map()).get(value);
    if (known !== undefined && depth <= known.depth) {
      this.#count(known.leastBytes, known.packedBytes - known.leastBytes);
      this.isShared = true;
      return known.value;
    }
    const copy = this.#object(value);
    const sizes = { leastBytes: this.leastBytes - leastBytes, packedBytes: this.packedBytes - packedBytes };
    this.#known.set(value, { value: copy, depth, ...sizes });
    return copy;
  }

  #object(value: object): unknown {
    if (isBareDate(value)) return this.#date(value);
    if (this.#ancestors.includes(value)) throw this.#refusal("a cycle");
    if (this.#path.length > DEPTH_MAX)
      throw this.#refusal(`part of a cycle, or nested deeper than ${DEPTH_MAX}`);
    this.#ancestors.push(value);
    const toJson = ownToJsonOf(value);
    const stored =
      toJson === undefined ? value : toJson(this.#path.length === 1 ? "" : `${this.#path.at(-1)}`);
    const copy = stored === value ? this.#state(value) : this.#converted(stored);
    this.#ancestors.pop();
    return copy;
  }

  #converted(stored: unknown): unknown {
    const kind = typeof stored === "object" && stored !== null ? kindOf(stored) : undefined;
    if (kind === undefined || kind === "Date" || isTemporalType(kind))
      this.converted.push(this.#path.slice(1));
    // A field that is undefined is left out, so that alone does not rule out JSON.
    return stored === undefined && typeof this.#path.at(-1) === "string" ? undefined : this.#any(stored);
  }

  #state(value: object): unknown {
    if (Array.isArray(value)) return this.#elements(value);
    if (Object.getPrototypeOf(value) === Object.prototype) return this.#fields(value);
    const kind = kindOf(value);
    const builtIn = kind === "Object" ? undefined : this.#builtIn(value, kind);
    if (builtIn !== undefined) return builtIn;
    if ("then" in value) checkAwaited(placeOf(this.#path), value);
    if (kind !== "Object") throw this.#refusal(`of the type ${described(kind)}`);
    if (JSON.isRawJSON(value)) throw this.#refusal("raw JSON", ": give its number, bigint or text");
    if (hasHiddenFields(value))
      throw this.#refusal("an instance with a private state or without fields", TO_JSON);
    return this.#fields(value);
  }

  /** Undefined for a class that the encoding does not know. */
  #builtIn(value: object, kind: string): unknown {
    const binary = binaryPartsOf(value);
    const isTemporal = isTemporalType(kind);
    const copy = binary
      ? this.#binary(value, binary)
      : isTemporal
        ? this.#temporal(value)
        : this.#content(value);
    if (copy === undefined || typeof copy === "string") return copy;
    this.isJson = false;
    if (
      binary ||
      (Object.keys(value).length === 0 && (isTemporal || isPlain(value) || !hasHiddenFields(value)))
    )
      return copy;
    throw this.#refusal(`a ${kind} with fields of its own`, TO_JSON);
  }

  #content(value: object): unknown {
    if (types.isDate(value)) return this.#date(value);
    if (types.isRegExp(value)) {
      this.#count(value.source.length, 3);
      return new RegExp(value.source, value.flags);
    }
    if (types.isSet(value)) return this.#whole(new Set(this.#elements([...value])), value.size);
    // The cast is safe: the copy of a pair is a pair.
    if (types.isMap(value))
      return this.#whole(new Map(this.#elements([...value]) as [unknown, unknown][]), value.size);
    return undefined;
  }

  #date(value: Date): Date {
    const ms = value.getTime();
    if (Number.isNaN(ms)) throw this.#refusal("an invalid Date");
    this.isJson = false;
    this.#count(0, 6);
    return new Date(ms);
  }

  #whole(copy: ReadonlySet<unknown> | ReadonlyMap<unknown, unknown>, size: number): unknown {
    if (copy.size === size) return copy;
    const parts = types.isSet(copy) ? "members" : "keys";
    throw this.#refusal(
      `a ${kindOf(copy)} with two ${parts} that toJSON makes equal`,
      ": convert them first",
    );
  }

  #binary(value: object, [kind, bytes]: [string, Uint8Array]): unknown {
    this.#count(bytes.length, 2);
    this.#checkLength(0);
    if (kind === "Float16Array") checkFormat(this.#options.format ?? PRESENT_FORMAT, this.#noteNew(kind));
    return this.#options.isPassing === true ? value : binaryOf(kind, bytes);
  }

  #temporal(value: object): unknown {
    const [type, text] = temporalTextOf(value);
    this.#noteNew(kindOf(value));
    this.#count(text.length, 1);
    if (this.#options.format?.olderProcesses !== undefined) return text;
    if (!hasTemporal())
      throw new TypeError(
        `${placeOf(this.#path)} is a ${kindOf(value)}, which this build of Node.js could not read back: install your polyfill as the global Temporal, or convert the value`,
      );
    // A value of a polyfill, a subclass or another realm comes back as one of the global class.
    return this.#options.isPassing === true ? value : temporalOf(type, text);
  }

  #elements(elements: readonly unknown[]): unknown[] {
    this.#count(0, 1);
    this.#checkLength(elements.length);
    const copy: unknown[] = [];
    for (let index = 0; index < elements.length; index += 1) copy.push(this.#part(index, elements[index]));
    return copy;
  }

  /** A field that is undefined is left out, also if a `toJSON` gives that. */
  #fields(given: object): object {
    this.#count(0, 1);
    const copy: Record<string, unknown> = {};
    // The runtime reads a field sooner within this loop than by a name from `Object.keys`.
    for (const name in given) {
      if (!Object.prototype.hasOwnProperty.call(given, name)) continue;
      const part = (given as Readonly<Record<string, unknown>>)[name];
      if (name === "then" && typeof part === "function") checkAwaited(placeOf(this.#path), given);
      const own = part === undefined ? undefined : this.#part(name, part);
      if (own === undefined) continue;
      this.#count(name.length, name.length < 32 ? 1 : 2);
      addField(copy, name, own);
    }
    return copy;
  }

  #part(step: string | number, part: unknown): unknown {
    this.leastBytes += 1;
    // Most parts need no path, because nothing about them is refused.
    const isCounted = this.#isCounted(part);
    if (isCounted && this.leastBytes <= LONG_VALUE_BYTES_MAX) return part;
    this.#path.push(step);
    const copy = isCounted ? part : this.#any(part);
    this.#checkLength(0);
    this.#path.pop();
    return copy;
  }

  #count(contentBytes: number, headerBytes: number): void {
    this.leastBytes += contentBytes;
    this.packedBytes += contentBytes + headerBytes;
  }

  #noteNew(kind: string): string {
    const what = `${placeOf(this.#path)} is a ${kind}`;
    this.ofNewFormat ??= what;
    return what;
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

/** True for a date without anything of its own. Nearly every record has one, so it skips the general checks. */
function isBareDate(value: object): value is Date {
  if (Object.getPrototypeOf(value) !== Date.prototype || !types.isDate(value)) return false;
  return Reflect.ownKeys(value).length === 0;
}

function packedBytesOf(value: number): number {
  const size = Math.abs(value);
  if (!Number.isInteger(value) || size >= 2 ** 32) return 9;
  if (size >= 2 ** 16) return 5;
  if (size >= 2 ** 8) return 3;
  return size >= 2 ** 7 ? 2 : 1;
}
