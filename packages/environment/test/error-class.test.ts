import { expect, test } from "vitest";
import {
  errorClass,
  type ErrorClass,
  type ErrorOf,
  fromPlain,
  HoldfastError,
  toPlain,
} from "../src/internal.ts";

interface FullError extends ErrorOf<"ERR_TEST_FULL", { count: number }> {}
const FULL_ROW = { name: "FullError", code: "ERR_TEST_FULL", category: "retry" } as const;
const FullError: ErrorClass<FullError> = errorClass(FULL_ROW, ({ count }) => `${count} are too many`);

interface ShutError extends ErrorOf<"ERR_TEST_SHUT"> {}
const ShutError: ErrorClass<ShutError> = errorClass(
  { name: "ShutError", code: "ERR_TEST_SHUT", category: "usage" },
  () => "it is shut",
);

test("an error has the name, code and category of its row, and the words of its facts", () => {
  const cause = new ShutError();
  const error = new FullError({ count: 3 }, { cause });

  expect(error).toMatchObject({ ...FULL_ROW, message: "3 are too many", facts: { count: 3 }, cause });
  expect([FullError.name, cause.facts]).toEqual(["FullError", {}]);
});

test("instanceof tells the rows apart, also for an error from another process", () => {
  const error = new FullError({ count: 3 });

  for (const one of [error, fromPlain(toPlain(error))])
    expect([FullError, HoldfastError, ShutError].map((kind) => one instanceof kind)).toEqual([
      true,
      true,
      false,
    ]);
});
