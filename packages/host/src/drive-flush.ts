/*
 * On macOS only `fcntl(F_FULLFSYNC)` empties the cache of the drive. Node.js makes that call for each flush, and Bun does not. There it is
 * made through `bun:ffi`, after the runtime's own flush. The call blocks its thread.
 */

/** From sys/fcntl.h. */
const F_FULLFSYNC = 51;

/** The whole path, because the loader of macOS would look for a bare name in the working folder too. */
const SYSTEM_LIBRARY = "/usr/lib/libSystem.B.dylib";

/** `fcntl` is variadic, but this command has no further argument. */
const SYMBOLS = { fcntl: { args: ["i32", "i32"], returns: "i32" } } as const;

type Fcntl = (descriptor: number, command: number) => number;

interface ForeignFunctions {
  dlopen(path: string, symbols: typeof SYMBOLS): { readonly symbols: { readonly fcntl: Fcntl } };
}

const IS_NEEDED = process.platform === "darwin" && "bun" in process.versions;

let fcntl: Fcntl | undefined;

/** Loads what {@link flushDrive} needs. @throws If this runtime cannot flush the drive. */
export function prepareDriveFlush(): void {
  if (!IS_NEEDED || fcntl !== undefined) return;
  // The cast relies on the documentation of Bun.
  const ffi = process.getBuiltinModule("bun:ffi") as ForeignFunctions | undefined;
  if (ffi === undefined) throw new Error("there is no module bun:ffi");
  ({ fcntl } = ffi.dlopen(SYSTEM_LIBRARY, SYMBOLS).symbols);
}

/** Completes a flush of a file. It does nothing where the runtime's flush reaches the drive. */
export function flushDrive(descriptor: number): void {
  if (!IS_NEEDED) return;
  prepareDriveFlush();
  if (fcntl?.(descriptor, F_FULLFSYNC) !== -1) return;
  const message =
    "EIO: F_FULLFSYNC has failed, so the write is not durable: the drive fails, or its file system lacks that call";
  throw Object.assign(new Error(message), { code: "EIO", syscall: "fcntl" });
}
