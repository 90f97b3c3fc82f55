import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { REPOSITORY_ROOT } from "../src/tree.ts";

test("the decisions are numbered from 1, without gaps or repetitions", () => {
  const folder = new URL("docs/internals/decisions/", REPOSITORY_ROOT);
  const numbers = readdirSync(folder)
    .flatMap((page) => readFileSync(new URL(page, folder), "utf8").match(/(?<=^## ).*/gm) ?? [page])
    .map((heading) => Number.parseInt(heading, 10));

  expect(numbers.toSorted((left, right) => left - right)).toEqual(numbers.map((_, index) => index + 1));
});
