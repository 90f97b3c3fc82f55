/*
 * Errors that a correct program must expect.
 *
 * Each has a stable `code`, facts that a log can index, and a `category` that says what a caller may do: only
 * "retry" is ever retried by a library. Errors reach logs and other processes, so the addresses in them lose their secrets.
 *
 * A program may load two copies of a package, and an error may come from another process. So `instanceof` also goes by the names of
 * classes. Each class declares its name, which a minifier then keeps. A class that declares none, such as a user's, matches only itself.
 */
import { isError } from "../runtime/any-realm.ts";
import { withoutPasswords, withoutSecrets } from "../privacy/secrets.ts";

/** The property that holds the names of an error's classes. All copies of this package use the same symbol. */
const CLASSES: unique symbol = Symbol.for("holdfast.classes");

/** Facts about one occurrence of an error, ready for a structured log. */
export type Facts = Readonly<Record<string, string | number | bigint | boolean>>;

/** The category of an error. */
export type ErrorCategory = "corruption" | "io" | "protocol" | "conflict" | "usage" | "retry" | "fenced";

/**
 * An operating error: something a correct program must expect and handle.
 *
 * A broken invariant is not one of these; it throws {@link InvariantError} and ends the process.
 */
export abstract class HoldfastError<Code extends string = string, F extends Facts = Facts> extends Error {
  static override readonly name: string = "HoldfastError";

  /** The error code, `ERR_HOLDFAST_…`. Stable across minor versions, unlike the message. */
  readonly code: Code;
  /** The category, which tells a caller how it may react. */
  readonly category: ErrorCategory;
  /** The details of this occurrence, such as block numbers, terms and members. */
  readonly facts: F;
  /** The method that has failed, such as "put". Only `open` and its handles set it. */
  declare readonly call?: string;

  constructor(code: Code, category: ErrorCategory, message: string, facts: F, options?: ErrorOptions) {
    const shown = withoutSecretAddresses(message, facts);
    super(shown.message, options);
    this.name = new.target.name;
    this.code = code;
    this.category = category;
    this.facts = shown.facts;
  }

  /** The message and the fields, for `JSON.stringify`. A bigint becomes a decimal string. */
  toJSON(): Record<string, unknown> {
    const fields = { message: this.message, call: this.call, ...Object.fromEntries(Object.entries(this)) };
    return JSON.parse(
      JSON.stringify(fields, (_, value: unknown) => (typeof value === "bigint" ? String(value) : value)),
    );
  }

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return super[Symbol.hasInstance](value) || (declaresName(this) && classesOf(value).includes(this.name));
  }

  /** @internal */
  get [CLASSES](): readonly string[] {
    const names: string[] = [];
    for (let kind = this.constructor; kind !== Error; kind = Object.getPrototypeOf(kind))
      if (declaresName(kind)) names.push(kind.name);
    return names;
  }
}

/** A static field is enumerable, and the name that JavaScript gives to a class is not. */
function declaresName(kind: object): boolean {
  return Object.prototype.propertyIsEnumerable.call(kind, "name");
}

/** The names of an operating error's classes, its own first. Empty for any other value. */
export function classesOf(error: unknown): readonly string[] {
  const names: unknown = Reflect.get(Object(error), CLASSES);
  return Array.isArray(names) ? names : [];
}

/** Makes `error instanceof Class` true for the classes of operating errors that have these names. */
export function adoptClasses(error: Error, names: readonly string[]): void {
  const value = [...new Set([...names, ...classesOf(error)])];
  Object.defineProperty(error, CLASSES, { value, configurable: true });
}

/** Facts that hold an address as a user gave it, or a name in whose place a key may stand. */
const ADDRESS_FACTS = ["address", "dataset", "device", "origin", "url"] as const;

function withoutSecretAddresses<F extends Facts>(message: string, facts: F): { message: string; facts: F } {
  const shown = { message, facts };
  for (const name of ADDRESS_FACTS) {
    // A subclass in JavaScript may give no facts, or no message.
    const address = facts?.[name];
    if (typeof address !== "string") continue;
    const plain = withoutSecrets(address);
    if (plain === address) continue;
    shown.message = shown.message.split(address).join(plain);
    shown.facts = { ...shown.facts, [name]: plain };
  }
  return { message: withoutPasswords(shown.message ?? ""), facts: shown.facts };
}

/** The message of the root cause in parentheses, after a space; empty without a cause. For errors that are shown without their causes. */
export function firstCause(cause: unknown): string {
  let first = cause;
  while (isError(first) && isError(first.cause)) first = first.cause;
  return isError(first) ? ` (${first.message})` : "";
}

/** Codes of {@link DeviceError}. */
export type DeviceErrorCode =
  | "ERR_HOLDFAST_DEVICE_READ"
  | "ERR_HOLDFAST_DEVICE_WRITE"
  | "ERR_HOLDFAST_DEVICE_FLUSH"
  | "ERR_HOLDFAST_DEVICE_OPEN"
  | "ERR_HOLDFAST_DEVICE_RANGE"
  | "ERR_HOLDFAST_DEVICE_CLOSED"
  | "ERR_HOLDFAST_DEVICE_REPLACED"
  | "ERR_HOLDFAST_DEVICE_FENCED";

/** A device request failed. The error names the device and the offset, and keeps the cause. */
export class DeviceError extends HoldfastError<
  DeviceErrorCode,
  { readonly device: string; readonly offsetBytes: bigint; readonly lengthBytes: number }
> {
  static override readonly name: string = "DeviceError";

  constructor(
    code: DeviceErrorCode,
    message: string,
    facts: { readonly device: string; readonly offsetBytes: bigint; readonly lengthBytes: number },
    options?: ErrorOptions,
  ) {
    super(code, code === "ERR_HOLDFAST_DEVICE_FENCED" ? "fenced" : "io", message, facts, options);
  }
}

/** Codes of {@link TransportError}. */
export type TransportErrorCode =
  | "ERR_HOLDFAST_DIAL"
  | "ERR_HOLDFAST_LISTEN"
  | "ERR_HOLDFAST_ADDRESS_IN_USE"
  | "ERR_HOLDFAST_ADDRESS_INVALID"
  | "ERR_HOLDFAST_ADDRESS_INSECURE";

/** Dialling or listening failed. */
export class TransportError extends HoldfastError<TransportErrorCode, { readonly address: string }> {
  static override readonly name: string = "TransportError";

  constructor(code: TransportErrorCode, message: string, address: string, options?: ErrorOptions) {
    super(code, code === "ERR_HOLDFAST_DIAL" ? "retry" : "usage", message, { address }, options);
  }
}

/** A wait that the caller cancelled through its `AbortSignal`. */
export class CancelledError extends HoldfastError<"ERR_HOLDFAST_CANCELLED", Record<string, never>> {
  static override readonly name: string = "CancelledError";

  /** @param options.obstacle - The cause of the wait, if it is known. */
  constructor(what: string, options?: ErrorOptions & { readonly obstacle?: string | undefined }) {
    const why = options?.obstacle === undefined ? "" : `: ${options.obstacle}`;
    super("ERR_HOLDFAST_CANCELLED", "usage", `${what} was cancelled${why}`, {}, options);
  }
}
