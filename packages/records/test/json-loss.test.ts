import { expect, test } from "vitest";
import { lossIn } from "../src/index.ts";

test.each([
  "9007199254740993",
  "-1234567890123456789",
  "1152921504606846976",
  "1e400",
  "1e-400",
  "0.12345678901234567891",
  "82345678901234.567",
  "1500000000000000001.0",
])("%s is found to be rounded, except in a string", (number) => {
  expect(lossIn(`{"b":{},"a\\"":[1,{"c":${number}}]}`)).toEqual({ steps: ['a"', "c"], number });
  expect(lossIn(`["\\" ${number} "]`)).toBeUndefined();
});

test("numbers that a double holds are no loss", () => {
  expect(
    lossIn(
      "[9007199254740991,1.10,0.10000000000000001,1e300,100000000000000000000,0.0,9.9999999999999992e+22]",
    ),
  ).toBeUndefined();
});

test("a field is repeated only within one object, however it is spelled", () => {
  expect(lossIn('{"a":{"a":"a"},"b":[{"a":1},{"a":["a","a"]}]}')).toBeUndefined();
  expect(lossIn('{"a":[{"id":1, "x":{}, "\\u0069d" :2}]}')).toEqual({ steps: ["a", "id"] });
});
