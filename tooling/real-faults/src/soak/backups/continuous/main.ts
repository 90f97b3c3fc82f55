/*
 * `npm run soak -- continuous-backups`: the drill of backups with the option `backup` (drill.ts).
 * A seed fixes the settings, the kill and each writer's choices. The order of concurrent events varies from run to run.
 */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { openBucket } from "@holdfast/backup";
import { messageOf } from "@holdfast/environment/internal";
import { bundleActor } from "../../../filling/bundle-actor.ts";
import type { Actor } from "./actor.ts";
import { Drill } from "./drill.ts";

const { values } = parseArgs({
  options: { seed: { type: "string", default: "1" }, count: { type: "string", default: "200" } },
});
const [firstSeed, seedsCount] = [Number(values.seed), Number(values.count)];
if (!(Number.isInteger(firstSeed) && seedsCount >= 1))
  throw new Error("--seed and --count take positive numbers");

const root = await mkdtemp(join(tmpdir(), "holdfast-drill-"));
const program = await bundleActor(root, fileURLToPath(new URL("service-process.js", import.meta.url)));
const actors = new Map<string, Actor>();
const tally = new Map<string, number>();
let failedCount = 0;
try {
  for (let seed = firstSeed; seed < firstSeed + seedsCount; seed += 1) await runSeed(seed);
} finally {
  await killActors();
  await rm(root, { recursive: true });
}
for (const event of [...tally.keys()].sort()) console.log(`${event}: ${tally.get(event)}`);
console.log(`${seedsCount - failedCount} passed, ${failedCount} failed`);
if (failedCount > 0) process.exitCode = 1;

async function runSeed(seed: number): Promise<void> {
  const directory = join(root, String(seed));
  await mkdir(directory);
  const folderBucket = await openBucket(join(directory, "bucket"));
  const transcript: string[] = [];
  const note = (text: string): void => void transcript.push(`${Date.now()} ${text}`);
  const count = (event: string): void => {
    note(event);
    tally.set(event, (tally.get(event) ?? 0) + 1);
  };
  try {
    await new Drill({ seed, program, actors, directory, folderBucket, note, count }).run();
    console.log(`seed ${seed} passed`);
  } catch (error) {
    failedCount += 1;
    console.log(`${transcript.join("\n")}\nseed ${seed} FAILED: ${messageOf(error)}`);
    await killActors();
  }
  await rm(directory, { recursive: true, maxRetries: 3 });
}

async function killActors(): Promise<void> {
  await Promise.all(Array.from(actors.values(), (actor) => actor.kill()));
}
