/* For `.ci/run`: `choose.js COMMIT` prints the share of that commit as assignments of Bash. */
import { readTree, REPOSITORY_ROOT } from "../tree.ts";
import { changedSinceRelease } from "./changes.ts";
import { findChecks } from "./checks.ts";
import { chooseLanding } from "./landing.ts";

const [commit = ""] = process.argv.slice(2);
const files = readTree();
const changed = changedSinceRelease(REPOSITORY_ROOT);
if (changed === undefined)
  process.stderr.write("This clone lacks the last release, so each file counts as changed.\n");
const landing = chooseLanding(findChecks(files), commit, changed ?? files.map(({ path }) => path));

for (const [name, value] of Object.entries(landing)) {
  const words = [value].flat().map((word) => `'${String(word).replaceAll("'", String.raw`'\''`)}'`);
  process.stdout.write(`${name.replaceAll(/[A-Z]/g, "_$&").toLowerCase()}=(${words.join(" ")})\n`);
}
