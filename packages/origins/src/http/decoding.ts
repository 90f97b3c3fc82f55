import type { IncomingMessage } from "node:http";
import { pipeline, type Transform } from "node:stream";
import { constants, createBrotliDecompress, createGunzip, createInflate, gunzipSync } from "node:zlib";
import { deferAsync } from "@holdfast/environment/internal";
import { type Call, chunksOf } from "../body.ts";
import { doubtfulCoding, isArchive } from "./codings.ts";

const DECODERS: ReadonlyMap<string, () => Transform> = new Map<string, () => Transform>([
  ["gzip", createGunzip],
  ["x-gzip", createGunzip],
  ["deflate", createInflate],
  ["br", createBrotliDecompress],
]);

/** Holds the header of gzip and its first table of codes, and unpacks to at most 2 MiB. */
const PEEK_BYTES = 2048;

const GZIP_MAGIC = "1f8b";

/** Yields the bytes that were published: a body without the content coding that a server has added on its way. */
export async function* decoded(
  body: IncomingMessage,
  call: Call & { readonly url: URL },
): AsyncIterable<Uint8Array> {
  const { url } = call;
  const coding = doubtfulCoding(url, body.headers);
  if (coding === undefined) return yield* chunksOf(body, call);
  let chunks = chunksOf(body, call);
  if (isArchive(url, body.headers)) {
    const peeked = await peek(chunks);
    ({ chunks } = peeked);
    if (!isPackedTwice(peeked.head)) return yield* chunks;
  }
  const decoder = DECODERS.get(coding)?.();
  if (decoder === undefined) throw call.failures.invalid("its content coding is not gzip, deflate or br");
  try {
    // A failure of either side destroys the decoder, whose iterator throws it.
    yield* pipeline(chunks, decoder, () => {});
  } catch (error) {
    throw call.failures.ofTransfer(error);
  }
}

/** The first bytes, and all chunks including those. */
async function peek(
  source: AsyncIterable<Uint8Array>,
): Promise<{ head: Buffer; chunks: AsyncIterable<Uint8Array> }> {
  const rest = source[Symbol.asyncIterator]();
  let first = Buffer.alloc(0);
  while (first.length < PEEK_BYTES) {
    const next = await rest.next();
    if (next.done === true) break;
    first = Buffer.concat([first, next.value]);
  }
  async function* chunks(): AsyncIterable<Uint8Array> {
    await using _ = deferAsync(() => rest.return?.());
    yield first;
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  return { head: first.subarray(0, PEEK_BYTES), chunks: chunks() };
}

function isPackedTwice(head: Buffer): boolean {
  try {
    return gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }).toString("hex", 0, 2) === GZIP_MAGIC;
  } catch {
    // Bytes that are no gzip have not been packed by it.
    return false;
  }
}
