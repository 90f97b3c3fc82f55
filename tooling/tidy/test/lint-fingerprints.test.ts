import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { lintFingerprints } from "../src/lint-fingerprints.ts";

const TREE: Readonly<Record<string, string>> = {
  ".oxlintrc.json": "{}",
  "packages/low/package.json": JSON.stringify({ name: "low", devDependencies: { middle: "*" } }),
  "packages/low/src/a.ts": "",
  "packages/low/test/a.test.ts": "",
  "packages/middle/package.json": JSON.stringify({ name: "middle", dependencies: { low: "*" } }),
  "packages/middle/src/a.ts": "",
  "apps/top/package.json": JSON.stringify({ name: "top", devDependencies: { middle: "*" } }),
  "apps/top/src/a.ts": "",
  "tooling/alone/a.mjs": "",
};

function fingerprintsOf(tree: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  const root = mkdtempSync(join(tmpdir(), "holdfast-lint-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [file, text] of Object.entries(tree)) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }
  const linted = Object.keys(tree).filter((file) => !file.endsWith(".json"));
  return lintFingerprints(root, linted);
}

test.each([
  ["packages/low/src/a.ts", ["packages/low", "packages/middle", "apps/top"]],
  ["packages/low/test/a.test.ts", ["packages/low"]],
  ["apps/top/src/new.ts", ["apps/top"]],
  ["apps/top/tsconfig.json", ["apps/top"]],
  ["tooling/alone/a.mjs", ["tooling/alone"]],
  [".oxlintrc.json", ["packages/low", "packages/middle", "apps/top", "tooling/alone"]],
])("after a change of %s these are linted again: %j", (file, expected) => {
  const before = fingerprintsOf(TREE);

  const after = fingerprintsOf({ ...TREE, [file]: "changed" });

  expect([...after.keys()].filter((folder) => after.get(folder) !== before.get(folder))).toEqual(expected);
});
