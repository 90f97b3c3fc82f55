/* The continuous backup: its cost to a service with 100 puts a second and to an idle one, and the time of a restore. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parsePiece } from "@holdfast/backup";
import { installPackage, moduleBeside } from "@holdfast/real-faults";
import { open } from "holdfast";
import { type Row, rowOf } from "../contest.ts";
import { quantileOf } from "../mixes/histogram.ts";
import { startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import { type Content, fill } from "./content.ts";
import { type Arrival, withCountingS3 } from "./counting-s3.ts";
import { type DaySizes, measureDay } from "./day.ts";
import type { Look, Order, Setting } from "./orders.ts";

/** Work of the suite. */
export interface BackupSizes {
  /** The first one is also measured without writes. */
  readonly contents: readonly Content[];
  /** Steps before the puts begin, so that a merge falls into the measured period. */
  readonly earlierStepsCount: number;
  readonly warmUpMs: number;
  readonly durationMs: number;
  /** The wait after the last put, and the length of the period that follows it. */
  readonly idleMs: number;
  readonly day: DaySizes;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

interface Period extends Look {
  readonly arrivals: readonly Arrival[];
}

interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly of: (period: Period) => number;
  /** True if the service without a backup has this figure too. */
  readonly isCompared?: true;
  readonly goals?: Row["goals"];
}

const WITHOUT = "no backup";

/** A backup that sends nothing for so long has failed. */
const STEP_WAIT_MS = 60_000;

const PROCESSOR: Figure = {
  name: "processor time",
  unit: "% of a core",
  isCompared: true,
  of: (period) => period.processorUs / period.elapsedMs / 10,
};

const BUSY_FIGURES: readonly Figure[] = [
  {
    name: "most lost with the disk",
    unit: "ms",
    of: ({ arrivals }) => Math.max(...stepsIn(arrivals).map(({ lostMs }) => lostMs)),
  },
  {
    name: "a change in the steps",
    unit: "bytes",
    of: ({ arrivals, putsCount }) => sizeInBytes(stepsIn(arrivals)) / putsCount,
  },
  {
    name: "sent, with merges",
    unit: "bytes/s",
    of: ({ arrivals, elapsedMs }) => (1000 * sizeInBytes(arrivals)) / elapsedMs,
  },
  {
    name: "requests, with merges",
    unit: "requests/s",
    of: ({ arrivals, elapsedMs }) => (1000 * arrivals.length) / elapsedMs,
  },
  PROCESSOR,
  {
    name: "median put",
    unit: "ms",
    isCompared: true,
    goals: { [WITHOUT]: 0.8 },
    of: ({ puts }) => quantileOf([puts], 0.5),
  },
  { name: "p99 of a put", unit: "ms", isCompared: true, of: ({ puts }) => quantileOf([puts], 0.99) },
];

const IDLE_FIGURES: readonly Figure[] = [
  {
    name: "requests, without the looks for questions",
    unit: "requests",
    of: ({ arrivals }) => arrivals.filter(({ key }) => !key.startsWith("talks/")).length,
  },
  {
    name: "wakes",
    unit: "wakes/s",
    isCompared: true,
    of: ({ wakesCount, elapsedMs }) => (1000 * wakesCount) / elapsedMs,
  },
];

/** Measures the rows of the suite `backup`. */
export function measureBackup(sizes: BackupSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const module = moduleBeside(sizes.command ?? (await installPackage(directory)));
    const rows: Row[] = [];
    for (const [index, content] of sizes.contents.entries()) {
      const folder = join(directory, `data-${index}`);
      const db = await open(folder);
      await fill(db, content).finally(() => db.close());
      const [setting, times] = [
        { ...content, module, folder },
        index === 0 ? sizes : { ...sizes, idleMs: 0 },
      ];
      const without = await serve({ ...setting, backup: undefined }, times, []);
      const ours = await withCountingS3((backup, arrivals) => serve({ ...setting, backup }, times, arrivals));
      const rowsOf = (title: string, period: "busy" | "idle", figures: readonly Figure[]): Row[] =>
        figures.map(({ name, of, isCompared, ...rest }) =>
          rowOf(
            { ...rest, row: `${title}: ${name}`, isLowerBetter: true },
            [of(ours[period])],
            isCompared ? { [WITHOUT]: [of(without[period])] } : {},
          ),
        );
      if (index === 0) rows.push(...rowsOf("idle", "idle", IDLE_FIGURES));
      rows.push(...rowsOf(titleOf(content), "busy", BUSY_FIGURES));
    }
    return [...rows, ...(await measureDay(sizes.day))];
  });
}

async function serve(
  setting: Setting,
  sizes: BackupSizes,
  arrivals: Arrival[],
): Promise<Record<"busy" | "idle", Period>> {
  const { child } = await startProgram("backup/writer-process.js", [JSON.stringify(setting)]);
  const ask = async (order: Order): Promise<Period> => ({
    ...(JSON.parse(await child.ask(order)) as Look),
    arrivals: arrivals.splice(0),
  });
  // A period from one step to another has as many puts as its steps have changes.
  const lookAtStep = (): Promise<Period> =>
    (setting.backup === undefined ? sleep(500) : nextStep(arrivals)).then(() => ask("look"));
  try {
    for (let count = 0; count < sizes.earlierStepsCount; count += 1) await ask("step");
    await ask("write");
    await sleep(sizes.warmUpMs).then(lookAtStep);
    const busy = await sleep(sizes.durationMs).then(lookAtStep);
    await ask("rest");
    await sleep(sizes.idleMs).then(() => ask("look"));
    return { busy, idle: await sleep(sizes.idleMs).then(() => ask("look")) };
  } finally {
    await child.stop("disconnect");
  }
}

async function nextStep(arrivals: readonly Arrival[]): Promise<void> {
  const [seenCount, signal] = [arrivals.length, AbortSignal.timeout(STEP_WAIT_MS)];
  while (stepsIn(arrivals.slice(seenCount)).length === 0) await sleep(20, undefined, { signal });
}

/** Until a step arrives, a restore gives the moment that it starts from. */
function stepsIn(arrivals: readonly Arrival[]): readonly (Arrival & { readonly lostMs: number })[] {
  return arrivals.flatMap((arrival) => {
    const from =
      arrival.sizeBytes > 0 && arrival.key.includes("/0/") ? parsePiece(arrival, "0")?.from : undefined;
    return from === undefined ? [] : { ...arrival, lostMs: arrival.atMs - from.timeMs };
  });
}

function sizeInBytes(arrivals: readonly Arrival[]): number {
  return arrivals.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function titleOf({ keysCount: keys, datasetsCount: datasets, objectsCount: objects }: Content): string {
  return Object.entries({ keys, datasets, objects })
    .flatMap(([name, count]) => (count === undefined ? [] : `${count.toLocaleString("en")} ${name}`))
    .join(", ");
}
