/*
 * `npm run soak -- cluster SITE`. It exits with 0 without violations, 1 with some, 2 if it cannot start, and 130 after an interruption.
 */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { interruption } from "./interruption.ts";
import { obstacleTo } from "./needs.ts";
import { textOf } from "./report.ts";
import { runCluster } from "./run-cluster.ts";
import { SITES } from "./sites/sites.ts";

/** A day. */
const MINUTES_MAX = 1440;

const SEED_MAX = 2 ** 32 - 1;

const { values, positionals } = parse();
const plan = positionals.length === 1 ? SITES.get(positionals.join()) : undefined;
if (plan === undefined) refuse(`name one site: ${[...SITES.keys()].join(", ")}`);
const minutes = Number(values.minutes);
if (!(minutes > 0 && minutes <= MINUTES_MAX)) refuse(`--minutes must be more than 0, at most ${MINUTES_MAX}`);
const seed = Number(values.seed);
if (!/^\d+$/.test(values.seed) || seed > SEED_MAX)
  refuse(`--seed must be a whole number from 0 to ${SEED_MAX}`);
const obstacle = obstacleTo(plan.programs);
if (obstacle !== undefined) refuse(obstacle);

const signal = interruption();
try {
  console.error(`seed ${seed}`);
  const report = await runCluster(plan, {
    durationMs: 60_000 * minutes,
    seed,
    only: values.only,
    isPlanted: values.plant,
    signal,
    onProgress: (text) => console.error(text),
  });
  console.log(values.json ? JSON.stringify(report) : textOf(report));
  process.exitCode = report.violations.length === 0 ? 0 : 1;
} catch (error) {
  if (!signal.aborted || error instanceof AggregateError) throw error;
  console.error("interrupted; the cluster is removed");
  process.exitCode = 130;
}

function parse() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        minutes: { type: "string", default: "10" },
        seed: { type: "string", default: String(randomInt(SEED_MAX)) },
        only: { type: "string", default: "" },
        plant: { type: "boolean", default: false },
        json: { type: "boolean", default: false },
      },
    });
  } catch (error) {
    return refuse(error instanceof Error ? error.message : String(error));
  }
}

function refuse(text: string): never {
  console.error(text);
  process.exit(2);
}
