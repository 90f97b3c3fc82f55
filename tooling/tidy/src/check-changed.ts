/*
 * The lint and the short tests of `npm run check`, for the code that uncommitted changes reach. `tsc -b` must have run.
 *
 * Vitest follows imports only within a package, so all short tests of the direct dependents of a changed package run as well.
 */
import { execSync, spawnSync } from "node:child_process";
import { affectedFolders, directDependents } from "./dependents.ts";
import { readTree, REPOSITORY_ROOT } from "./tree.ts";

const VITEST =
  "vitest run --root . --config tooling/vitest/workspace.config.ts --tags-filter=!long --passWithNoTests";

const changedPaths = [
  "git diff -z --name-only --no-renames HEAD",
  "git ls-files -z --others --exclude-standard",
].flatMap((command) => execSync(command, { cwd: REPOSITORY_ROOT, encoding: "utf8" }).split("\0"));
const tree = readTree();
const dependents = directDependents(tree, changedPaths);
const affected = affectedFolders(tree, changedPaths);

if (affected.length > 0) {
  run(`oxlint --deny-warnings --no-error-on-unmatched-pattern ${affected.join(" ")}`);
  // Without folders, Vitest would transform all code of the repository to find the imports.
  run(`${VITEST} ${affected.join(" ")} --changed`);
}
if (dependents.length > 0) {
  console.log(`direct dependents: ${dependents.join(", ")}`);
  run(`${VITEST} ${dependents.map((folder) => `${folder}/test/`).join(" ")}`);
}

function run(command: string): void {
  if (spawnSync(command, { cwd: REPOSITORY_ROOT, stdio: "inherit", shell: true }).status !== 0)
    process.exit(1);
}
