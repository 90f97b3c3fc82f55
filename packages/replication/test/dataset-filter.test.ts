import { expect, test } from "vitest";
import { parseDatasetFilter } from "../src/index.ts";

test("of several patterns that fit, the most specific one counts", () => {
  const isIncluded = parseDatasetFilter({
    "<": "!",
    "pool/data<": "ok",
    "pool/data/tmp<": "!",
    "pool/data/tmp/keep": true,
    "pool/data/home": false,
  });

  const included = [
    "pool",
    "pool/data",
    "pool/database",
    "pool/data/home",
    "pool/data/home/ada",
    "pool/data/tmp",
    "pool/data/tmp/x",
    "pool/data/tmp/keep",
    "pool/data/tmp/keep/x",
  ].filter(isIncluded);

  expect(included).toEqual(["pool/data", "pool/data/home/ada", "pool/data/tmp/keep"]);
});

test("a pattern for one dataset counts before the same path with <, in whatever order they are written", () => {
  expect(parseDatasetFilter({ "pool<": "ok", pool: "!" })("pool")).toBe(false);
  expect(parseDatasetFilter({ pool: "!", "pool<": "ok" })("pool")).toBe(false);
});

test("a dataset that no pattern fits is left out", () => {
  expect(parseDatasetFilter({})("pool")).toBe(false);
  expect(parseDatasetFilter({ "pool/data": "ok" })("pool/data/home")).toBe(false);
});

test("< alone is every dataset, the root too, and the empty pattern is the root alone", () => {
  expect(["", "pool", "pool/a"].filter(parseDatasetFilter({ "<": "ok" }))).toEqual(["", "pool", "pool/a"]);
  expect(["", "pool", "pool/a"].filter(parseDatasetFilter({ "": "ok" }))).toEqual([""]);
});

test.each([
  "pool/My Data",
  "pool/a:b",
  "pool/.hidden",
  "pool/a..b",
  "pool/a-b_c%d",
  "@home",
  "@/var",
  "pool/größe",
])("a dataset may be called %s", (name) => {
  expect(parseDatasetFilter({ [name]: "ok" })(name)).toBe(true);
  expect(parseDatasetFilter({ [`${name}<`]: "ok" })(`${name}/x`)).toBe(true);
});

test.each(["/pool/a", "pool//a", "pool/a/", "pool/a/../b", "pool/a/."])(
  "%s is no dataset, so no pattern fits",
  (path) => {
    expect(parseDatasetFilter({ "<": "ok", "pool/a<": "ok" })(path)).toBe(false);
  },
);

test.each([
  ["pool/a<<", '"<" at character 7 is out of place: only a pattern has a "<", and only one, at its end'],
  ["pool<a", '"<" at character 5 is out of place: only a pattern has a "<", and only one, at its end'],
  ["pool/data/*", '"*" at character 11 is not a wildcard: write "pool/data<" for pool/data and all below it'],
  ["*", '"*" at character 1 is not a wildcard: write "<" for all datasets'],
  ["pool/data@daily", '"@" at character 10 begins the name of a version: write "pool/data" for its dataset'],
  ["pool/a|b", '"|" at character 7 is not allowed in a dataset\'s name: leave it out'],
  ["pool/a\tb", '"\\t" at character 7 is not allowed in a dataset\'s name: leave it out'],
  ["/pool//data/<", '"/" at character 1 has no name beside it: write "pool/data"'],
  ["pool/../etc", '"." at character 6 begins a name that leads elsewhere: write the whole path instead'],
])("the error for the pattern %j says where it is wrong, and what would be right", (pattern, problem) => {
  expect(() => parseDatasetFilter({ "pool<": "ok", [pattern]: "ok" })).toThrow(
    expect.objectContaining({
      code: "ERR_HOLDFAST_REPLICATION_RULE",
      message: `rule ${JSON.stringify(pattern)}: ${problem}`,
      facts: { rule: pattern },
    }),
  );
});

test("a filter leads to nothing but ok and !", () => {
  expect(() => parseDatasetFilter({ pool: "yes" as "ok" })).toThrow(
    'rule "pool": "yes" must be "ok" for datasets that are meant, or "!" for others',
  );
  expect(() => parseDatasetFilter(["pool"] as unknown as Record<string, "ok">)).toThrow(TypeError);
});
