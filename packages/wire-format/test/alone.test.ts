/* What a program needs that uses the package alone: keys of any text, single frames, and clear refusals. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  BlockType,
  compareBytes,
  decodeFrame,
  encodeFrame,
  FrameParser,
  fromKey,
  openBlock,
  sealBlock,
  toKey,
} from "../src/index.ts";
import { isKey } from "../src/internal.ts";

/** Few different bytes, and lengths around the end of the head, so that many values begin alike. */
const ending = fc.array(fc.constantFrom(0, 1, 0x80, 0xff), { maxLength: 4 });
const values = fc
  .tuple(fc.constantFrom(0, 28, 31, 1030), fc.constantFrom(0, 0x80), ending)
  .map(([length, byte, end]) => Uint8Array.from([...Array<number>(length).fill(byte), ...end]));

test("keys sort as the bytes that they were made of, and give those back", async () => {
  await fc.assert(
    fc.property(values, values, (one, other) => {
      expect(isKey(toKey(one))).toBe(true);
      expect(fromKey(toKey(one))).toEqual(one);
      expect(Math.sign(compareBytes(toKey(one), toKey(other)))).toBe(Math.sign(compareBytes(one, other)));
    }),
    { numRuns: 1000 },
  );
  expect(fromKey(toKey("é"))).toEqual(Uint8Array.of(0xc3, 0xa9));
});

test("a value that has no key, and a key of another origin, are refused", () => {
  expect(() => toKey("x".repeat(1035))).toThrow("at most 1034 bytes");
  expect(() => toKey("\ud800")).toThrow(RangeError);
  expect(() => toKey(7 as never)).toThrow(TypeError);
  expect(() => fromKey(new Uint8Array(32).fill(9))).toThrow("not made by toKey");
  expect(() => fromKey(Uint8Array.of(1))).toThrow("as toKey() makes them");
});

test("a frame needs only the numbers that its protocol uses, and takes no text as its body", () => {
  const frame = decodeFrame(encodeFrame({ command: 7 }, toKey("a")));

  expect(frame).toEqual({ command: 7, id: 0, error: 0, flags: 0, seq: 0, recvSeq: 0, body: toKey("a") });
  expect(() => encodeFrame({}, "text" as never)).toThrow(TypeError);
});

test("a parser does not stop in silence because its callback returns nothing", () => {
  const [parser, commands] = [new FrameParser(), [] as number[]];

  for (const command of [1, 2])
    parser.push(encodeFrame({ command }, toKey("a")), (frame) => void commands.push(frame.command));

  expect(commands).toEqual([1, 2]);
});

test("a number in place of a bigint is not reported as damage", () => {
  const place = { fsid: 1n, address: 1n, types: [BlockType.record] };
  const block = sealBlock({ ...place, type: BlockType.record, term: 0n, writer: 0n, seq: 1n }, toKey("a"));

  for (const wrong of [{ fsid: 1 }, { address: 1 }])
    expect(() => openBlock(block, { ...place, ...wrong } as never)).toThrow(/must be a bigint/);
});
