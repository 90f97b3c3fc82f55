/* The real `.ci/run`, with its real choice and its real counting. Stand-ins take the place of the checks and of the tools. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { REPOSITORY_ROOT } from "../src/tree.ts";

const ROOT = fileURLToPath(REPOSITORY_ROOT);
const COMMIT = "0123abcd";

/** It notes its command line, and fails if that matches `$FAILING`. The programs of `.ci/run` itself run for real. */
const STAND_IN = `#!/usr/bin/env bash
line="\${0##*/} $*"
[[ $line == *ci/main.js* ]] || echo "$line" >>commands
[[ -n $FAILING && $line =~ $FAILING ]] && exit 1
[[ $line == *tooling/tidy/dist/ci/* ]] && cd "$ROOT" && PATH=$REAL_PATH exec "$NODE" "$@"
[[ $line == "git rev-parse HEAD" ]] && echo ${COMMIT.repeat(5)}
[[ -n $SKIPPING && $line =~ $SKIPPING ]] && printf 'SKIP 1 a test\\n0 passed, 0 failed, 1 skipped\\n'
exit 0`;

const TOOLS = `retry() { "$@"; }
install_debian_packages() { :; }
unpack_debian_command() { :; }
install_conda_command() { :; }
unpack_npm_command() { :; }`;

/** A part of the command of each step that a landing and a whole run have in common. */
const KINDS = [
  "tsc -b",
  "--members 3..5",
  "simulator/dist/main.js --jobs 1",
  "npm test",
  "--project=!simulated",
  "--project=simulated",
  "npm run tarballs",
  "lint-packages",
  "manual/main",
  "try-installs",
  "npm run fuzz",
  "npm run docs",
  "tooling/real-faults",
  "tooling/clusters",
  "npm run tour",
  "shop/main",
  "light/main",
  "memory/main",
  "try-site",
  "functions/main",
];

describe.skipIf(process.platform !== "linux")(".ci/run", () => {
  test("a landing runs a share of each kind of check, and prints the command that repeats it", async () => {
    const { status, output, lastLine, checks } = await run([]);
    const [, repeat = ""] = /: \.ci\/run (--share \w+)$/m.exec(output) ?? [];

    expect([status, lastLine]).toEqual([0, `${checks.length} passed, 0 failed`]);
    expect(KINDS.filter((kind) => checks.filter((line) => line.includes(kind)).length !== 1)).toEqual([]);
    expect(checks).toEqual(
      expect.arrayContaining(
        [
          /--seeds 60 --seed \d+ --twice 3 --members 3..5$/,
          /--project=!simulated \S+\.test\.ts /,
          /--project=simulated \S+ \S+\.test\.ts /,
          /released-folder\.long\.test\.ts .*--testNamePattern=\^/,
          /--root tooling\/real-faults \S+\.test\.ts /,
          /try-installs\.js p?npm, /,
        ].map((pattern) => expect.stringMatching(pattern)),
      ),
    );
    expect((await run(repeat.split(" "))).checks).toEqual(checks);
  });

  test("all runs each kind of check whole", async () => {
    const { status, checks } = await run(["all"]);

    expect(status).toBe(0);
    expect(
      [...KINDS, "check-election"].filter((kind) => !checks.some((line) => line.includes(kind))),
    ).toEqual([]);
    expect(checks.filter((line) => line.includes("simulator/dist/main.js --jobs 1"))).toHaveLength(7);
    expect(checks.filter((line) => /\.test\.ts|testNamePattern|try-installs\.js ./.test(line))).toEqual([]);
    expect(checks).toContainEqual(expect.stringContaining("--seeds 100 --require-coverage"));
  });

  test("a named step runs whole, and gets the words for Vitest", async () => {
    const { checks } = await run(["faults", "--", "kills"]);

    expect(checks).toEqual(["npx tsc -b", "npx vitest run --root tooling/real-faults kills"]);
  });

  test("a failure in any share counts, and the other checks still run", async () => {
    const { status, lastLine, checks } = await run([], {
      FAILING: "^np|^node (apps|tooling/(model|sim|status|dev/[dl]))",
    });

    expect(checks.length).toBeGreaterThan(KINDS.length);
    expect([status, lastLine]).toEqual([1, `0 passed, ${checks.length} failed`]);
  });

  test.for([
    ["long", { FAILING: "testNamePattern" }],
    ["simulator", { FAILING: "--jobs 1" }],
    ["installations", { FAILING: "try-installs" }],
    ["faults", { SKIPPING: "real-faults" }],
  ] as const)("the share of the step %s alone fails the run: %j", async ([step, trouble]) => {
    const { status, lastLine } = await run(["--share", COMMIT, step], trouble);

    expect([status, lastLine]).toEqual([1, expect.stringMatching(/^\d+ passed, 1 failed$/)]);
  });

  test("a landing fails if its share cannot be chosen", async () => {
    const { status, lastLine } = await run([], { FAILING: "choose" });

    expect([status, lastLine]).toEqual([1, "1 passed, 1 failed"]);
  });
});

interface Run {
  readonly status: number;
  readonly output: string;
  readonly lastLine: string | undefined;
  /** The commands of the steps, sorted. */
  readonly checks: readonly string[];
}

async function run(words: readonly string[], trouble: Record<string, string> = {}): Promise<Run> {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-ci-"));
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => rmSync(folder, { recursive: true }));
  for (const name of [".ci", "bin"]) mkdirSync(join(folder, name));
  copyFileSync(join(ROOT, ".ci/run"), join(folder, ".ci/run"));
  writeFileSync(join(folder, ".ci/tools"), TOOLS);
  for (const name of ["git", "node", "npm", "npx"])
    writeFileSync(join(folder, "bin", name), STAND_IN, { mode: 0o755 });
  // A step at idle priority would starve beside the other tests.
  writeFileSync(join(folder, "bin/chrt"), '#!/bin/sh\nshift 2\nexec "$@"', { mode: 0o755 });
  const { PATH = "" } = process.env;
  const env = { PATH: `${folder}/bin:${PATH}`, REAL_PATH: PATH, NODE: process.execPath, ROOT, ...trouble };

  const child = spawn("bash", [join(folder, ".ci/run"), ...words], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [output, [status]] = await Promise.all([text(child.stdout), once(child, "close")]);

  const commands = readFileSync(join(folder, "commands"), "utf8").split("\n").slice(0, -1);
  const checks = commands.filter((line) => !/^git |bootstrap\.mjs|choose\.js/.test(line));
  return {
    status,
    output,
    lastLine: output.trimEnd().split("\n").at(-1),
    checks: checks.map((line) => line.trim()).toSorted(),
  };
}
