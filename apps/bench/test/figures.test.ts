import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { pagesWithFigures, withFigures } from "../src/figures/pages.ts";
import { headlineOf } from "../src/figures/results.ts";

test("the pages and the chart show the stored results, as npm run figures writes them", () => {
  for (const [file, text] of pagesWithFigures()) expect(readFileSync(file, "utf8")).toBe(text);
});

test("a table that was edited by hand is replaced by the chosen rows, and the text around it stays", () => {
  const page = withFigures("above\n<!-- figures: light median put -->\n| edited |\n<!-- end -->\nbelow");

  expect(page).toMatch(/^above\n.*`npm run bench -- light.*median put \| [\d.]+ ms \| SQLite .*\nbelow$/s);
  expect(page).not.toMatch(/edited|median get/);
});

test("a table whose rows the bench no longer has is refused, not left empty", () => {
  expect(() => withFigures("<!-- figures: light ^gone -->\n<!-- end -->")).toThrow("has no row");
});

test("the README takes no figure from a single round", () => {
  expect(withFigures("<!-- figures: mixes ^rate, warm: only gets -->\n<!-- end -->")).toContain("× | 1 |");
  expect(() => headlineOf("mixes", "rate, warm: only gets")).toThrow("of 3 rounds or more");
});

test("a bar in the name of a row does not split its cell", () => {
  const lines = withFigures("<!-- figures: replication -->\n<!-- end -->").match(/^\|.*/gm) ?? [];

  expect(lines.join("\n")).toContain(String.raw`send \| receive`);
  expect(new Set(lines.map((line) => line.match(/(?<!\\)\|/g)?.length))).toEqual(new Set([6]));
});
