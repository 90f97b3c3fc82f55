import { readFile } from "node:fs/promises";
import { FileError, UsageError } from "../cli/exit-codes.ts";

/** Fewer could be guessed. */
const KEY_BYTES_MIN = 16;

/** Room for any key; a larger file is another one. */
const KEY_BYTES_MAX = 4096;

/**
 * Reads the key that a client and a host share: all of the file but white space at its end, which editors and `echo` add.
 *
 * @param maker - The command that makes such a key, for the message.
 * @throws FileError, or UsageError if that can't be a key.
 */
export async function readKeyFile(path: string, maker: string = "openssl rand -hex 32"): Promise<Uint8Array> {
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch (cause) {
    throw new FileError("read", path, cause);
  }
  let length = bytes.length;
  while (length > 0 && (bytes[length - 1] ?? 0) <= 0x20) length -= 1;
  if (length < KEY_BYTES_MIN || length > KEY_BYTES_MAX)
    throw new UsageError(
      `${path} has ${length} bytes, and a key has ${KEY_BYTES_MIN} to ${KEY_BYTES_MAX}: make one with "${maker}"`,
    );
  return bytes.subarray(0, length);
}
