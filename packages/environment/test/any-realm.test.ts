import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { isBytes, isError, isRangeError, isTypeError } from "../src/index.ts";

test.each([
  ["new Error()", [true, false, false, false]],
  ["new RangeError()", [true, true, false, false]],
  ["Object.assign(new (class extends TypeError {})(), { name: 'Other' })", [true, false, true, false]],
  ["new Uint8Array()", [false, false, false, true]],
  ["new Int8Array()", [false, false, false, false]],
  ["({ name: 'RangeError', message: 'a look-alike' })", [false, false, false, false]],
  ["null", [false, false, false, false]],
])("%s of another realm is recognised as what it is", (code, expected) => {
  const value: unknown = runInNewContext(code);

  expect([isError, isRangeError, isTypeError, isBytes].map((is) => is(value))).toEqual(expected);
});
