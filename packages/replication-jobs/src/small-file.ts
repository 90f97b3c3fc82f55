import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";

/** Reads a file or a pipe, but no further than one byte past the limit: a wrong path may name a disk. Undefined if it has more. */
export async function readSmallFile(path: string, bytesMax: number): Promise<Buffer | undefined> {
  const bytes = await buffer(createReadStream(path, { end: bytesMax }));
  return bytes.length > bytesMax ? undefined : bytes;
}
