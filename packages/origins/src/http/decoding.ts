import type { IncomingMessage } from "node:http";
import { pipeline, type Transform } from "node:stream";
import { createBrotliDecompress, createGunzip, createInflate } from "node:zlib";
import { type Call, chunksOf } from "../body.ts";
import { codingOf } from "../header-fields.ts";

const DECODERS: ReadonlyMap<string, () => Transform> = new Map<string, () => Transform>([
  ["gzip", createGunzip],
  ["x-gzip", createGunzip],
  ["deflate", createInflate],
  ["br", createBrotliDecompress],
]);

/** Yields a body without its content coding. Some servers compress although every request asks them not to. */
export async function* decoded(body: IncomingMessage, call: Call): AsyncIterable<Uint8Array> {
  const coding = codingOf(body.headers);
  if (coding === undefined) return yield* chunksOf(body, call);
  const decoder = DECODERS.get(coding)?.();
  if (decoder === undefined)
    throw call.failures.invalid("its content coding is none of gzip, deflate and br");
  try {
    // A failure of either side destroys the decoder, whose iterator throws it.
    yield* pipeline(chunksOf(body, call), decoder, () => {});
  } catch (error) {
    throw call.failures.ofTransfer(error);
  }
}
