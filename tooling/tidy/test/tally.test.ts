/* How `.ci/run` counts its steps, and what Vitest tells it. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { parseAllowedSkips, tallyStep } from "../src/ci/tally.ts";
import { REPOSITORY_ROOT } from "../src/tree.ts";

const ROOT = fileURLToPath(REPOSITORY_ROOT);
const ALLOWED = parseAllowedSkips("# A comment.\n\na.test.ts > on tape # there is no drive\n");

test.each([
  ["a step without a closing line is one test", "done", 0, [1, 0, 0]],
  ["a step that crashes is one failure", "", 137, [0, 1, 0]],
  ["the last closing line counts", "1 passed, 0 failed\n7 passed, 2 failed\nnpm error", 1, [7, 2, 0]],
  ["colours do not hide a closing line", "\u001B[32m7 passed, 0 failed\u001B[0m", 0, [7, 0, 0]],
  ["a bad status fails although all tests passed", "7 passed, 0 failed", 1, [7, 1, 0]],
  ["a good status does not hide failures", "7 passed, 2 failed", 0, [7, 2, 0]],
  ["a step that runs no test fails", "0 passed, 0 failed", 0, [0, 1, 0]],
  ["listed skips are allowed", "SKIP 3 a.test.ts > on tape\n1 passed, 0 failed, 3 skipped", 0, [1, 0, 3]],
  [
    "other skips of that file fail",
    "SKIP 3 a.test.ts > on tapes\n1 passed, 0 failed, 3 skipped",
    0,
    [1, 3, 0],
  ],
  ["skips without a name fail", "SKIP 1 a.test.ts > on tape\n1 passed, 0 failed, 3 skipped", 0, [1, 2, 1]],
])("%s", (_, output, status, counts) => {
  const { passed, failed, skipped } = tallyStep(output, status, ALLOWED);

  expect([passed, failed, skipped]).toEqual(counts);
});

test("the complaint about a skip ends with the line that allows it", () => {
  const output = "SKIP 2 b.test.ts > under bun # bun is missing\n0 passed, 0 failed, 2 skipped";
  const line = tallyStep(output, 0, ALLOWED).complaints[0]?.split("\n").at(-1) ?? "";

  expect(tallyStep(output, 0, parseAllowedSkips(line))).toMatchObject({ failed: 0, skipped: 2 });
});

test.each(["a", "a # ", "a # REASON"])("the line %j lacks its reason", (line) => {
  expect(() => parseAllowedSkips(line)).toThrow("no reason");
});

test("each allowed skip has its reason", () => {
  const text = readFileSync(join(ROOT, ".ci/allowed-skips"), "utf8");

  expect(() => parseAllowedSkips(text)).not.toThrow();
});

test("Vitest names each kind of skip, but no test that a tag leaves out", () => {
  const root = mkdtempSync(join(tmpdir(), "holdfast-tally-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  writeFileSync(
    join(root, "vitest.config.mjs"),
    `import { ClosingLine } from ${JSON.stringify(join(ROOT, "tooling/vitest/closing-line.ts"))};
    export default { test: { globals: true, tags: [{ name: "long" }], reporters: [new ClosingLine()] } };`,
  );
  writeFileSync(
    join(root, "a.test.js"),
    `const pass = () => {};
    test("passes", pass);
    test("left out", { tags: "long" }, pass);
    describe.skip("on tape", () => { test("one", pass); test("two", pass); test("long", { tags: "long" }, pass); });
    describe("mixed", () => { test("passes", pass); test("late", ({ skip }) => skip("no\\ntool")); });
    describe("broken", () => { beforeAll(() => { throw new Error("no start"); }); test("never", pass); });
    test("leaves a rejection", () => { void Promise.reject(new Error("too\\nlate")); return new Promise((resolve) => setTimeout(resolve, 20)); });
    test.todo("some day");`,
  );
  const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");

  const { stdout } = spawnSync(process.execPath, [vitest, "run", "--tags-filter=!long"], {
    cwd: root,
    encoding: "utf8",
  });

  expect(stdout.trim().split("\n")).toEqual([
    "FAIL outside of any test",
    expect.stringMatching(/^too late \(during .*a\.test\.js\) at .*a\.test\.js:\d+/),
    "SKIP 2 a.test.js > on tape",
    "SKIP 1 a.test.js > mixed > late # no tool",
    "SKIP 1 a.test.js > some day",
    "3 passed, 2 failed, 4 skipped",
  ]);
});
