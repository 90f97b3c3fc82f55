import { expect, test } from "vitest";
import { parseKeepRules } from "../../src/index.ts";

const like =
  "must be like 24x1h or 24x1h(keep=all), with s, m, h, d or w for seconds, minutes, hours, days or weeks";

test.each([
  ["30", 'must begin with "last:", "grid:", "regex:", "not-regex:", as in "last:30"'],
  ["last_n:30", 'must begin with "last:", "grid:", "regex:", "not-regex:", as in "last:30"'],
  ["toString:1", 'must begin with "last:", "grid:", "regex:", "not-regex:", as in "last:30"'],
  ["last:", '"" must be the number of snapshots to keep, at least 1'],
  ["last:0", '"0" must be the number of snapshots to keep, at least 1'],
  ["last:-3", '"-3" must be the number of snapshots to keep, at least 1'],
  ["grid:24x1h | 30*1d", `"30*1d" ${like}`],
  ["grid:24x1h |", `"" ${like}`],
  ["grid:24x1h(keep=some)", `"24x1h(keep=some)" ${like}`],
  ["grid:0x1h", '"0x1h" has a 0: each number must be at least 1'],
  ["grid:9999999999999x52w", '"9999999999999x52w" is too long a period'],
  ["grid:7x1d | 24x1h", '"24x1h" is finer than what comes before it: lengths must grow with age'],
  [
    "grid:30x1d | 12x1m",
    '"12x1m" is finer than what comes before it: lengths must grow with age; m is minutes, write 30d for a month',
  ],
  ["regex:", 'needs a regular expression after the colon, as in "regex:^manual_"'],
])("the error for the rule %j says what is wrong, and what would be right", (text, problem) => {
  expect(() => parseKeepRules(["last:3", text])).toThrow(
    expect.objectContaining({
      code: "ERR_HOLDFAST_REPLICATION_RULE",
      message: `rule "${text}": ${problem}`,
      facts: { rule: text },
    }),
  );
});

test("a regular expression that can't be read is told with its fault", () => {
  expect(() => parseKeepRules(["regex:(?i)manual"])).toThrow(
    /^rule "regex:\(\?i\)manual": "\(\?i\)manual" is not a JavaScript regular expression: Invalid/,
  );
});

test("a single text is no list of rules", () => {
  expect(() => parseKeepRules("last:3" as unknown as string[])).toThrow(
    new TypeError('texts must be a list of strings, not "last:3"'),
  );
});

test("spaces don't matter, and a finer grid may follow where all were kept", () => {
  const texts = ["last: 3", "grid: 1 x 1d ( keep = all )|24x1h|  30x1d(keep=2)"];

  expect(parseKeepRules(texts).map(({ text }) => text)).toEqual(texts);
});
