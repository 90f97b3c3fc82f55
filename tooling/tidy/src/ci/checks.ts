/* Finds the checks that the repository has, so that a new one joins the shares by itself. */
import { execFileSync } from "node:child_process";
import { REPOSITORY_ROOT, type SourceFile } from "../tree.ts";
import type { Checks } from "./landing.ts";
import type { TimedFile } from "./shares.ts";

const DURATIONS = "tooling/vitest/slow-files.json";

/** The table of durations begins at 10 s. */
const UNRECORDED_SECONDS = 4;

const FAULT_FILE = /^tooling\/real-faults\/test\//;
const FIXTURE_FILE = /^apps\/node\/test\/.*\/released-[^/]+$/;
const FIXTURE_RELEASE = /(?<=^apps\/node\/test\/fixtures\/)\d[^/]*(?=\/)/;

/** The checks among these files of the repository. */
export function findChecks(files: readonly SourceFile[]): Checks {
  const durations: Record<"long" | "faults", Record<string, number>> = JSON.parse(
    files.find(({ path }) => path === DURATIONS)?.text ?? "",
  );
  const timed = (kind: "long" | "faults", { path }: SourceFile): TimedFile => ({
    path,
    seconds: durations[kind][path] ?? UNRECORDED_SECONDS,
  });
  const tests = files.filter(({ path }) => path.endsWith(".test.ts"));
  const long = tests.filter((file) => !FAULT_FILE.test(file.path) && mayHaveLongTests(file));
  const fixtureFiles = long.filter(({ path }) => FIXTURE_FILE.test(path));
  const releases = new Set(files.flatMap(({ path }) => FIXTURE_RELEASE.exec(path) ?? []));
  return {
    longFiles: long.filter((file) => !fixtureFiles.includes(file)).map((file) => timed("long", file)),
    fixtureFiles: fixtureFiles.map(({ path }) => path),
    releases: [...releases]
      .filter((release) => fixtureFiles.some(({ text }) => text.includes(`"${release}"`)))
      .toSorted((a, b) => a.localeCompare(b, "en", { numeric: true })),
    faultFiles: tests.filter(({ path }) => FAULT_FILE.test(path)).map((file) => timed("faults", file)),
    waysToInstall: listWaysToInstall(),
  };
}

/** `tooling/vitest/file-order.ts` loads the same files for `npm run test:long`. */
function mayHaveLongTests({ path, text }: SourceFile): boolean {
  return path.endsWith(".long.test.ts") || /\btags\b/.test(text);
}

function listWaysToInstall(): readonly string[] {
  const names = execFileSync(process.execPath, ["tooling/dev/dist/try-installs.js", "--list"], {
    cwd: REPOSITORY_ROOT,
    encoding: "utf8",
  });
  return names.trim().split("\n");
}
