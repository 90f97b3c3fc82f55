import { expect, test } from "vitest";
import { changedNumberIn } from "../src/index.ts";

const changedIn = (json: string): string | undefined => changedNumberIn({ value: Buffer.from(json) });

test.each([
  "9007199254740993",
  "-1234567890123456789",
  "1152921504606846976",
  "1e400",
  "1e-400",
  "0.12345678901234567891",
])("%s is found to be rounded, except in a string", (number) => {
  expect(changedIn(`{"a\\"":[1,${number}]}`)).toBe(number);
  expect(changedIn(`["\\" ${number} "]`)).toBeUndefined();
});

test("numbers that a double holds cause no warning", () => {
  expect(
    changedIn("[9007199254740991,1.10,0.10000000000000001,1e300,100000000000000000000,0.0]"),
  ).toBeUndefined();
});
