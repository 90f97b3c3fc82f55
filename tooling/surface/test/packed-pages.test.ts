/*
 * The pages as they are packed: each relative link leads to a file and a heading of its own package. `npm run installs` checks the same in
 * real installations.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  contentProblems,
  deadLinks,
  isTemporaryClone,
  packedRootFiles,
  rewritePages,
  unlinkUnpacked,
  writeReadme,
} from "@holdfast/dev";
import { afterEach, beforeEach, expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const PACKAGES = readdirSync(join(ROOT, "packages"))
  .map((name) => `packages/${name}`)
  .filter((path) => existsSync(join(ROOT, path, "package.json")));

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-pages-"));
});

afterEach(() => rmSync(folder, { recursive: true }));

function write(files: Readonly<Record<string, string>>): void {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
}

test("the pages of holdfast are for its users, and have no dead link or anchor", () => {
  const files = packedRootFiles();
  for (const file of files) cpSync(join(ROOT, file), join(folder, file));

  rewritePages(folder, files);

  expect(files).toEqual(
    expect.arrayContaining(["docs/guide/start.md", "apps/node/README.md", "examples/cron/cron.mjs"]),
  );
  expect(contentProblems(folder)).toEqual([]);
});

test("a package that is too large, has an internal page or the README of a clone is refused", () => {
  write({
    "README.md": "    npm install git+file:///x\n    npm start\n",
    "docs/internals/a.md": "",
    code: "",
  });
  truncateSync(join(folder, "code"), 14_000_000);

  expect(contentProblems(folder)).toEqual([
    expect.stringContaining("more than 14000000"),
    "docs/internals/a.md is an internal page",
    "README.md needs a clone for: npm install git+file:///x",
    "README.md needs a clone for: npm start",
    "README.md lacks: npm install holdfast",
  ]);
});

test.each(PACKAGES)("the pages of %s have no dead link or anchor", (path) => {
  symlinkSync(join(ROOT, path, "src"), join(folder, "src"), "junction");

  writeReadme(path, folder);

  expect(deadLinks(folder)).toEqual([]);
});

test("a missing file, a missing heading and a path out of the package are dead; code and the web are not looked at", () => {
  write({
    "README.md": [
      "# Top",
      "[a](docs/a.md#the-open-call) [b](docs/a.md#twice-1) [c](#top) [d](docs/) [e](https://example.org/x) `[f](gone)`",
      "```\n[g](gone)\n# Comment\n```",
      "[h](src/a.ts) [i](docs/a.md#gone) [j](#comment) [k](..)",
    ].join("\n\n"),
    "docs/a.md": "# The `open` call?\n\n## Twice\n\n## Twice\n",
  });

  expect(deadLinks(folder)).toEqual(
    ["src/a.ts", "docs/a.md#gone", "#comment", ".."].map((link) => `README.md links to ${link}`),
  );
});

test("a link to a file that is not packed becomes text with the path of that file", () => {
  write({
    "docs/a.md": "[`a.ts`](../src/a.ts), [the probe](../src/b.ts#L1), [kept](../docs/#x), `[code](gone)`",
    "src/a.ts": "",
  });

  unlinkUnpacked(folder, ["docs/a.md"]);

  expect(readFileSync(join(folder, "docs/a.md"), "utf8")).toBe(
    "`src/a.ts`, the probe (`src/b.ts`), [kept](../docs/#x), `[code](gone)`",
  );
});

test.each([
  ["/srv/.npm/_cacache/tmp/git-cloneAb12Cd/", true],
  ["C:\\npm-cache\\_cacache\\tmp\\git-cloneAb12Cd\\", true],
  ["/srv/pnpm/store/v10/tmp/_tmp_4711_0a1b2c/", true],
  ["/srv/holdfast/", false],
  ["/tmp/git-clone1/", false],
])("the build may rewrite the pages in %s: %s", (path, isTemporary) => {
  expect(isTemporaryClone(path)).toBe(isTemporary);
});
