import { expect, test } from "vitest";
import * as tidy from "../src/index.ts";

const APP = "apps/node/src/";

function found(rule: tidy.Rule, root: string, tree: Readonly<Record<string, string>>): readonly string[] {
  const files = Object.entries(tree).map(([path, text]) => ({ path: root + path, text }));
  return rule(files).map((finding) => tidy.describeFinding(finding).replaceAll(root, ""));
}

const FORMS: readonly string[] = [
  'import { x } from "PATH";',
  'import type { X } from "PATH";',
  'export * from "PATH";',
  'import "PATH";',
  'await import(\n  "PATH"\n);',
  'type X = typeof import("PATH");',
];

test("imports that lead down, or stay in their folder, pass", () => {
  const tree = {
    "main.ts": 'import "./cli/a.ts";',
    "cli/a.ts": 'import "../open/queue/b.ts";',
    "open/queue/b.ts": 'import "../c.ts";',
    "open/c.ts": '// import "../cli/a.ts";',
  };
  expect([...found(tidy.importRows, APP, tree), ...found(tidy.circles, APP, tree)]).toEqual([]);
});

test.each(FORMS)("an upward import is found: %j", (form) => {
  expect(
    found(tidy.importRows, APP, { "open/adapters/a.ts": form.replace("PATH", "../../cli/b.ts") }),
  ).toEqual(["open/adapters/a.ts:1: imports cli, which is not below open"]);
});

test.each(["holdfast", "holdfast/keyv", "../../../apps/node/src/index.ts"])(
  "a package that imports %s is found",
  (name) => {
    for (const form of FORMS)
      expect(found(tidy.appImports, "packages/level/src/", { "a.ts": form.replace("PATH", name) })).toEqual([
        "a.ts:1: imports the app: import the package that declares the name",
      ]);
  },
);

test("an import from a neighbour or an entry is found, and so is a file outside the rows", () => {
  const tree = { "open/a.ts": 'import "../http/b.ts";\nimport "../index.ts";', "loose.ts": "" };
  expect(found(tidy.importRows, APP, tree)).toEqual([
    "open/a.ts:1: imports http, which is not below open",
    "open/a.ts:2: imports index.ts, which is not below open",
    "loose.ts: is in none of the folders cli, errors, loader, open",
  ]);
});

test.each([
  APP,
  "packages/database/src/",
  "packages/item-store/src/",
  "packages/member/src/",
  "packages/quorum/src/",
  "packages/remote/src/",
  "apps/bench/src/",
  "tooling/simulator/src/",
])("a circle in %s is found", (root) => {
  for (const form of FORMS) {
    const tree = {
      "a.ts": 'import "./x/b.ts";',
      "x/b.ts": 'import "./c.ts";',
      "x/c.ts": form.replace("PATH", "../a.ts"),
    };
    expect(found(tidy.circles, root, tree)).toEqual(["x/c.ts:1: closes a circle: a.ts → x/b.ts → x/c.ts"]);
  }
});

test.each([
  ['import { a, type B } from "./a.ts";', true],
  ['import a, {\n  b,\n} from "./a.ts";', true],
  ['export * as a from "./a.ts";', true],
  ['import "./a.ts";', true],
  ['import type { A } from "./a.ts";', false],
  ['await import("./a.ts");', false],
])("in any other folder, %j closes a circle: %s", (form, isFound) => {
  const findings = found(tidy.circles, "tooling/any/test/", { "a.ts": 'import "./b.mjs";', "b.mjs": form });

  expect(findings).toEqual(isFound ? ["b.mjs:1: closes a circle: a.ts → b.mjs"] : []);
});

test("a part of open that imports the facade of a dataset is found", () => {
  const from = ' from "@holdfast/item-store/internal";';
  const tree = {
    "a.ts": `import { type DatasetPort }${from}`,
    "b.ts": `import {\n  itemsOf,\n  portOf,\n}${from}`,
  };
  expect(found(tidy.facadeImports, "packages/database/src/", tree)).toEqual([
    "b.ts:1: imports portOf: use the DatasetPort",
  ]);
});
