import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { STABLE_RECORD } from "../src/published.ts";
import { lostLines, stableRecordOf } from "../src/stable-record.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

test("the entries /stable have the types of their record, which `npm run surface` writes", () => {
  expect(stableRecordOf(ROOT)).toBe(readFileSync(STABLE_RECORD, "utf8"));
});

test("a line that has changed or gone is lost, and a new one is not", () => {
  expect(lostLines("a\nb\nb\nc", "a\nb\nC\nd")).toEqual(["b", "c"]);
});
