/* The codes of all errors that the package exports, as one type. */
import { HoldfastError } from "@holdfast/environment";
import type * as Exported from "./error-classes.ts";

type CodeOf<Class> = Class extends { readonly prototype: { readonly code: infer Code extends string } }
  ? string extends Code
    ? never
    : Code
  : never;

/** The `code` of an operating error. */
export type ErrorCode = CodeOf<(typeof Exported)[keyof typeof Exported]>;

/** Returns true for an operating error, and false for a programming error such as a TypeError. It narrows the type of `error.code`. */
export function isHoldfastError(error: unknown): error is HoldfastError<ErrorCode> {
  return error instanceof HoldfastError;
}
