/* All errors that the package exports, as one type. */
import { HoldfastError } from "@holdfast/environment";
import type { InvalidCursorError } from "@holdfast/environment/internal";
import type * as Exported from "./error-classes.ts";

type InstanceWithCode<Class> = Class extends { readonly prototype: infer Instance extends HoldfastError }
  ? string extends Instance["code"]
    ? never
    : Instance
  : never;

type CodedError = InstanceWithCode<(typeof Exported)[keyof typeof Exported]> | InvalidCursorError;

/** The `code` of an operating error. */
export type ErrorCode = CodedError["code"];

/** Any operating error. A comparison of its `code` narrows it to the class with that code, and so types its `facts`. */
export type OperatingError = HoldfastError<ErrorCode> & CodedError;

/** Returns true for an operating error, and false for a programming error such as a misspelt option. */
export function isHoldfastError(error: unknown): error is OperatingError {
  return error instanceof HoldfastError;
}
