/* For `.ci/run`: `main.js LOG STATUS` prints a step's counts as `PASSED FAILED SKIPPED`, and its complaints to standard error. */
import { readFileSync } from "node:fs";
import { REPOSITORY_ROOT } from "../tree.ts";
import { parseAllowedSkips, tallyStep } from "./tally.ts";

const [log = "", status] = process.argv.slice(2);
const allowed = parseAllowedSkips(readFileSync(new URL(".ci/allowed-skips", REPOSITORY_ROOT), "utf8"));
const { passed, failed, skipped, complaints } = tallyStep(readFileSync(log, "utf8"), Number(status), allowed);
for (const complaint of complaints) process.stderr.write(`FAIL ${complaint}\n`);
process.stdout.write(`${passed} ${failed} ${skipped}\n`);
