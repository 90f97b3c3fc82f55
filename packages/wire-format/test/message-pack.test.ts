import { decode, encode } from "@msgpack/msgpack";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MessageError } from "../src/errors.ts";
import { packData, unpackData } from "../src/message-pack.ts";

/** The options with which earlier releases used the library. */
const AS_RELEASED = { useBigInt64: true };

const EDGES = [4, 5, 7, 8, 15, 16, 31, 32].flatMap((bits) => [-1, 0, 1].map((step) => 2 ** bits + step));
const LENGTHS = EDGES.filter((length) => length <= 1 << 16);

const leaf = fc.oneof(
  fc.constantFrom(null, true, false),
  fc.maxSafeInteger(),
  fc.integer({ min: -300, max: 300 }),
  fc.double().filter((value) => !Object.is(value, -0)),
  fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n),
  fc.string({ unit: "binary", maxLength: 40 }),
  fc.uint8Array({ maxLength: 300, size: "max" }),
);
const data = fc.array(fc.oneof(leaf, fc.array(fc.oneof(leaf, fc.array(leaf)))));

function expectAsLibrary(value: unknown): void {
  const bytes = packData(value);

  expect(Buffer.compare(bytes, encode(value, AS_RELEASED))).toBe(0);
  expect(unpackData("Data", bytes)).toEqual(value);
}

test("values have the bytes that @msgpack/msgpack gives them, and come back from those", async () => {
  await fc.assert(fc.property(data, expectAsLibrary), { numRuns: 500 });
});

test("so do the numbers and the lengths at which a tag changes", () => {
  expect(packData([127, 128])).toEqual(Uint8Array.of(0x92, 0x7f, 0xcc, 0x80));
  for (const edge of EDGES) expectAsLibrary([edge, -edge]);
  for (const length of LENGTHS)
    expectAsLibrary(["x".repeat(length), new Uint8Array(length), Array.from({ length }, () => 1)]);
});

test("any bytes are refused with a code, or mean what they mean to the library", async () => {
  const judge = (value: unknown, at: number, byte: number): boolean => {
    const bytes = packData(value);
    bytes[at % bytes.length] = byte;
    let own;
    try {
      own = unpackData("Data", bytes);
    } catch (error) {
      return error instanceof MessageError;
    }
    expect(own).toEqual(decode(bytes, AS_RELEASED));
    return true;
  };

  await fc.assert(fc.property(data, fc.nat(), fc.nat(255), judge), { numRuns: 3000 });
});
