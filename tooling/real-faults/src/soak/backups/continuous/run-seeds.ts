/* Runs the seeds of a drill of the continuous backup, and prints the report. */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { messageOf } from "@holdfast/environment/internal";
import type { Plugin } from "rolldown";
import { bundleActor } from "../../../filling/bundle-actor.ts";
import type { Cast } from "./service.ts";

export interface SeedOptions extends Cast {
  readonly seed: number;
  readonly directory: string;
  /** Adds a line to the transcript. */
  readonly note: (text: string) => void;
  /** Notes an event, and counts it for the report. */
  readonly count: (event: string) => void;
}

const PROGRAM = fileURLToPath(new URL("service-process.js", import.meta.url));

export async function runSeeds(
  values: Readonly<{ seed: string; count: string; checkout?: string }>,
  drill: (options: SeedOptions) => Promise<void>,
): Promise<void> {
  const [firstSeed, seedsCount] = [Number(values.seed), Number(values.count)];
  if (!(Number.isInteger(firstSeed) && seedsCount >= 1))
    throw new Error("--seed and --count take positive numbers");
  const root = await mkdtemp(join(tmpdir(), "holdfast-drill-"));
  const plugins = values.checkout === undefined ? [] : [packagesOf(values.checkout)];
  const cast: Cast = { program: await bundleActor(root, PROGRAM, plugins), actors: new Map() };
  const tally = new Map<string, number>();
  let failedCount = 0;
  try {
    for (let seed = firstSeed; seed < firstSeed + seedsCount; seed += 1) await runSeed(seed);
  } finally {
    await killActors(cast);
    await rm(root, { recursive: true });
  }
  for (const event of [...tally.keys()].sort()) console.log(`${event}: ${tally.get(event)}`);
  console.log(`${seedsCount - failedCount} passed, ${failedCount} failed`);
  if (failedCount > 0) process.exitCode = 1;

  async function runSeed(seed: number): Promise<void> {
    const directory = join(root, String(seed));
    await mkdir(directory);
    const transcript: string[] = [];
    const note = (text: string): void => void transcript.push(`${Date.now()} ${text}`);
    const count = (event: string): void => {
      note(event);
      tally.set(event, (tally.get(event) ?? 0) + 1);
    };
    try {
      await drill({ ...cast, seed, directory, note, count });
      console.log(`seed ${seed} passed`);
    } catch (error) {
      failedCount += 1;
      console.log(`${transcript.join("\n")}\nseed ${seed} FAILED: ${messageOf(error)}`);
      await killActors(cast);
    }
    await rm(directory, { recursive: true, maxRetries: 3 });
  }
}

/** Takes Holdfast from another built checkout. */
function packagesOf(checkout: string): Plugin {
  const folder = fileURLToPath(new URL(".", import.meta.url));
  return {
    name: "packages-of-checkout",
    resolveId(name, importer) {
      if (importer?.startsWith(folder) !== true || !/^@?holdfast/.test(name)) return undefined;
      return this.resolve(name, resolve(checkout, "apps/node/package.json"));
    },
  };
}

async function killActors({ actors }: Cast): Promise<void> {
  await Promise.all(Array.from(actors.values(), (actor) => actor.kill()));
}
