import { existsSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { type Logger, SILENT_LOGGER, warnOfOpenKey, withoutKey } from "@holdfast/environment";
import { FileError, UsageError } from "../cli/exit-codes.ts";

/** Fewer could be guessed. */
const KEY_BYTES_MIN = 16;

/** Room for any key; a larger file is another one. */
const KEY_BYTES_MAX = 4096;

/** How a key file is read. */
export interface KeyFileOptions {
  /** Told if other users can open the file. */
  readonly log?: Pick<Logger, "warn"> | undefined;
  /** The command that makes such a key, for the message. */
  readonly maker?: string;
}

/**
 * Reads the key that a client and a host share: all of the file but white space at its end, which editors and `echo` add.
 *
 * @throws FileError, or UsageError if that can't be a key.
 */
export async function readKeyFile(
  path: string,
  { log = SILENT_LOGGER, maker = "openssl rand -hex 32" }: KeyFileOptions = {},
): Promise<Uint8Array> {
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
    warnOfOpenKey(log, path, await stat(path));
  } catch (cause) {
    throw unreadable(path, cause);
  }
  let length = bytes.length;
  while (length > 0 && (bytes[length - 1] ?? 0) <= 0x20) length -= 1;
  if (length < KEY_BYTES_MIN || length > KEY_BYTES_MAX)
    throw new UsageError(
      `${path} has ${length} bytes, and a key has ${KEY_BYTES_MIN} to ${KEY_BYTES_MAX}: make one with "${maker}"`,
    );
  return bytes.subarray(0, length);
}

/** The system's error repeats the path, so it is left out where the path may be the key itself. */
function unreadable(path: string, cause: unknown): FileError {
  const shown = existsSync(path) ? path : withoutKey(path);
  if (shown === path) return new FileError("read", path, cause);
  return new FileError(
    "read",
    shown,
    "no such file is found, and the name may be a key: give the path of the key's file, not its text",
  );
}
