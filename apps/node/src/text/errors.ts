/* Errors in a user's arguments and files, and a test for the code of any error. */
import { HoldfastError } from "@holdfast/environment";
import { isError } from "@holdfast/environment/internal";

/** A mistake in the arguments or the input of a command. */
export class UsageError extends HoldfastError<"ERR_HOLDFAST_USAGE", Record<string, never>> {
  constructor(message: string, options?: ErrorOptions) {
    super("ERR_HOLDFAST_USAGE", "usage", message, {}, options);
  }
}

/** A file cannot be read or written. */
export class FileError extends HoldfastError<"ERR_HOLDFAST_FILE", { readonly path: string }> {
  constructor(verb: "read" | "write", path: string, cause: unknown) {
    const text = isError(cause) ? cause.message : String(cause);
    const isThere = isError(cause) && "code" in cause && cause.code === "EEXIST";
    const reason = isThere ? "it already exists: give the name of a new file" : text;
    super("ERR_HOLDFAST_FILE", "io", `cannot ${verb} ${path}: ${reason}`, { path }, { cause });
  }
}

/** True if the error has one of these codes. It may be of another realm, as under Jest. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return typeof error === "object" && error !== null && "code" in error && codes.includes(String(error.code));
}
