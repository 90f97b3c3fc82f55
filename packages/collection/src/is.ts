/*
 * The operators of conditions. Only this file makes one, so no object from a request can be one.
 *
 * An operator only keeps what it was given. The query checks that, because it knows the path to name in a refusal.
 */
import type { IndexValue } from "./types.ts";

/** The bounds of `is.within`. `from` and `to` are inclusive, `after` and `before` exclusive. A bound that is undefined does not count. */
export interface ValueBounds<Value> {
  readonly from?: Value | undefined;
  readonly after?: Value | undefined;
  readonly to?: Value | undefined;
  readonly before?: Value | undefined;
}

/** The type of the operator that only fields of text take. */
export interface Beginning {
  readonly beginning: string;
}

/** The name of an operator, and its argument. */
export type Operation = readonly [name: keyof Operators, operand: unknown];

/** A condition that `is` has made, for fields with such values. */
export class Operator<out Value = unknown> {
  /** @hidden Only the compiler sees it. */
  declare readonly values: Value;
  readonly #operation: Operation;

  /** @internal */
  constructor(...operation: Operation) {
    this.#operation = operation;
  }

  /** @internal Undefined for anything but an operator. */
  static operationOf(given: unknown): Operation | undefined {
    return typeof given === "object" && given !== null && #operation in given ? given.#operation : undefined;
  }
}

/** The operators for the option `where` of a query. */
export interface Operators {
  /** The field equals one of these values. `null` also matches a missing field. */
  oneOf<const Value extends IndexValue | null>(values: readonly Value[]): Operator<Value>;
  /** The field has the type of the bounds, and lies between them. */
  within<const Value extends IndexValue>(bounds: ValueBounds<Value>): Operator<Value>;
  /** The field is a text that begins with this one. Case counts. */
  startingWith(text: string): Operator<Beginning>;
  /** The field is an array or a set with this element. A path may lead through arrays, as "lines.sku" does. */
  containing<const Value extends IndexValue | null>(value: Value): Operator<readonly Value[]>;
  /** The field fails this condition, or does not equal this value. A missing field does too, unless the condition matches it. */
  not<const Value extends IndexValue | null | Beginning | readonly unknown[]>(
    condition: Operator<Value> | Extract<Value, IndexValue | null>,
  ): Operator<Value>;
}

/** Makes the conditions of a query that are more than a value. */
export const is: Operators = Object.freeze({
  oneOf: (values) => new Operator("oneOf", values),
  within: (bounds) => new Operator("within", bounds),
  startingWith: (text) => new Operator("startingWith", text),
  containing: (value) => new Operator("containing", value),
  not: (condition) => new Operator("not", condition),
} satisfies Operators);
