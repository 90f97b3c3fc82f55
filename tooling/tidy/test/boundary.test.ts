import { expect, test } from "vitest";
import * as tidy from "../src/index.ts";

function found(rule: tidy.Rule, tree: Readonly<Record<string, string>>): readonly string[] {
  return rule(Object.entries(tree).map(([path, text]) => ({ path, text }))).map(tidy.describeFinding);
}

test("export * is found in the main entry of a published package", () => {
  const tree = {
    "packages/x/src/index.ts": 'export { b } from "./b.ts";\nexport type * from "./a.ts";',
    "packages/x/src/internal.ts": 'export * from "./a.ts";',
    "apps/node/src/index.ts": 'export * as a from "./a.ts";',
    "tooling/y/src/index.ts": 'export * from "./a.ts";',
    "packages/z/package.json": '{ "private": true }',
    "packages/z/src/index.ts": 'export * from "./a.ts";',
  };

  expect(found(tidy.namedExports, tree)).toEqual([
    "packages/x/src/index.ts:2: list the names instead of export *",
    "apps/node/src/index.ts:1: list the names instead of export *",
  ]);
});

test("an import of /internal is found if the dependency is a range", () => {
  const dependencies = { "@holdfast/a": "workspace:*", "@holdfast/b": "workspace:^" };
  const tree = {
    "packages/x/package.json": JSON.stringify({ dependencies }),
    "packages/x/src/fine.ts": 'import { a } from "@holdfast/a/internal";\nimport { b } from "@holdfast/b";',
    "packages/x/src/eager.ts": 'import type { B } from "@holdfast/b/internal";',
    "packages/x/src/lazy.ts": '\nawait import("@holdfast/b/internal");',
    "packages/x/test/x.test.ts": 'import { b } from "@holdfast/b/internal";',
  };
  const message = "imports @holdfast/b/internal, so packages/x must depend on it as workspace:*";

  expect(found(tidy.internalPins, tree)).toEqual([
    `packages/x/src/eager.ts:1: ${message}`,
    `packages/x/src/lazy.ts:2: ${message}`,
  ]);
});

test("a page or an example that imports an internal name is found", () => {
  const tree = {
    "packages/x/README.md": '# x\nimport { type Old } from "@holdfast/x/stable";',
    "docs/a.md": 'import { shown } from "@holdfast/x/internal";',
    "examples/a/a.mjs": 'import { open } from "holdfast";',
  };

  expect(found(tidy.documentedImports, tree)).toEqual([
    "packages/x/README.md:2: Old of @holdfast/x/stable is not public",
    "docs/a.md:1: shown of @holdfast/x/internal is not public",
  ]);
});

test("a name that the app imports through member is found", () => {
  const tree = {
    "packages/member/src/internal.ts":
      'export { Own } from "./own.ts";\nexport { type A as B } from "@holdfast/volume";',
    "apps/node/src/a.ts": 'import { type B, Own } from "@holdfast/member/internal";',
    "apps/node/src/b.ts": 'import type { A as B } from "@holdfast/volume";',
  };

  expect(found(tidy.ownerImports, tree)).toEqual([
    "apps/node/src/a.ts:1: import B from the package that declares it",
  ]);
});
