import type { OpenObject } from "@holdfast/object-store";
import type { RandomStream } from "../world/random-stream.ts";
import type { ByteRange } from "./content.ts";

/** Reads a range as a stream, or by two overlapping calls. */
export async function readRange(
  object: OpenObject,
  range: ByteRange & { readonly signal?: AbortSignal | undefined },
  random: RandomStream,
): Promise<Uint8Array> {
  const { start, end, signal } = range;
  if (random.chance(0.5)) {
    const chunks: Uint8Array[] = [];
    for await (const chunk of object.stream(range)) chunks.push(chunk);
    return Buffer.concat(chunks);
  }
  const bytes = new Uint8Array(end - start);
  const cut = random.between(0, bytes.length);
  const [head, tail] = await Promise.all([
    object.read(start, bytes.subarray(0, cut), { signal }),
    object.read(start + cut, bytes.subarray(cut), { signal }),
  ]);
  return bytes.subarray(0, head + tail);
}
