/*
 * The tasks of `npm run check`, as Turbo plans them. A task that does not hash a file which it reads would pass from the cache after that file broke it.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readTree, REPOSITORY_ROOT, withoutComments } from "../src/tree.ts";

interface Task {
  readonly taskId: string;
  readonly task: string;
  readonly directory: string;
  readonly command: string;
  readonly hash: string;
  readonly inputs: Readonly<Record<string, string>>;
  readonly dependencies: readonly string[];
}

const ROOT = fileURLToPath(REPOSITORY_ROOT);
const files = readTree();

describe("the short tests of a package", () => {
  let tasks: ReadonlyMap<string, Task>;
  let suites: readonly { readonly task: Task; readonly path: string; readonly code: string }[];

  beforeAll(() => {
    const words = [join(ROOT, "node_modules/turbo/bin/turbo"), "run", "test:short"];
    tasks = new Map(plan(ROOT, words).map((task) => [task.taskId, task]));
    suites = [...tasks.values()]
      .filter((task) => task.task === "test:short" && runs(task))
      .flatMap((task) =>
        files
          .filter(
            ({ path }) =>
              path.startsWith(`${folderOf(task)}/test/`) && /(?<!\.long\.test)\.(?:ts|mjs)$/.test(path),
          )
          .map(({ path, text }) => ({ task, path, code: withoutComments(text) })),
      );
  });

  test("hash each file that they name by a relative path", () => {
    const known = new Set(files.map(({ path }) => path));
    const named = suites.flatMap(({ task, path, code }) =>
      Array.from(code.matchAll(/(?<=")\.\.\/[^"]+(?=")/g), ([relative]) => posix.join(path, "..", relative))
        .filter((target) => known.has(target) && !target.startsWith(`${folderOf(task)}/`))
        .map((target) => ({ task, path, target })),
    );

    expect(named).not.toEqual([]);
    expect(
      named
        .filter(({ task, target }) => !hashes(task, target))
        .map(
          ({ path, target }) => `${path} reads ${target}: add it to the inputs in the package's turbo.json`,
        ),
    ).toEqual([]);
  });

  test("hash the bundle if they can start it", () => {
    const starters = suites.filter(({ code }) => /\binject\("|from "@holdfast\/workplace"/.test(code));

    expect(starters).not.toEqual([]);
    expect(
      starters
        .filter(
          ({ task }) =>
            !hashes(task, "apps/node/src/main.ts") || !hashes(task, "packages/level/src/index.ts"),
        )
        .map(({ path }) => `${path}: depend on //#bundle in the package's turbo.json`),
    ).toEqual([]);
  });

  function hashes(task: Task, path: string): boolean {
    // The set grows during the loop.
    const reached = new Set([task]);
    for (const one of reached) {
      if (posix.relative(folderOf(one), path) in one.inputs) return true;
      for (const next of one.dependencies.flatMap((id) => tasks.get(id) ?? [])) reached.add(next);
    }
    return false;
  }
});

describe("in a copy of the manifests", { tags: "long" }, () => {
  /** These read all files. */
  const ALWAYS = ["build", "format", "tooling/mutants test:short", "tooling/tidy test:short"];
  const CHECK = [join(ROOT, "tooling/dev/check.mjs")];
  let copy: string;
  let before: readonly Task[];

  beforeAll(() => {
    copy = mkdtempSync(join(tmpdir(), "holdfast-check-"));
    for (const { path, text } of files)
      if (/(?:^|\/)(?:package|turbo)\.json$|^pnpm-|^\.gitignore$/.test(path)) write(path, text);
    git("init", "--initial-branch=main");
    commit();
    // All files are new, so this plan has all tasks.
    before = plan(copy, CHECK);
    git("add", "--all");
    commit();
  });

  afterAll(() => rmSync(copy, { recursive: true }));

  test("no change runs nothing", () => {
    expect(plan(copy, CHECK).filter(runs)).toEqual([]);
  });

  test.each(["src/a.ts", "test/world/a.ts", "test/stage.ts"])(
    "a change of %s reaches all dependents, and no dependency",
    (path) => {
      const run = runAfter(`packages/lock-server/${path}`);

      for (const folder of ["packages/lock-server", "packages/server", "packages/remote", "apps/node"])
        expect(run).toEqual(expect.arrayContaining([`${folder} lint`, `${folder} test:short`]));
      expect(run.filter((name) => /lock-protocol|btree/.test(name))).toEqual([]);
    },
  );

  test.each([
    ["packages/btree/test/a.test.ts", ["packages/btree lint", "packages/btree test:short"]],
    ["packages/btree/README.md", ["packages/btree test:short", ...readersOfPages()]],
    ["docs/internals/formats/btree.md", ["packages/btree test:short", ...readersOfPages()]],
    ["README.md", readersOfPages()],
  ])("a change of %s reaches no dependent", (path, names) => {
    expect(runAfter(path)).toEqual([...ALWAYS, ...names].toSorted());
  });

  test("a change of the command reaches the tests that start it, although they do not import it", () => {
    const run = runAfter("apps/node/src/cli/a.ts");

    expect(run).toContain("packages/fences test:short");
    expect(run).not.toContain("packages/fences lint");
  });

  test.each([
    [".oxlintrc.json", /lint/],
    ["tooling/vitest/patience.ts", /test:short/],
    ["tooling/tsconfig/base.json", /./],
  ])("a change of %s reaches each task that uses it", (path, kind) => {
    const users = before.filter((task) => runs(task) && kind.test(task.task)).map(nameOf);

    expect(users.length).toBeGreaterThan(40);
    expect(runAfter(path)).toEqual(expect.arrayContaining(users));
  });

  /** The tasks that are chosen, and that the cache does not answer. */
  function runAfter(path: string): readonly string[] {
    write(path, "{}");
    const chosen = plan(copy, CHECK).filter(runs);
    rmSync(join(copy, path));
    const cached = new Set(before.filter(({ task }) => task !== "build").map(({ hash }) => hash));
    return chosen
      .filter(({ hash }) => !cached.has(hash))
      .map(nameOf)
      .toSorted();
  }

  function write(path: string, text: string): void {
    mkdirSync(dirname(join(copy, path)), { recursive: true });
    writeFileSync(join(copy, path), text);
  }

  function commit(): void {
    const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    git(...author, "commit", "--allow-empty", "--no-gpg-sign", "--message=Step");
  }

  function git(...words: readonly string[]): void {
    execFileSync("git", words, { cwd: copy, stdio: "pipe" });
  }
});

function readersOfPages(): readonly string[] {
  return ["apps/bench", "tooling/examples", "tooling/surface"].map((folder) => `${folder} test:short`);
}

function plan(cwd: string, words: readonly string[]): readonly Task[] {
  const output = execFileSync(process.execPath, [...words, "--dry=json"], {
    cwd,
    // In a pull request, Turbo would compare with a branch that the copy lacks.
    env: { ...process.env, TURBO_SCM_BASE: "HEAD", TURBO_TELEMETRY_DISABLED: "1" },
    encoding: "utf8",
    maxBuffer: Infinity,
    stdio: "pipe",
  });
  return (JSON.parse(output) as { readonly tasks: readonly Task[] }).tasks;
}

function runs({ command }: Task): boolean {
  return command !== "<NONEXISTENT>";
}

function folderOf({ directory }: Task): string {
  return directory.replaceAll("\\", "/");
}

function nameOf(task: Task): string {
  return `${folderOf(task)} ${task.task}`.trim();
}
