/*
 * An operating error whose message follows from its facts and its cause is declared by a row: a name, a code, a category and the words.
 */
import { type ErrorCategory, type Facts, HoldfastError } from "./holdfast-error.ts";

type NoFacts = Record<string, never>;

/** An error with this code and these facts. A row extends it as an interface: `instanceof` does not tell aliases of one class apart. */
export type ErrorOf<Code extends string, F extends Facts = NoFacts> = HoldfastError<Code, Readonly<F>>;

type Arguments<F> = [facts: F, options?: ErrorOptions] | (NoFacts extends F ? [] : never);

/** The class of the errors `E`. */
export interface ErrorClass<E extends HoldfastError> {
  new (...args: Arguments<E["facts"]>): E;
  readonly prototype: E;
}

/**
 * Makes the class of a row.
 *
 * @__NO_SIDE_EFFECTS__
 */
export function errorClass<E extends HoldfastError>(
  row: { readonly name: string; readonly code: E["code"]; readonly category: ErrorCategory },
  message: (facts: E["facts"], options?: ErrorOptions) => string,
): ErrorClass<E> {
  // The row has the code of `E`, and the constructor keeps the facts that it is given.
  return class extends HoldfastError {
    static override readonly name: string = row.name;

    constructor(facts: Facts = {}, options?: ErrorOptions) {
      super(row.code, row.category, message(facts, options), facts, options);
    }
  } as unknown as ErrorClass<E>;
}
