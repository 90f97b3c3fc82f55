import { expectTypeOf, test } from "vitest";
import type * as Exported from "../../src/index.ts";
import type * as Listed from "@holdfast/database/error-classes";

type ErrorName = Extract<keyof typeof Exported, Capitalize<string> & `${string}Error`>;

// The compiler checks this when it builds the tests.
test("ErrorCode is made of all error classes that the package exports", () => {
  expectTypeOf<keyof typeof Listed>().toEqualTypeOf<ErrorName>();
});
