import { expect, test } from "vitest";
import {
  checkKey,
  compareBytes,
  FIRST_KEY,
  keyAfter,
  keyBefore,
  keyKind,
  LAST_KEY,
  nextKey,
  previousKey,
} from "../src/internal.ts";

function key(lastOfHead: number, ...tail: number[]): Uint8Array {
  return Uint8Array.of(...new Uint8Array(31).fill(7), lastOfHead, ...tail);
}

function greatest(count: number): Uint8Array {
  return new Uint8Array(count).fill(0xff);
}

test.each([
  ["two short keys", key(0x7f), key(0x80)],
  ["a head and its first long key", key(0x80), key(0x80, 0)],
  ["a long key and its continuation", key(0x80, 5), key(0x80, 5, 0)],
  ["the last continuation and the next tail", key(0x80, 5, ...greatest(1002)), key(0x80, 6)],
  ["two keys of the greatest length", key(0x80, ...greatest(1002), 0), key(0x80, ...greatest(1002), 1)],
  ["the last long key and the next head", key(0x80, ...greatest(1003)), key(0x81)],
])("%s are neighbours", (_, lower, upper) => {
  expect(compareBytes(lower, upper)).toBeLessThan(0);
  expect(nextKey(lower)).toEqual(upper);
  expect(previousKey(upper)).toEqual(lower);
});

test("no long key stands outside the first and the last key", () => {
  expect([previousKey(FIRST_KEY), nextKey(LAST_KEY)]).toEqual([undefined, undefined]);
});

test("keyAfter and keyBefore make no long key of a short one", () => {
  expect(keyAfter(key(0x80))).toEqual(key(0x81));
  expect(keyBefore(key(0x81))).toEqual(key(0x80));
  expect(keyAfter(key(0x80, 1))).toEqual(key(0x80, 1, 0));
  expect(keyBefore(key(0x80, 1, 0))).toEqual(key(0x80, 1));
});

test.each([
  ["a tail without the mark", key(0x7f, 1)],
  ["a tail of 1,004 bytes", key(0x80, ...greatest(1004))],
  ["a part of a head", new Uint8Array(31)],
])("%s is no key", (_, bytes) => {
  expect(() => checkKey("key", bytes)).toThrow(RangeError);
  expect(() => keyKind.unpack(bytes)).toThrow(RangeError);
});

test.each([0, 1, 1003])("a key with a tail of %i bytes passes messages", (count) => {
  const given = key(0x80, ...greatest(count));

  expect(keyKind.unpack(keyKind.pack(given))).toEqual(given);
});
