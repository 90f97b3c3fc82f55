/* Errors in a user's arguments and files. */
import { HoldfastError } from "@holdfast/environment";
import { isError } from "@holdfast/environment/internal";

/** A mistake in the arguments or the input of a command. */
export class UsageError extends HoldfastError<"ERR_HOLDFAST_USAGE", Record<string, never>> {
  static override readonly name: string = "UsageError";

  constructor(message: string, options?: ErrorOptions) {
    super("ERR_HOLDFAST_USAGE", "usage", message, {}, options);
  }
}

/** A file cannot be read or written. */
export class FileError extends HoldfastError<"ERR_HOLDFAST_FILE", { readonly path: string }> {
  static override readonly name: string = "FileError";

  constructor(verb: "read" | "write", path: string, cause: unknown) {
    const text = isError(cause) ? cause.message : String(cause);
    const isThere = isError(cause) && "code" in cause && cause.code === "EEXIST";
    const reason = isThere ? "it already exists: give the name of a new file" : text;
    super("ERR_HOLDFAST_FILE", "io", `cannot ${verb} ${path}: ${reason}`, { path }, { cause });
  }
}

/** The requested thing does not exist. */
export class NotFoundError extends HoldfastError<"ERR_HOLDFAST_NOT_FOUND", Record<string, never>> {
  static override readonly name: string = "NotFoundError";

  constructor(message: string) {
    super("ERR_HOLDFAST_NOT_FOUND", "usage", message, {});
  }
}
