import { expect, test } from "vitest";
import * as wire from "../src/index.ts";

/** What a program without types may pass. */
const anyway = (value: unknown): never => value as never;

const withGap = Object.assign([1], { 2: 3 });

const VALUES: readonly unknown[] = [
  [undefined, null, true, false, "", "1", "no", "\ud800", {}],
  [0, 1, -1, 1.5, Number.NaN, Infinity, 2 ** 32, 2 ** 53, 1n, -1n, 1n << 64n],
  [[], [1], [1.5], withGap, new Set([1]), Uint8Array.of(1), Int16Array.of(-1)],
].flat();

const { array, binary, blob, bool, bytes, flag, list, message, optional, string, struct, text } = wire;
const { u8, u16, u32, u53, u64, uint, uint53, uint64 } = wire;

const CODECS = [
  ...[u8, u16, u32, u53, u64, flag, bytes(1), blob(2), text(2), list(u8, 3), list(flag, 3)].map((value) =>
    struct("Row", { value: anyway(value) }),
  ),
  ...[uint, uint53, uint64, bool, string(2), binary(2), array(uint, 3), optional(bool)].map((value) =>
    message("Body", { value: anyway(value) }),
  ),
];

test.each(CODECS)("$signature writes no value that comes back as another one", (codec) => {
  const plain = (value: unknown): unknown => (ArrayBuffer.isView(value) ? [...(value as Uint8Array)] : value);
  const refusals: string[] = [];
  const written = VALUES.flatMap((value) => {
    try {
      return [{ value, bytes: codec.encode({ value }) }];
    } catch (error) {
      refusals.push(String(error));
      return [];
    }
  });

  expect(written.length).toBeGreaterThan(0);
  for (const refusal of refusals) expect(refusal).toMatch(/^(TypeError|RangeError|MessageError).*value/);
  for (const { value, bytes } of written) expect(plain(codec.decode(bytes).value)).toEqual(plain(value));
});

test("nothing is written that its reader would refuse", () => {
  const Long = message("Long", { values: array(uint, 100_000) });
  const values = Array.from({ length: 100_000 }, () => 1);

  expect(Long.decode(Long.encode({ values }))).toEqual({ values });
  expect(() => Long.encode({ values: [...values, 1] })).toThrow("at most 100000");
  expect(() => wire.encodeFrame({ flags: 2 }, new Uint8Array(0))).toThrow("flags must be 0 or");
  expect(() => wire.refTo(new Uint8Array(8192).subarray(0, 3))).toThrow("a block must have 4096 bytes");
  expect(() => message("Loose", { value: optional(uint) }).encode(anyway(5))).toThrow("not an object");
});

test("a declaration that mixes up structs and messages is refused at once", () => {
  expect(() => struct("Row", { lux: anyway(uint) })).toThrow("Row.lux must be a field such as");
  expect(() => struct("Row", { room: anyway(text) })).toThrow("Row.room must be a field such as");
  expect(() => message("Body", { lux: anyway(u32) })).toThrow("Body.lux must be a kind such as");
  expect(() => list(anyway(uint), 2)).toThrow(TypeError);
  expect(() => array(anyway(u8), 2)).toThrow(TypeError);
  expect(() => bytes(-1)).toThrow(RangeError);
});
