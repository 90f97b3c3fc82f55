import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { applyEdit, importMutant, MUTATIONS } from "../src/index.ts";
import { withSwitches } from "../src/switches.ts";

const ROOT = new URL("../../../", import.meta.url);
const COMMENTS = /\/\*[^]*?\*\/|(?<!:)\/\/.*/g;
const KEYWORDS = ["true", "false", "undefined", "Infinity", "continue"];

const EDITS = MUTATIONS.flatMap(({ rule, edits }) =>
  edits.map((edit) => ({ rule, edit, source: readFileSync(new URL(edit.file, ROOT), "utf8") })),
);

function namesIn(code: string): readonly string[] {
  return code.replaceAll(COMMENTS, "").match(/#?\b[a-z]\w*/gi) ?? [];
}

test.each(EDITS)("the mutation $rule matches its file exactly once, outside comments", ({ edit, source }) => {
  const code = source.replaceAll(COMMENTS, "");

  expect(applyEdit(source, edit)).not.toBe(source);
  expect(applyEdit(code, edit)).not.toBe(code);
});

// A mutant is not type-checked. With a stale name it would crash, and the crash would pass for a finding.
test("a replacement uses only names that occur in the files of its mutation", () => {
  const stale = EDITS.flatMap(({ rule, edit }) => {
    const names = EDITS.filter((other) => other.rule === rule).flatMap(({ source }) => namesIn(source));
    const lent = edit.namesFrom === undefined ? "" : readFileSync(new URL(edit.namesFrom, ROOT), "utf8");
    const known = new Set([...KEYWORDS, ...names, ...namesIn(lent)]);
    return namesIn(edit.replacement)
      .filter((name) => !known.has(name))
      .map((name) => `${rule}: ${name}`);
  });

  expect(stale).toEqual([]);
});

test("each rule has one mutation", () => {
  expect(new Set(MUTATIONS.map(({ rule }) => rule)).size).toBe(MUTATIONS.length);
});

test.each([
  [0, "stop();"],
  [2, "check(); check();"],
])("an edit whose text occurs %i times is refused", (count, source) => {
  const edit = { file: "a.ts", text: "check();", replacement: "" };

  expect(() => applyEdit(source, edit)).toThrow(`a.ts contains \`check();\` ${count} times`);
});

test.each([
  ["is unknown", "no-such-rule", 'no mutation breaks a rule "no-such-rule"'],
  ["would leave the module unchanged", "splitter", "does not import packages/quorum/"],
])("a rule that %s is refused", async (_, rule, message) => {
  const entry = new URL("packages/environment/src/units.ts", ROOT);

  await expect(importMutant(entry, [rule])).rejects.toThrow(message);
});

test.each([
  ["first", 21],
  ["second", 302],
  ["none", 3],
])("a copy for several rules applies only the edits of the chosen rule: %s", (chosen, sum) => {
  const edits = [
    { rule: "first", file: "a.ts", text: "+ 2", replacement: "+ 20" },
    { rule: "second", file: "a.ts", text: "return 1", replacement: "return 300" },
  ];

  const code = withSwitches("/* 1 … 3 */ function sum() { return 1 + 2; } sum();", edits, "chosen");

  expect(runInNewContext(code, { chosen })).toBe(sum);
});

test("a copy for several rules refuses an edit that would act only when it loads", () => {
  const edit = { rule: "limit", file: "a.ts", text: "8", replacement: "9" };

  expect(() => withSwitches("const MAX = 8;", [edit], "chosen")).toThrow("limit cannot be switched");
});
