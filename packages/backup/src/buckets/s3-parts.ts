/* Cuts a file of unknown size into the parts of an upload. It hashes chunk by chunk, because it runs on the event loop of a program. */
import { createHash, getFips, type Hash } from "node:crypto";
import { copyBytes, KIB, MIB } from "@holdfast/environment/internal";
import type { Payload } from "@holdfast/origins/internal";

/** The body of one request. Its chunks are valid until the next part is requested. */
export interface Part extends Payload {
  /** From 1. */
  readonly number: number;
  readonly sizeBytes: number;
  /** In Base64. Undefined if this Node.js forbids MD5. */
  readonly md5: string | undefined;
  readonly isLast: boolean;
}

/** The limit of S3. */
export const PARTS_MAX = 10_000;

/** Cloudflare R2 accepts only parts of one size, so they stay equal for 109 GiB. */
const EQUAL_PARTS_COUNT = 7000;
const EQUAL_PART_BYTES = 16 * MIB;

/** Further parts double in size after so many. A file can then have 1 TiB, and needs a 600th of its size in memory at most. */
const DOUBLING_COUNT = 500;

/** The progress of an upload shows in steps of this size. */
const CHUNK_BYTES = 64 * KIB;

/** The size of a part that is not the last. */
export function partBytesOf(number: number): number {
  return EQUAL_PART_BYTES * 2 ** Math.ceil(Math.max(0, number - EQUAL_PARTS_COUNT) / DOUBLING_COUNT);
}

/** Yields at least one part. Only an empty file has an empty one. */
export async function* partsOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Part, void, void> {
  const chunks: Uint8Array[] = [];
  let [number, sizeBytes, hashes] = [1, 0, newHashes()];
  const finish = (): Omit<Part, "isLast"> => ({
    number,
    sizeBytes,
    chunks,
    sha256: hashes.sha256.digest("hex"),
    md5: hashes.md5?.digest("base64"),
  });
  for await (let rest of bytes)
    while (rest.length > 0) {
      if (sizeBytes === partBytesOf(number)) {
        yield { ...finish(), isLast: false };
        [number, sizeBytes, hashes] = [number + 1, 0, newHashes()];
        chunks.length = 0;
      }
      const chunk = copyBytes(rest.subarray(0, Math.min(CHUNK_BYTES, partBytesOf(number) - sizeBytes)));
      hashes.sha256.update(chunk);
      hashes.md5?.update(chunk);
      chunks.push(chunk);
      sizeBytes += chunk.length;
      rest = rest.subarray(chunk.length);
    }
  yield { ...finish(), isLast: true };
}

function newHashes(): { readonly sha256: Hash; readonly md5: Hash | undefined } {
  return { sha256: createHash("sha256"), md5: getFips() === 1 ? undefined : createHash("md5") };
}
