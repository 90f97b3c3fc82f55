/*
 * The page of scenarios names tests: each of them must be there.
 */
import { expect, test } from "vitest";
import { readTree } from "../src/index.ts";

const PAGE = "docs/internals/protocols/scenarios.md";

test("every test that the page of scenarios names is there", () => {
  const texts = new Map(readTree().map(({ path, text }) => [path, text]));
  const named = [...(texts.get(PAGE) ?? "").matchAll(/`([^`]+\.test\.ts)` › “([^”]+)”/g)];

  const missing = named.filter(([, path = "", title = ""]) => texts.get(path)?.includes(title) !== true);

  expect(named.length).toBeGreaterThan(100);
  expect(missing.map(([found]) => found)).toEqual([]);
});
