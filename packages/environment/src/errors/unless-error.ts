/* Failures that are an answer to the caller, such as a missing file. The caller names them, and any other error passes. */
import { codeOf } from "../runtime/any-realm.ts";

/** The code of an error, or its class. */
type Expected = string | (abstract new (...args: never) => Error);

/** The result of `work`, or undefined if it fails with one of the expected errors. */
export function unlessError<T>(work: Promise<T>, ...expected: readonly Expected[]): Promise<T | undefined> {
  return work.catch((error: unknown) => passUnexpected(error, expected));
}

/** Like {@link unlessError}, for a synchronous call. */
export function unlessThrown<T>(call: () => T, ...expected: readonly Expected[]): T | undefined {
  try {
    return call();
  } catch (error) {
    return passUnexpected(error, expected);
  }
}

function passUnexpected(error: unknown, expected: readonly Expected[]): undefined {
  if (!expected.some((one) => (typeof one === "string" ? codeOf(error) === one : error instanceof one)))
    throw error;
}
