/* Errors in a user's arguments and files. */
import { hasCode, HoldfastError, messageOf } from "@holdfast/environment/internal";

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
    const reason = hasCode(cause, "EEXIST")
      ? "it already exists: give the name of a new file"
      : messageOf(cause);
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
