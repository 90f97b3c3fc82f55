import { createReadStream, createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { createBrotliDecompress } from "node:zlib";

/** The default of 16 KiB would need thousands of trips to the thread pool for one volume. */
const PIECE_BYTES = 1 << 20;

/** Writes a compressed fixture to a private file. It goes in pieces, because a whole volume in memory would slow each later fork. */
export async function unpackFixture(fixture: URL, path: string): Promise<void> {
  await pipeline(
    createReadStream(fixture),
    createBrotliDecompress({ chunkSize: PIECE_BYTES }),
    createWriteStream(path, { mode: 0o600 }),
  );
}
