import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { applyEdit, importMutant, MUTATIONS } from "../src/index.ts";

const ROOT = new URL("../../../", import.meta.url);
const COMMENTS = /\/\*[^]*?\*\/|(?<!:)\/\/.*/g;
const LITERALS = ["true", "false", "undefined", "Infinity"];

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
    const known = new Set([...LITERALS, ...names]);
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
