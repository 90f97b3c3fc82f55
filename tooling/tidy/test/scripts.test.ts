/*
 * The scripts of the root, the table of long runs, and all that names them.
 */
import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { readTree, REPOSITORY_ROOT } from "../src/tree.ts";

const texts = new Map(readTree().map(({ path, text }) => [path, text]));
const scripts = Object.keys(JSON.parse(texts.get("package.json") ?? "").scripts);
const runs: Record<string, { readonly program: string; readonly options: string }> = JSON.parse(
  texts.get("tooling/dev/long-runs.json") ?? "",
);
const names = Object.keys(runs);

test("each file in tooling/vitest/slow-files.json is there", () => {
  const { short, long, faults } = JSON.parse(texts.get("tooling/vitest/slow-files.json") ?? "");

  expect(Object.keys({ ...short, ...long, ...faults }).filter((path) => !texts.has(path))).toEqual([]);
});

test("each script that a page or a source names is there", () => {
  expect(strangers(/npm run ([a-z][\w-]*(?::[a-z]+)?)/g, scripts)).toEqual([]);
});

test("each long run that a page or a source names is there", () => {
  expect(strangers(/npm run soak -- ([a-z][\w-]*)/g, names)).toEqual([]);
});

test.each(Object.entries(runs))("the long run %s has a program with the listed options", (_, run) => {
  const source = texts.get(run.program.replace("/dist/", "/src/").replace(/\.js$/, ".ts"));
  const options = run.options.match(/(?<=--)[a-z-]+/g) ?? [];

  expect(source).toBeDefined();
  expect(options.filter((option) => !new RegExp(`\\b${option}"?: \\{`).test(source ?? ""))).toEqual([]);
});

test("the page of long runs names each of them", () => {
  const [, section = ""] =
    /^## Long runs$([^]*?)^## /m.exec(texts.get("tooling/real-faults/README.md") ?? "") ?? [];

  expect(names.filter((name) => !section.includes(`\`${name}\``))).toEqual([]);
});

test("soak without a name lists the runs", () => {
  const { status, stdout } = soak();

  expect(status).toBe(0);
  expect(stdout.match(/^\S+$/gm)).toEqual(names);
});

test.each(["kils", "constructor"])("soak lists the runs and fails for the unknown name %s", (name) => {
  const { status, stderr } = soak(name);

  expect(status).toBe(2);
  expect(stderr.match(/^\S+$/gm)).toEqual(names);
  expect(stderr).toContain(`no run named "${name}"`);
});

test("soak describes one run for --help, and does not start it", () => {
  const { status, stdout } = soak("power", "--help");

  expect(status).toBe(0);
  expect(stdout).toMatch(/^power\n(?: {2}.+\n)+ {2}Needs: root.+\n {2}Takes: .+\n {2}Options: .+\n$/);
});

function soak(...args: readonly string[]) {
  return spawnSync(process.execPath, ["tooling/dev/soak.mjs", ...args], {
    cwd: REPOSITORY_ROOT,
    encoding: "utf8",
  });
}

/** Places where the group of `pattern` is none of `known`. */
function strangers(pattern: RegExp, known: readonly string[]): readonly string[] {
  const found = [...texts].flatMap(([path, text]) =>
    [...text.matchAll(pattern)].map(([, name = ""]) => ({ path, name })),
  );
  expect(found).not.toEqual([]);
  return found.filter(({ name }) => !known.includes(name)).map(({ path, name }) => `${path}: ${name}`);
}
