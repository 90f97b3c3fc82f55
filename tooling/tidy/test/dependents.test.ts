import { expect, test } from "vitest";
import { affectedFolders, directDependents } from "../src/dependents.ts";

const TREE = Object.entries({
  "packages/low": { name: "low" },
  "packages/middle": { name: "middle", dependencies: { low: "workspace:*" } },
  "tooling/rig": { name: "rig", devDependencies: { low: "workspace:*" } },
  "apps/top": { name: "top", dependencies: { middle: "workspace:*" } },
}).map(([folder, manifest]) => ({ path: `${folder}/package.json`, text: JSON.stringify(manifest) }));

test.each(["src/a.ts", "test/world/a.ts"])("a change of %s reaches the direct dependents only", (path) => {
  expect(directDependents(TREE, [`packages/low/${path}`])).toEqual(["packages/middle", "tooling/rig"]);
});

test("tests, pages and files outside the packages reach no dependent", () => {
  expect(
    directDependents(TREE, ["packages/low/test/a.test.ts", "packages/low/README.md", "turbo.json"]),
  ).toEqual([]);
});

test.each([
  ["packages/middle/src/a.ts", ["packages/middle", "apps/top"]],
  ["packages/middle/test/a.test.ts", ["packages/middle"]],
  ["packages/middle/test/stage.ts", ["packages/middle", "apps/top"]],
  [".oxlintrc.json", ["."]],
  ["README.md", []],
])("a change of %s affects %j", (path, folders) => {
  expect(affectedFolders(TREE, [path])).toEqual(folders);
});
