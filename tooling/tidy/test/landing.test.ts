/* The shares that landings choose, held against the checks that the repository has. */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { changedSinceRelease } from "../src/ci/changes.ts";
import { findChecks } from "../src/ci/checks.ts";
import {
  CHANGED_SECONDS,
  chooseLanding,
  ELECTION_INPUTS,
  type Landing,
  OWNERSHIP_INPUTS,
  OWNERSHIP_MODEL,
} from "../src/ci/landing.ts";
import { secondsOf } from "../src/ci/shares.ts";
import { readTree, REPOSITORY_ROOT } from "../src/tree.ts";

const ROOT = fileURLToPath(REPOSITORY_ROOT);
const files = readTree();
const texts = new Map(files.map(({ path, text }) => [path, text]));
const checks = findChecks(files);
const COMMITS = Array.from({ length: 100 }, (_, index) => hash("sha1", String(index)).slice(0, 8));
const landingsAfter = (...changed: string[]): Landing[] =>
  COMMITS.map((commit) => chooseLanding(checks, commit, changed));
const landings = landingsAfter();

test("the shares together cover each file in which Vitest can find a long test", () => {
  const long = listedByVitest("--config", "tooling/vitest/workspace.config.ts").filter(
    ({ path }) => path.endsWith(".long.test.ts") || /\btags\b/.test(texts.get(path) ?? ""),
  );
  const covered = new Set(landings.flatMap(({ longFiles, fixtureFiles }) => longFiles.concat(fixtureFiles)));

  expect(covered).toEqual(new Set(long.map(({ path }) => path)));
  // The simulated files are a step of their own, and a step without a test fails.
  const simulated = long.filter(({ project }) => project === "simulated");
  expect(landings.filter(({ longFiles }) => !simulated.some(({ path }) => longFiles.includes(path)))).toEqual(
    [],
  );
});

test("the shares together cover each real fault", () => {
  const faults = listedByVitest("--root", "tooling/real-faults").map(({ path }) => path);

  expect(new Set(landings.flatMap(({ faultFiles }) => faultFiles))).toEqual(new Set(faults));
});

test("the shares together cover each way to install", () => {
  const ways = texts.get("tooling/dev/src/try-installs.ts")?.match(/(?<=\bname: ")[^"]+/g);

  expect(new Set(landings.map(({ wayToInstall }) => wayToInstall))).toEqual(new Set(ways));
});

test("each landing opens the fixtures of the newest release and of one other, and the shares together open all", () => {
  // The one volume of 0.1.0 is opened by an ordinary long test.
  const releases = readdirSync(join(ROOT, "apps/node/test/fixtures")).filter(
    (name) => /^\d/.test(name) && name !== "0.1.0",
  );
  const newest = releases.toSorted((a, b) => a.localeCompare(b, "en", { numeric: true })).at(-1);
  const patterns = landings.map(({ fixtureNames }) => new RegExp(fixtureNames));

  const opened = patterns.map((names) =>
    releases.filter((one) => names.test(`a folder of release ${one} opens`)),
  );

  expect(opened.filter((some) => some.length !== 2 || !some.includes(newest ?? ""))).toEqual([]);
  expect(new Set(opened.flat())).toEqual(new Set(releases));
  expect(patterns.filter((names) => !names.test("a backup of format 6 is restored"))).toEqual([]);
});

test("no share of the long files or of the real faults takes much more than its part of the time", () => {
  const faultSeconds = landings.map(({ faultFiles }) =>
    secondsOf(checks.faultFiles.filter(({ path }) => faultFiles.includes(path))),
  );

  expect(Math.max(...landings.map(longSecondsOf))).toBeLessThan(0.3 * secondsOf(checks.longFiles));
  expect(Math.max(...faultSeconds)).toBeLessThan(0.45 * secondsOf(checks.faultFiles));
});

test("a few changed long files run in each landing", () => {
  const changed = checks.longFiles
    .filter(({ seconds }) => seconds < 30)
    .slice(0, 8)
    .map(({ path }) => path);

  for (const { longFiles } of landingsAfter(...changed))
    expect(longFiles).toEqual(expect.arrayContaining(changed));
});

test("changed long files take turns if they would pass the time, and leave the commit's share in place", () => {
  const changed = checks.longFiles.map(({ path }) => path).filter((path) => path !== OWNERSHIP_MODEL);
  const slowestSeconds = Math.max(CHANGED_SECONDS, ...checks.longFiles.map(({ seconds }) => seconds));

  for (const commit of COMMITS.slice(0, 10)) {
    const [plain, busy] = [chooseLanding(checks, commit, []), chooseLanding(checks, commit, changed)];
    const addedSeconds = longSecondsOf(busy) - longSecondsOf(plain);
    expect(busy.longFiles).toEqual(expect.arrayContaining([...plain.longFiles]));
    expect(addedSeconds).toBeGreaterThan(0);
    expect(addedSeconds).toBeLessThan(1.1 * slowestSeconds);
  }
});

test("each commit has seeds of its own", () => {
  expect(new Set(landings.map(({ firstSeed }) => firstSeed)).size).toBe(COMMITS.length);
});

test("the election's model runs only after a change of its files", () => {
  const program = "tooling/model/check-election.mjs";
  const models = texts.get(program)?.match(/(?<=new URL\("\.\.\/\.\.\/)[^"]+/g) ?? [];

  expect(models).not.toEqual([]);
  expect([program, ...models].filter((path) => !ELECTION_INPUTS.test(path))).toEqual([]);
  expect(landingsAfter(program).every(({ hasElectionModel }) => hasElectionModel)).toBe(true);
  expect(landingsAfter("README.md").some(({ hasElectionModel }) => hasElectionModel)).toBe(false);
});

test("the model of a backup's owners runs after a change of any file that it loads from its package", () => {
  const inputs = new Set([OWNERSHIP_MODEL]);
  for (const path of inputs)
    for (const [, name = ""] of texts.get(path)?.matchAll(/^import (?!type )[^;]*"(\.[^"]+)";/gm) ?? [])
      inputs.add(posix.join(path, "..", name));

  expect([...inputs].filter((path) => !OWNERSHIP_INPUTS.test(path))).toEqual([]);
  expect(inputs).toContain("packages/backup/src/sending/standing.ts");
  for (const { longFiles } of landingsAfter("packages/backup/src/sending/standing.ts"))
    expect(longFiles).toContain(OWNERSHIP_MODEL);
});

test("changes since the last release are found without tags, and are unknown in a shallow clone", () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-changes-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const git = (...args: string[]): string =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@localhost", ...args], {
      cwd: folder,
      encoding: "utf8",
    });
  const commit = (written: Record<string, string>): void => {
    for (const [name, text] of Object.entries(written)) writeFileSync(join(folder, name), text);
    git("add", "--all");
    git("commit", "--quiet", "--message=A change");
  };
  const root = pathToFileURL(`${folder}/`);
  git("init", "--quiet");
  mkdirSync(join(folder, ".ci"));
  commit({ kept: "1", committed: "1", edited: "1" });
  commit({ ".ci/last-release": git("rev-parse", "HEAD"), committed: "2" });
  for (const name of ["edited", "new"]) writeFileSync(join(folder, name), "2");

  expect(changedSinceRelease(root)).toEqual([".ci/last-release", "committed", "edited", "new"]);

  git("clone", "--quiet", "--depth=1", root.href, "shallow");

  expect(changedSinceRelease(new URL("shallow/", root))).toBeUndefined();
});

function longSecondsOf({ longFiles }: Landing): number {
  return secondsOf(checks.longFiles.filter(({ path }) => longFiles.includes(path)));
}

function listedByVitest(
  ...options: string[]
): { readonly path: string; readonly project?: string | undefined }[] {
  const words = ["node_modules/vitest/vitest.mjs", "list", "--filesOnly", ...options, "--json"];
  const listed: { readonly file: string; readonly projectName?: string }[] = JSON.parse(
    execFileSync(process.execPath, words, { cwd: ROOT, encoding: "utf8" }),
  );
  return listed.map(({ file, projectName }) => ({ path: relative(ROOT, file), project: projectName }));
}
