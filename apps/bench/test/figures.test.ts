import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { pagesWithFigures, withFigures } from "../src/figures/pages.ts";
import { headlineOf } from "../src/figures/results.ts";

test("the pages and the chart show the stored results, as npm run figures writes them", () => {
  for (const [file, text] of pagesWithFigures()) expect(readFileSync(file, "utf8")).toBe(text);
});

test("a table that was edited by hand is replaced by the chosen rows, and the text around it stays", () => {
  const page = withFigures("above\n<!-- figures: shop 90th -->\n| edited |\n<!-- end -->\nbelow");

  expect(page).toMatch(
    /^above\n.*`npm run bench -- shop.*90th percentile \| [\d.]+ ms \| SQLite .*\nbelow$/s,
  );
  expect(page).not.toMatch(/edited|99th/);
});

test("a table whose rows the bench no longer has is refused, not left empty", () => {
  expect(() => withFigures("<!-- figures: shop ^gone -->\n<!-- end -->")).toThrow("has no row");
});

test("the README takes no figure from a single round", () => {
  expect(withFigures("<!-- figures: release ^peak memory: three -->\n<!-- end -->")).toContain("× | 1 |");
  expect(() => headlineOf("release", "peak memory: three new indexes")).toThrow("of 3 rounds or more");
});
