/*
 * JSON encoding that refuses the fields which it would lose. A date becomes its text, and a field that is undefined is left out.
 *
 * `JSON.stringify` changes many values silently, and it never returns from a value that shares its parts at each level. So one pass over
 * the value comes first. That pass calls no getter and no `toJSON`, which may give something else the second time.
 */
import { isBytes, utf8, wrongType } from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { ValueTooLongError } from "@holdfast/item-store/internal";
import { getterOf, hasHiddenFields, kindOf } from "./kinds.ts";
import { checkAwaited, isThenable, placeOf } from "./slips.ts";

const LOSSES: ReadonlyMap<string, string> = new Map([
  ["Map", "is a Map, which JSON stores as {}: convert it with Object.fromEntries"],
  ["Set", "is a Set, which JSON stores as {}: convert it to an array"],
  ["Promise", "is a Promise, which JSON stores as {}: await it first"],
  ["RegExp", "is a RegExp, which JSON stores as {}: convert it to a string"],
  ["Error", "is an Error, which JSON stores without its message: copy the fields that you need"],
]);

const BOXES: ReadonlySet<string> = new Set(["Number", "String", "Boolean", "BigInt"]);

/**
 * The depth limit of the check, which must not overflow the stack where `JSON.stringify` would not. Deeper parts are
 * not checked.
 */
const DEPTH_MAX = 500;

const BYTE_ORDER_MARK = 0xfeff;

/** What JSON may change. */
export interface JsonRules {
  /** If true, `undefined` in an array becomes null. */
  readonly takesGaps?: boolean;
}

/**
 * The JSON of a value.
 * @throws TypeError, which calls the value `name`, if JSON cannot hold it; {@link ValueTooLongError} if no volume can.
 */
export function encodeUserJson(name: string, value: unknown, rules: JsonRules = {}): string {
  checkAwaited(name, value);
  const pass = checked(new Pass(name, false, rules), value);
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (cause) {
    const reason = pass.suspicion ?? String(Reflect.get(Object(cause), "message")).split("\n")[0];
    throw new TypeError(`${name} must be a value that JSON can hold: ${reason}`, { cause });
  }
  if (text === undefined) throw wrongType(name, "a value that JSON can hold", value);
  // A second pass calls the getters and each `toJSON` if the text suggests a loss.
  if (pass.hasSkippedCode && /\{\}|null|"Buffer"|"0":/.test(text))
    checked(new Pass(name, true, rules), value);
  return text;
}

/** The value of JSON in UTF-8. A file from an editor may begin with a byte order mark. */
export function parseJson(bytes: Uint8Array): unknown {
  const text = utf8.decode(bytes);
  return JSON.parse(text.charCodeAt(0) === BYTE_ORDER_MARK ? text.slice(1) : text);
}

function checked(pass: Pass, value: unknown): Pass {
  pass.visit(value);
  if (pass.refusal !== undefined) throw pass.refusal;
  return pass;
}

/** One pass over a value. It ends at the first refusal. */
class Pass {
  refusal: Error | undefined;
  /**
   * The likely reason if `JSON.stringify` throws. It is no certain error: a program may define `toJSON` for bigint, and
   * the depth limit depends on the stack.
   */
  suspicion: string | undefined;
  hasSkippedCode = false;
  readonly #path: (string | number)[];
  readonly #ancestors: object[] = [];
  readonly #callsCode: boolean;
  readonly #takesGaps: boolean;
  /** A lower bound for the length of the JSON text. */
  #bytes = 0;

  constructor(name: string, callsCode: boolean, { takesGaps = false }: JsonRules) {
    this.#takesGaps = takesGaps;
    this.#path = [name];
    this.#callsCode = callsCode;
  }

  visit(value: unknown): void {
    if (typeof value !== "object") return this.#visitPrimitive(value);
    if (value === null) return;
    const { toJSON } = value as { readonly toJSON?: unknown };
    if (typeof toJSON === "function") this.#visitConverted(value, toJSON);
    else this.#visitObject(value);
  }

  #visitObject(value: object): void {
    const isArray = Array.isArray(value);
    if (!isArray && Object.getPrototypeOf(value) !== Object.prototype && !this.#visitInstance(value)) return;
    if (isArray) this.#bytes += 2 * value.length;
    const ancestors = this.#ancestors;
    if (this.#bytes > LONG_VALUE_BYTES_MAX || ancestors.length >= DEPTH_MAX || ancestors.includes(value))
      return this.#stop(value);
    ancestors.push(value);
    if (isArray) this.#visitElements(value);
    else this.#visitFields(value);
    ancestors.pop();
  }

  #visitElements(elements: readonly unknown[]): void {
    for (let index = 0; index < elements.length && this.refusal === undefined; index += 1) {
      const part = elements[index];
      if (typeof part === "string") this.#bytes += part.length;
      else if (!Number.isFinite(part)) this.#visitPart(index, part);
    }
    if (this.#bytes > LONG_VALUE_BYTES_MAX) this.#stop(elements);
  }

  #visitFields(fields: object): void {
    for (const name of Object.keys(fields)) {
      if (this.refusal !== undefined) return;
      if (!this.#callsCode && getterOf.call(fields, name) !== undefined) {
        this.hasSkippedCode = true;
        continue;
      }
      const part = (fields as Readonly<Record<string, unknown>>)[name];
      // Omitting an undefined field loses nothing, since it reads back as undefined.
      if (part === undefined) continue;
      this.#bytes += name.length + 4;
      if (typeof part === "string") this.#bytes += part.length;
      else if (!Number.isFinite(part)) this.#visitPart(name, part);
    }
    if (this.#bytes > LONG_VALUE_BYTES_MAX) this.#stop(fields);
  }

  #visitPart(step: string | number, part: unknown): void {
    if (part === null || typeof part === "boolean" || (part === undefined && this.#takesGaps)) return;
    this.#path.push(step);
    this.visit(part);
    this.#path.pop();
  }

  #visitPrimitive(value: unknown): void {
    const type = typeof value;
    if (typeof value === "string" && value.length > LONG_VALUE_BYTES_MAX)
      this.refusal ??= new ValueTooLongError(value.length, LONG_VALUE_BYTES_MAX, placeOf(this.#path));
    else if (type === "bigint") this.suspicion ??= `${placeOf(this.#path)} is a bigint`;
    else if (type === "number" && !Number.isFinite(value))
      this.#lose(`is ${String(value)}, which JSON stores as null`);
    // At the top level, `encodeUserJson` rejects undefined, a function and a symbol.
    else if (this.#path.length === 1) return;
    else if (type === "undefined") this.#lose("is undefined, which JSON stores as null");
    else if (type === "function" || type === "symbol") this.#lose(`is a ${type}, which JSON does not store`);
  }

  /** An object with `toJSON` defines its own form. That of a `Buffer` is a plain object, and that of an invalid date is null. */
  #visitConverted(value: object, toJson: Function): void {
    if (isBytes(value)) this.#visitInstance(value);
    else if (kindOf(value) === "Date") {
      if (Number.isNaN(value.valueOf())) this.#lose("is an invalid Date, which JSON stores as null");
    } else if (this.#callsCode) {
      const form: unknown = Reflect.apply(toJson, value, [
        this.#path.length === 1 ? "" : String(this.#path.at(-1)),
      ]);
      if (typeof form === "object" && form !== null) this.#visitObject(form);
      else if (form !== undefined) this.#visitPrimitive(form);
    } else this.hasSkippedCode = true;
  }

  /** Refuses an instance whose content JSON loses. Returns true if its fields should be checked too. */
  #visitInstance(value: object): boolean {
    const kind = isThenable(value) ? "Promise" : kindOf(value);
    if (BOXES.has(kind)) this.#visitPrimitive(value.valueOf());
    else if (ArrayBuffer.isView(value) || kind === "ArrayBuffer")
      this.#lose(`is of the type ${kind}, which JSON stores as a plain object: convert it to text`);
    else {
      const hidden = "is an instance whose private state JSON does not store: give its class a method toJSON";
      const loss = LOSSES.get(kind) ?? (hasHiddenFields(value) ? hidden : undefined);
      if (loss !== undefined) this.#lose(loss);
      return true;
    }
    return false;
  }

  #lose(loss: string): void {
    this.refusal ??= new TypeError(`${placeOf(this.#path)} ${loss}`);
  }

  #stop(value: object): void {
    if (this.#bytes > LONG_VALUE_BYTES_MAX)
      this.refusal ??= new ValueTooLongError(this.#bytes, LONG_VALUE_BYTES_MAX, placeOf(this.#path));
    else if (this.#ancestors.includes(value))
      this.refusal = new TypeError(
        `${this.#path[0]} must be a value that JSON can hold: ${placeOf(this.#path)} is a cycle`,
      );
    else this.suspicion ??= `${placeOf(this.#path)} is part of a cycle, or nested too deeply`;
  }
}
