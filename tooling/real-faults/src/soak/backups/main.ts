/*
 * `npm run soak -- backups`: each seed lives through some weeks of a service with one recipe of the manual (drill.ts).
 * A seed fixes the service's changes and the operator's choices. The exact place of a kill varies from run to run.
 */
import { moveTo } from "./moved-clock.ts";
import { mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "@holdfast/environment/internal";
import { installPackage } from "../../install-package.ts";
import { Drill } from "./drill.ts";
import { Shell } from "./shell.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    count: { type: "string", default: "200" },
    command: { type: "string" },
    "keep-datasets": { type: "boolean", default: false },
  },
});
const [firstSeed, count] = [Number(values.seed), Number(values.count)];
if (!(Number.isInteger(firstSeed) && count >= 1)) throw new Error("--seed and --count take positive numbers");

const directory = await mkdtemp(join(tmpdir(), "holdfast-drill-"));
const folder = join(directory, "work");
await mkdir(folder);
const shell = new Shell(folder, values.command ?? (await installPackage(directory)));
const tally = { restores: 0, advised: 0 };
let failedCount = 0;
try {
  for (let seed = firstSeed; seed < firstSeed + count; seed += 1) {
    moveTo(0);
    shell.transcript.length = 0;
    try {
      await new Drill({ seed, shell, tally, keepsDatasets: values["keep-datasets"] }).run();
      console.log(`seed ${seed} passed`);
    } catch (error) {
      failedCount += 1;
      console.log(`${shell.transcript.join("\n")}\nseed ${seed} FAILED: ${messageOf(error)}`);
    }
    for (const name of await readdir(folder)) await rm(join(folder, name), { recursive: true });
  }
} finally {
  await shell.close();
  await rm(directory, { recursive: true });
}
console.log(
  `${shell.killsCount} kills, ${tally.restores} restores, ${tally.advised} followed pieces of advice`,
);
console.log(`${count - failedCount} passed, ${failedCount} failed`);
if (failedCount > 0) process.exitCode = 1;
