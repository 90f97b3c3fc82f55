import { openHere } from "@holdfast/database/test/stage";
import { expect, expectTypeOf, test } from "vitest";
import type * as Exported from "../../src/index.ts";
import type * as Listed from "../../src/errors/error-classes.ts";
import { isHoldfastError } from "../../src/index.ts";

type ErrorName = Extract<keyof typeof Exported, Capitalize<string> & `${string}Error`>;

// The compiler checks this when it builds the tests.
test("ErrorCode is made of all error classes that the package exports", () => {
  expectTypeOf<keyof typeof Listed>().toEqualTypeOf<ErrorName>();
});

test("the code of an error has a union type", async () => {
  const db = await openHere(":memory:");

  const error: unknown = await db.put("", 1).catch((thrown: unknown) => thrown);

  expect(isHoldfastError(error) && error.code === "ERR_HOLDFAST_KEY_TOO_LONG").toBe(true);
  // @ts-expect-error No error has this code.
  expect(isHoldfastError(error) && error.code === "ERR_HOLDFAST_KEY_TOO_SHORT").toBe(false);
  expect(isHoldfastError(new TypeError("a mistake"))).toBe(false);
});

test("the code of an error narrows it to its issues and facts", async () => {
  const db = await openHere(":memory:");
  const validate = () => ({ issues: [{ message: "is no address", path: ["email"] }] });
  const validator = { "~standard": { version: 1, vendor: "test", validate } } as const;
  const users = await db.collection("users", { validator });

  const error: unknown = await users.put("ada", { email: "ada" }).catch((thrown: unknown) => thrown);

  if (!isHoldfastError(error)) throw error;
  expect(error.facts["anything"]).toBeUndefined();
  expectTypeOf(error).not.toHaveProperty("issues");
  if (error.code !== "ERR_HOLDFAST_RECORD_INVALID") throw error;
  expectTypeOf(error.facts.field).toEqualTypeOf<string>();
  expect([error.facts.field, error.issues.length]).toEqual(["email", 1]);
});
