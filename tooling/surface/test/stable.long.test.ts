import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { brokenTypes } from "../src/index.ts";
import { STABLE_RECORD, stableEntries } from "../src/published.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

test("packages that depend on a range find the types of the entries /stable", () => {
  expect(brokenTypes(STABLE_RECORD, stableEntries(ROOT))).toEqual([]);
});
