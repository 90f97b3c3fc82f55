import { isError } from "../runtime/any-realm.ts";

/** A broken invariant: a bug in this program. It is never handled, and ends the process. */
export class InvariantError extends Error {
  constructor(message: string) {
    super(`invariant broken: ${message}`);
    this.name = "InvariantError";
  }

  /** @internal Another copy of this package has a class of its own. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return isError(value) && value.name === "InvariantError";
  }
}

/**
 * Asserts a condition that must always hold.
 *
 * @throws {@link InvariantError} if the condition is false.
 */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}
