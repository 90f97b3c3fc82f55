/*
 * npm run versions -- [--steps N] [--seed FIRST]
 */
import { parseArgs } from "node:util";
import { integerIn } from "@holdfast/environment";
import { ModelRun, RUN_STEPS } from "./model-run.ts";

const { values } = parseArgs({
  options: { steps: { type: "string", default: "2000000" }, seed: { type: "string", default: "1" } },
});
for (const [name, text] of Object.entries(values)) integerIn(1, 2 ** 31)(`--${name}`, Number(text));
const first = Number(values.seed);
const runCount = Math.ceil(Number(values.steps) / RUN_STEPS);

for (let seed = first; seed < first + runCount; seed += 1) {
  try {
    await new ModelRun(seed).run();
  } catch (cause) {
    throw new Error(`failed: npm run versions -- --seed ${seed} --steps ${RUN_STEPS}`, { cause });
  }
}
process.stdout.write(`${runCount * RUN_STEPS} steps from seed ${first}: no difference\n`);
