/* Errors on their way to another thread, process or host. They keep their classes, code, category, message and facts, but not their cause. */
import { isTypeError, messageOf } from "../runtime/any-realm.ts";
import { adoptClasses, classesOf, type ErrorCategory, type Facts, HoldfastError } from "./holdfast-error.ts";

/** A fact as text, because JSON has no bigint. */
export interface PlainFact {
  readonly name: string;
  /** The result of `typeof`. */
  readonly type: string;
  readonly text: string;
}

/** An error as plain data. */
export interface PlainError {
  /** Undefined unless it is an operating error. */
  readonly code: string | undefined;
  /** True for a `TypeError`. */
  readonly isOfType: boolean;
  /** The error's name, then the names of its classes. */
  readonly classes: readonly string[];
  readonly category: string;
  readonly message: string;
  readonly facts: readonly PlainFact[];
  /** Further properties, such as a `reason`. */
  readonly fields: readonly PlainFact[];
}

/** Makes the object of a received error. */
export type ErrorMaker = (
  details: Pick<HoldfastError, "code" | "category" | "message" | "facts">,
) => HoldfastError;

/** The most characters of a message or a fact. */
export const PLAIN_TEXT_LENGTH_MAX: number = 4096;

/** It declares no name, because it takes that of the error that it stands for. */
class RelayedError extends HoldfastError {}

/** Describes anything that was thrown. */
export function toPlain(error: unknown): PlainError {
  const message = fitted(messageOf(error));
  const plain = { isOfType: isTypeError(error), message };
  if (!(error instanceof HoldfastError))
    return { ...plain, code: undefined, classes: [], category: "usage", facts: [], fields: [] };
  const {
    code,
    category,
    facts = {},
    name,
    ...fields
  } = error as Omit<HoldfastError, "facts"> & { facts?: Facts };
  const classes = [...new Set([name, ...classesOf(error)])];
  return { ...plain, code, classes, category, facts: listed(facts), fields: listed(fields) };
}

/** The reverse of {@link toPlain}. An error without a code becomes a `TypeError` or a `RangeError`. */
export function fromPlain(plain: PlainError, make: ErrorMaker = relayed): Error {
  const { code, message, classes, fields } = plain;
  if (code === undefined) return plain.isOfType ? new TypeError(message) : new RangeError(message);
  const facts = Object.fromEntries(plain.facts.map((fact) => [fact.name, valueOf(fact)]));
  // The sender has the same formats, or the caller has checked the category.
  const error = make({ code, category: plain.category as ErrorCategory, message, facts });
  for (const field of fields) if (!(field.name in error)) Reflect.set(error, field.name, valueOf(field));
  error.name = classes[0] ?? error.name;
  adoptClasses(error, classes);
  return error;
}

function relayed({ code, category, message, facts }: Parameters<ErrorMaker>[0]): HoldfastError {
  return new RelayedError(code, category, message, facts);
}

function listed(values: object): readonly PlainFact[] {
  return Object.entries(values)
    .filter(([, value]) => ["string", "number", "bigint", "boolean"].includes(typeof value))
    .map(([name, value]) => ({ name, type: typeof value, text: fitted(String(value)) }));
}

/** The cut may split a character. */
function fitted(text: string): string {
  return text.slice(0, PLAIN_TEXT_LENGTH_MAX).toWellFormed();
}

function valueOf({ type, text }: PlainFact): Facts[string] {
  if (type === "bigint" && /^-?\d+$/.test(text)) return BigInt(text);
  if (type === "boolean") return text === "true";
  return type === "number" ? Number(text) : text;
}
