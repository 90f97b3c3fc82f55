/*
 * Each rule finds what it was made for, and lets the good twin of it pass.
 */
import { describe, expect, test } from "vitest";
import * as tidy from "../src/index.ts";

function found(rule: tidy.Rule, tree: Readonly<Record<string, string>>): readonly string[] {
  return rule(Object.entries(tree).map(([path, text]) => ({ path, text }))).map(tidy.describeFinding);
}

describe("package parts", () => {
  const whole = {
    "packages/x/package.json": '{ "exports": { ".": {} } }',
    "packages/x/README.md": "# x\n\nWhat it is.\n\nHow to use it.\n",
    "packages/x/src/index.ts": "",
    "packages/x/test/x.test.ts": "",
    "packages/x/turbo.json": '{ "extends": ["//"], "tags": ["base"] }',
  };

  test("a package with all its parts passes", () => {
    expect(found(tidy.packageParts, whole)).toEqual([]);
  });

  test.each([
    ["packages/x/README.md", "a README of more than three lines"],
    ["packages/x/src/index.ts", "src/index.ts"],
    ["packages/x/test/x.test.ts", "test/*.test.ts"],
    ["packages/x/turbo.json", "turbo.json with its tag"],
  ])("a package without %s is found", (path, part) => {
    const rest = Object.fromEntries(Object.entries(whole).filter(([name]) => name !== path));

    expect(found(tidy.packageParts, rest)).toEqual([`packages/x: lacks ${part}`]);
  });

  test("a README that only repeats the description is found", () => {
    const tree = { ...whole, "packages/x/README.md": "# x\n\nWhat it is.\n" };

    expect(found(tidy.packageParts, tree)).toEqual(["packages/x: lacks a README of more than three lines"]);
  });

  test("private tooling without a README owes its tag only", () => {
    const tree = { "tooling/x/package.json": '{ "private": true, "exports": { ".": "./x.js" } }' };

    expect(found(tidy.packageParts, tree)).toEqual(["tooling/x: lacks turbo.json with its tag"]);
  });
});

describe("tasks", () => {
  const lint = "node ../../tooling/dev/task.mjs lint";
  const short = "node ../../tooling/dev/task.mjs test:short";
  const tree = (scripts: object, file = "test/x.test.ts") => ({
    "packages/x/package.json": JSON.stringify({ scripts }),
    [`packages/x/${file}`]: "",
  });

  test("a new package is told the scripts that it lacks", () => {
    expect(found(tidy.tasks, tree({ lint: "oxlint src" }))).toEqual([
      `packages/x/package.json: lacks the script "lint": "${lint}"`,
      `packages/x/package.json: lacks the script "test:short": "${short}"`,
    ]);
  });

  test("a package needs only the scripts that would find files", () => {
    expect(found(tidy.tasks, tree({ lint, "test:short": short }))).toEqual([]);
    expect(found(tidy.tasks, tree({ lint }, "test/x.long.test.ts"))).toEqual([]);
    expect(found(tidy.tasks, tree({}, "base.json"))).toEqual([]);
  });
});

describe("publishing", () => {
  const staged = {
    name: "x",
    version: "1.2.3",
    publishConfig: { directory: "node_modules/.staged", linkDirectory: false },
    scripts: { prepack: "node ../../tooling/dev/dist/release/stage.js" },
  };
  const foundIn = (manifest: object, other: object = { private: true }): readonly string[] =>
    found(tidy.publishing, {
      "package.json": '{ "version": "1.2.3" }',
      ".changeset/config.json": '{ "fixed": [["holdfast", "x"]] }',
      "packages/x/package.json": JSON.stringify(manifest),
      "packages/y/package.json": JSON.stringify(other),
    });

  test("a package outside the fixed group has its own version, and must be pinned", () => {
    const other = { ...staged, name: "y", version: "0.1.0" };
    expect(foundIn({ ...staged, dependencies: { y: "workspace:*" } }, other)).toEqual([]);
    expect(foundIn({ ...staged, dependencies: { y: "workspace:^" } }, other)).toEqual([
      expect.stringContaining("packages/y/package.json: a patch would not release holdfast"),
    ]);
  });

  test("a staged package and a private one pass", () => {
    expect([foundIn(staged), foundIn({ private: true })]).toEqual([[], []]);
  });

  test.each([
    ["version", { version: "1.2.4" }],
    ["publishConfig", { publishConfig: { directory: "node_modules/.staged" } }],
    ["scripts.prepack", { scripts: {} }],
  ])("a package with another %s is found", (field, change) => {
    expect(foundIn({ ...staged, ...change })).toEqual([
      expect.stringContaining(`package.json: ${field} must be `),
    ]);
  });
});

describe("public face", () => {
  const path = "packages/x/src/index.ts";

  test("re-exports of every form pass, comments between them too", () => {
    const text = `/* What it is. */
export * from "./a.ts";
export { type A, b } from "./b.ts"; // two
export type { C } from "./c.ts";
export * as d from "./d.ts";
`;

    expect(found(tidy.publicFace, { [path]: text })).toEqual([]);
  });

  test("a declaration is found where it stands", () => {
    const text = 'export * from "./a.ts";\n\nexport const b = 1;\n';

    expect(found(tidy.publicFace, { [path]: text })).toEqual([
      `${path}:3: is no re-export: index.ts only re-exports`,
    ]);
  });
});

describe("projects", () => {
  test("a project that the root does not name, itself or by its tests, is found", () => {
    const tree = {
      "tsconfig.json": '{ "references": [{ "path": "./packages/a/test" }, { "path": "./packages/c" }] }',
      "packages/a/tsconfig.json": "{}",
      "packages/a/test/tsconfig.json": "{}",
      "packages/b/tsconfig.json": "{}",
      "packages/c/tsconfig.json": "{}",
      "packages/c/test/tsconfig.json": "{}",
    };

    expect(found(tidy.projects, tree)).toEqual([
      "tsconfig.json: does not name ./packages/b, so nobody builds it",
      "tsconfig.json: does not name ./packages/c/test, so nobody builds it",
    ]);
  });
});

describe("root package", () => {
  const manifest =
    '{ "name": "x", "dependencies": { "@a/a": "1.0.0", "b": "2.0.0" }, "devDependencies": { "c": "3.0.0" } }';
  const whole = {
    "package.json": manifest,
    "package-lock.json": `{ "packages": { "": ${manifest} } }`,
    "apps/node/package.json":
      '{ "name": "x", "dependencies": { "@a/a": "catalog:", "@holdfast/d": "workspace:^" } }',
    "packages/d/package.json": '{ "name": "@holdfast/d", "dependencies": { "b": "catalog:" } }',
    "pnpm-workspace.yaml": 'packages: [apps/*]\ncatalog:\n  "@a/a": 1.0.0\n  b: 2.0.0\n  c: 3.0.0\n',
  };

  const misplaced = '"b" belongs either in dependencies or, if it is bundled, in devDependencies';

  test("what all packages need passes, in versions of the catalog", () => {
    expect(found(tidy.rootPackage, whole)).toEqual([]);
  });

  test.each([
    ["name", '"name": "x"', '"name": "y"', 'name is not that of apps/node/package.json: "x"'],
    ["version", "3.0.0", "3.0.1", "has c 3.0.1, the catalog 3.0.0"],
    ["dependency that is missing", ', "b": "2.0.0"', "", misplaced],
    ["library that is both installed and bundled", '"c": "3.0.0"', '"b": "2.0.0"', misplaced],
    [
      "dependency that nobody needs",
      '"b": "2.0.0"',
      '"b": "2.0.0", "c": "3.0.0"',
      "dependencies name c, which no installed package needs",
    ],
  ])("a %s is found", (_, from, to, message) => {
    const changed = manifest.replace(from, to);
    const tree = {
      ...whole,
      "package.json": changed,
      "package-lock.json": `{ "packages": { "": ${changed} } }`,
    };

    expect(found(tidy.rootPackage, tree)).toEqual([`package.json: ${message}`]);
  });

  test("a lockfile of npm that lags behind is found", () => {
    const tree = {
      ...whole,
      "package-lock.json": `{ "packages": { "": ${manifest.replace("2.0.0", "2.0.1")} } }`,
    };

    expect(found(tidy.rootPackage, tree)).toEqual([
      "package.json: dependencies differ from package-lock.json: run npm install --package-lock-only",
    ]);
  });
});

describe("storage order", () => {
  test("downward imports pass", () => {
    expect(
      found(tidy.storageOrder, {
        "packages/item-store/src/a.ts": 'import { Manifest } from "@holdfast/compaction";',
        "packages/compaction/src/b.ts": 'import { BTree } from "@holdfast/btree";',
      }),
    ).toEqual([]);
  });

  test.each([
    ["segment", "compaction"],
    ["alloc-extent", "compaction"],
    ["compaction", "item-store"],
  ])("%s importing %s is found", (importer, imported) => {
    const path = `packages/${importer}/src/a.ts`;

    expect(found(tidy.storageOrder, { [path]: `\nimport { A } from "@holdfast/${imported}";` })).toEqual([
      `${path}:2: ${importer} may not import ${imported}: it stands no lower`,
    ]);
  });

  test("a dependency in package.json counts as an import", () => {
    const tree = {
      "packages/btree/package.json":
        '{ "name": "@holdfast/btree", "dependencies": { "@holdfast/segment": "" } }',
    };

    expect(found(tidy.storageOrder, tree)).toHaveLength(1);
  });
});

describe("listeners of signals", () => {
  const text = 'signal.addEventListener("abort", cancel);';

  test("one is found, wherever a package adds it", () => {
    expect(found(tidy.abortListeners, { "packages/x/src/a.ts": text, "apps/x/src/b.ts": text })).toHaveLength(
      2,
    );
  });

  test("tests, and the place that is there for them, may have some", () => {
    const files = {
      "packages/x/test/a.test.ts": text,
      "packages/environment/src/concurrency/on-abort.ts": text,
    };

    expect(found(tidy.abortListeners, files)).toEqual([]);
  });
});

describe("byte copies", () => {
  test("slice() without bounds is found in what people install, and nowhere else", () => {
    const text = "a;\nconst own = body.slice();\nconst part = body.slice(1, 2);";

    expect(found(tidy.byteCopies, { "packages/x/src/a.ts": text, "packages/x/test/a.ts": text })).toEqual([
      "packages/x/src/a.ts:2: slice() of a Buffer is no copy: use copyBytes of environment",
    ]);
  });
});

describe("late imports", () => {
  test("are found in the library, unless they load a module of Node.js", () => {
    const text =
      'await import("node:tls");\nawait import("./b.ts");\ndb.import(a);\ncreateRequire(url)("c");';
    const paths = ["packages/x/src/a.ts", "packages/x/test/a.ts", "apps/node/src/cli/a.ts"];

    expect(found(tidy.lateImports, Object.fromEntries(paths.map((path) => [path, text])))).toEqual([
      "packages/x/src/a.ts:2: a running program may be unable to load a file: import it statically",
      "packages/x/src/a.ts:4: a running program may be unable to load a file: import it statically",
    ]);
  });
});

describe("workplace", () => {
  test.each([
    ["", "home", "ada", "volume"].join("/"),
    ["", "work", "main"].join("/"),
    ["C:", "Users", "ada"].join("\\"),
    `  tarball: ${["https:", "", "mirror.example", "x.tgz"].join("/")}`,
    ["https:", "", "registry.example", "x"].join("/"),
  ])("%s is found", (text) => {
    expect(found(tidy.workplace, { "a.md": `at\n${text}\n` })).toEqual([
      expect.stringMatching(/^a\.md:2: names /),
    ]);
  });

  test("relative paths and temporary folders pass", () => {
    const text = "packages/home/x ../work/y /tmp/holdfast /dev/vdb https://example.org/home/z";

    expect(found(tidy.workplace, { "a.md": text })).toEqual([]);
  });
});

describe("links", () => {
  test("links to files, folders, anchors and the web pass; a dead one is found", () => {
    const text = "# A\n[b](b.md#x) [c](../packages/x/) [d](#d) [e](https://example.org)\n[f](gone.md)\n";

    expect(found(tidy.links, { "docs/a.md": text, "docs/b.md": "# B\n", "packages/x/a.ts": "" })).toEqual([
      "docs/a.md:3: links to gone.md, which is not there",
    ]);
  });
});

describe("catalogues", () => {
  test("an error code that the page lacks is found, and a row whose code is gone", () => {
    const tree = {
      "packages/x/src/a.ts":
        '// "ERR_HOLDFAST_COMMENT"\nthrow new A("ERR_HOLDFAST_ONE", "ERR_HOLDFAST_TWO");',
      "docs/reference/errors.md": "| `ERR_HOLDFAST_ONE` | x |\n| `ERR_HOLDFAST_OLD` | x |\n",
    };

    expect(found(tidy.errorCodes, tree)).toEqual([
      "packages/x/src/a.ts:2: ERR_HOLDFAST_TWO is not in docs/reference/errors.md",
      "docs/reference/errors.md:2: ERR_HOLDFAST_OLD is in no source any more",
    ]);
  });

  test("a log event that the page lacks is found, in a union of types too", () => {
    const tree = {
      "apps/x/src/a.ts":
        'log.info({ event: "role.won" }, "won");\nfunction tell(event: "role.up" | "role.down"): void {}',
      "docs/reference/logs.md": "| `role.won` | x |\n| `role.up` | x |\n",
    };

    expect(found(tidy.logEvents, tree)).toEqual([
      "apps/x/src/a.ts:2: role.down is not in docs/reference/logs.md",
    ]);
  });

  test("an event may have its row in the internals, and that row must not outlive it", () => {
    const tree = {
      "apps/x/src/a.ts": 'log.debug({ event: "role.won" });',
      "docs/internals/log-events.md": "| `role.won` | x |\n| `role.up` | x |\n",
    };

    expect(found(tidy.logEvents, tree)).toEqual([
      "docs/internals/log-events.md:2: role.up is in no source any more",
    ]);
  });

  test("a command that the page lacks is found", () => {
    const tree = {
      "apps/node/src/cli/program.ts": 'p.command("mkfs").option("--size <size>", "x"); p.command("grow");',
      "docs/reference/command-line.md": "`holdfast mkfs URL `, `holdfast growth`\n",
    };

    expect(found(tidy.commandLine, tree)).toEqual([
      "apps/node/src/cli/program.ts:1: grow is not in docs/reference/command-line.md",
    ]);
  });
});

describe("patient times", () => {
  const path = "packages/x/test/x.test.ts";
  const raw = 'import { open } from "../src/index.ts";';

  test.each([
    ["open", raw],
    ["openVolume", 'import {\n  makeVolume,\n  openVolume as join,\n} from "../src/index.ts";'],
    ["HoldfastLevel", 'import { HoldfastLevel } from "../src/index.ts";'],
  ])("a test that imports %s without a reason is found", (name, text) => {
    expect(found(tidy.patientTimes, { [path]: text })).toEqual([
      expect.stringContaining(`${path}:1: ${name} has the default times`),
    ]);
  });

  test.each([
    `${raw}\nuseDefaultTimes();`,
    `// Without patient times: no member starts.\n${raw}`,
    'import { open } from "node:fs/promises";',
    'import { type HoldfastLevel, openOrigin } from "../src/index.ts";',
  ])("%j passes", (text) => {
    expect(found(tidy.patientTimes, { [path]: text })).toEqual([]);
  });
});
