import { expect, test } from "vitest";
import { FrameReader, FrameType, FrameWriter, streamPreamble } from "../src/stream-frames.ts";

const writer = new FrameWriter();
const [first, second] = [1, 2].map((byte) => writer.add(Uint8Array.of(byte)).seal(FrameType.items).slice());
const end = writer.seal(FrameType.end).slice();

/** Reads the bodies of a stream that arrives byte by byte. */
async function bodiesOf(...frames: (Uint8Array | undefined)[]): Promise<number[]> {
  async function* pieces() {
    for (const frame of [streamPreamble(), ...frames])
      for (const byte of frame ?? []) yield Uint8Array.of(byte);
  }
  const reader = new FrameReader(pieces(), undefined);
  const bodies: number[] = [];
  for (let body; (body = await reader.untilEnd(FrameType.items));) bodies.push(...body);
  return bodies;
}

test("a stream is read from pieces of any size", async () => {
  expect(await bodiesOf(first, second, end)).toEqual([1, 2]);
});

test.for([
  ["a lost frame", [second, end], "has a frame out of order"],
  ["a repeated frame", [first, first, second, end], "has a frame out of order"],
  ["a changed byte", [first?.with(-1, 7), second, end], "fails its checksum"],
  ["a missing end", [first, second], "ends too early"],
  ["bytes after the end", [first, second, end, end], "continues after its end"],
] as const)("%s is reported as damage", async ([, frames, problem]) => {
  await expect(bodiesOf(...frames)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_REPLICA_DAMAGED",
    message: expect.stringContaining(problem),
  });
});
