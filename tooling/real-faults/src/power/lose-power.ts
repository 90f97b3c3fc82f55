/* One folder on ext4 loses power again and again, while three processes write to it. Each loss is judged. */
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@holdfast/memory-ports";
import { open } from "holdfast";
import { sharedNow } from "../crew.ts";
import { installPackage, moduleBeside } from "../install-package.ts";
import { MountedDisk } from "./mounted-disk.ts";
import { rebootDuringWriteBack } from "./partial-write-back.ts";
import { type PowerCounts, PowerJudge, type PowerNote } from "./power-judge.ts";
import { damageIn, remainsIn, volumeIn, type Work, Writers } from "./writers.ts";

type Pace = Pick<Work, "transactionPauseMs" | "durablePauseMs"> & { readonly leastMs: number };

/** A pause that outlasts a round. */
const NEVER_MS = 1e9;

/** The rounds take turns. Each durable call flushes for all processes, so only the last pace tests the periodic flush. */
const PACES: readonly Pace[] = [
  { transactionPauseMs: 10, durablePauseMs: 30, leastMs: 200 },
  { transactionPauseMs: 10, durablePauseMs: 400, leastMs: 500 },
  { transactionPauseMs: NEVER_MS, durablePauseMs: 400, leastMs: 500 },
  { transactionPauseMs: 10, durablePauseMs: NEVER_MS, leastMs: 500 },
  { transactionPauseMs: NEVER_MS, durablePauseMs: NEVER_MS, leastMs: 2500 },
];

/** Of each process in a round, so that a busy machine tests as much as an idle one. */
const CALLS_COUNT_MIN = 30;

/** A round lasts up to so much longer than its least time. */
const SPREAD_MS = 600;

/** In every fourth round one process is killed up to so long before the loss, which then meets the recovery. */
const RECOVERY_MS = 400;

/** How often the power goes, and how it is judged. */
export interface PowerOptions {
  /** The command of an installed package. By default the run bundles one. */
  readonly command?: string;
  readonly count: number;
  /** Chooses moments and pages. It does not repeat a run. */
  readonly seed: number;
  /** A relaxed write must survive if it is older than this. By default its age is not judged. */
  readonly lossMsMax?: number;
  /** No flush reaches the disk, so the run must fail. */
  readonly isPlanted?: boolean;
  /** Ends the run after the round under way. */
  readonly signal?: AbortSignal;
  readonly onLoss?: (result: PowerResult) => void;
}

/** Totals so far. The run ends with the first loss that has `faults`. */
export interface PowerResult extends Readonly<PowerCounts> {
  readonly losses: number;
  readonly gaps: number;
  readonly faults: readonly string[];
}

/** Leaves the disk, the last notes and the volume as the last loss left it in `directory`. */
export async function losePower(directory: string, options: PowerOptions): Promise<PowerResult> {
  const [random, judge] = [new SeededRandom(options.seed), new PowerJudge(options.lossMsMax)];
  const module = moduleBeside(options.command ?? (await installPackage(directory)));
  await using disk = await MountedDisk.make(directory);
  const folder = join(disk.path, "data");
  await (await open(folder)).close();
  if (options.isPlanted === true) await disk.ignoreFlushes();
  let result: PowerResult = { ...judge.counts, losses: 0, gaps: 0, faults: [] };
  for (;;)
    for (const { leastMs, ...pace } of PACES) {
      options.signal?.throwIfAborted();
      const round = result.losses;
      if (round === options.count || result.faults.length > 0) return result;
      await using writers = new Writers(join(directory, "notes"), {
        ...pace,
        module,
        folder,
        round,
        durability: "relaxed",
      });
      await writers.begin();
      await Promise.all([sleep(leastMs), writers.goOn(CALLS_COUNT_MIN, "any")]);
      await sleep(random.u32() % SPREAD_MS);
      if (round % 3 === 1) await writers.sprint();
      const faults = failuresIn(writers.notes());
      const { atMs, gaps } = await cut({ disk, writers, folder, round }, random);
      await copyFile(volumeIn(folder), join(directory, "after-the-loss.hf"));
      faults.push(...(await damageIn(folder)));
      faults.push(...judge.judge(writers.notes(), await remainsIn(folder), atMs));
      faults.push(...(await damageIn(folder)));
      result = { ...judge.counts, losses: round + 1, gaps: result.gaps + gaps, faults };
      options.onLoss?.(result);
    }
}

/** Every third loss meets requests that are under way. The others meet a write-back. */
async function cut(
  { disk, writers, folder, round }: { disk: MountedDisk; writers: Writers; folder: string; round: number },
  random: SeededRandom,
): Promise<{ readonly atMs: number; readonly gaps: number }> {
  // A killed process flushes no more, so the age of a write counts up to the first kill.
  const atMs = sharedNow();
  if (round % 4 === 3) {
    await writers.killOne(random.u32());
    await sleep(random.u32() % RECOVERY_MS);
  }
  const isSudden = round % 3 === 0;
  await Promise.all([isSudden ? disk.device.losePower() : undefined, writers.kill()]);
  if (!isSudden) return { atMs, gaps: await rebootDuringWriteBack(disk, volumeIn(folder), random) };
  await disk.reboot();
  return { atMs, gaps: 0 };
}

function failuresIn(notes: readonly PowerNote[]): string[] {
  return notes.flatMap((note) =>
    note.type === "failed" ? [`${note.call} failed before any fault: ${note.code}`] : [],
  );
}
