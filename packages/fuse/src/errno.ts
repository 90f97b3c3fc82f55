import { constants } from "node:os";

/** The name of an error number. */
export type Errno = keyof typeof constants.errno;

/** An outcome that is meant for the calling program, and needs no further log line. */
export class ErrnoRefusal extends Error {
  readonly code: Errno;

  constructor(code: Errno) {
    super(code);
    this.code = code;
  }
}

/** The errno that an error names, or else EIO. */
export function errnoOf(error: unknown): Errno {
  const code = typeof error === "object" && error !== null && "code" in error ? String(error.code) : "";
  return isErrno(code) ? code : "EIO";
}

function isErrno(code: string): code is Errno {
  return Object.hasOwn(constants.errno, code);
}
