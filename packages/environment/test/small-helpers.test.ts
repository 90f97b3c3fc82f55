import { expect, test } from "vitest";
import { concatBytes, messageOf, partitionPoint } from "../src/internal.ts";

test("a binary search finds each place in lists of each length, and looks only inside them", () => {
  for (let count = 0; count <= 9; count += 1)
    for (let place = 0; place <= count; place += 1) {
      const looked: number[] = [];

      expect(partitionPoint(count, (index) => looked.push(index) > 0 && index < place)).toBe(place);
      expect(looked.filter((index) => index < 0 || index >= count)).toEqual([]);
    }
});

test("joined bytes are a copy, also of a single piece", () => {
  const piece = Uint8Array.of(1, 2);

  expect(concatBytes([piece, new Uint8Array(0), piece.subarray(1)])).toEqual(Uint8Array.of(1, 2, 2));
  expect(concatBytes([piece]).buffer).not.toBe(piece.buffer);
});

test("anything that was thrown has a message", () => {
  expect([new RangeError("too long"), "text", undefined].map(messageOf)).toEqual([
    "too long",
    "text",
    "undefined",
  ]);
});
