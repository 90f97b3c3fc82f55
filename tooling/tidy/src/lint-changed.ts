/*
 * Lints the packages that have changed since they last passed, or depend on one that has. The linter checks all types again and keeps
 * nothing itself. `tsc -b` must have run.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { lintFingerprints } from "./lint-fingerprints.ts";
import { REPOSITORY_ROOT } from "./tree.ts";

const ROOT = fileURLToPath(REPOSITORY_ROOT);
const LINTER = join(ROOT, "node_modules/.bin/oxlint");

/** One line for each fingerprint that has passed. A damaged line only matches nothing. */
const PASSED = join(ROOT, "node_modules/.cache/lint-passed.txt");

const files = execFileSync(LINTER, ["--debug", "files"], { cwd: ROOT, encoding: "utf8" }).trim().split("\n");
const fingerprints = lintFingerprints(ROOT, files);
const passed = new Set(existsSync(PASSED) ? readFileSync(PASSED, "utf8").split("\n") : []);
const changed = [...fingerprints].filter(([, hash]) => !passed.has(hash)).map(([folder]) => folder);

console.log(`lint: ${changed.length} of ${fingerprints.size} folders have changed or depend on a change`);
if (changed.length > 0) {
  const { status, error } = spawnSync(LINTER, ["--deny-warnings", ...changed], {
    cwd: ROOT,
    stdio: "inherit",
    // Its type checker is written in Go, and by default spends much of its time collecting garbage.
    env: { GOGC: "400", ...process.env },
  });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(1);
  mkdirSync(dirname(PASSED), { recursive: true });
  writeFileSync(PASSED, [...fingerprints.values()].join("\n"));
}
