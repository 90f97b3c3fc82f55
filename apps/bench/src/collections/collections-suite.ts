/*
 * Collections: records with two indexes at two sizes, beside better-sqlite3.
 *
 * One process fills a store, a second builds its indexes, and a third makes the calls. Each round visits both stores at both sizes, so the
 * growth from one size to the other holds on a noisy machine.
 */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import { type Row, rowOf } from "../contest.ts";
import { type Program, startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Task } from "./store-process.ts";
import type { Side } from "./stores.ts";
import { PAGE_LENGTH } from "./users.ts";

/** Work of the suite. */
export interface CollectionsSizes {
  readonly counts: readonly [small: number, large: number];
  /** How often each store is filled and gets its indexes. The calls use the last one. */
  readonly buildRounds: number;
  readonly rounds: number;
  /** The calls of each kind in one round. */
  readonly callsCount: number;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

interface Sample extends Side {
  readonly task: Task;
  readonly figure: number;
}

const PEER = "better-sqlite3";

/** The floors stand in their rows as a peer of this name. */
const LIMIT = "the limit";
const GROWTH_MAX = 2;
const BUILD_MIB_MAX = 400;

const CALLS = [
  ["find", "unique look-up"],
  ["page", `page of ${PAGE_LENGTH}`],
  ["put", "put"],
] as const;

/** Measures the rows. */
export function measureCollections(sizes: CollectionsSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const stores: Pick<Side, "kind" | "module">[] = [
      { kind: "holdfast", module: moduleBeside(sizes.command ?? (await installPackage(directory))) },
    ];
    if (sizes.hasSqlite) stores.push({ kind: PEER, module: sqliteModule() });
    const sides: Side[] = [];
    for (const store of stores)
      for (const count of sizes.counts)
        sides.push({ ...store, count, folder: await mkdtemp(join(directory, "users-")) });
    const builds: Sample[] = [];
    for (let round = 0; round < sizes.buildRounds; round += 1)
      for (const side of sides) {
        await rm(side.folder, { recursive: true });
        await mkdir(side.folder);
        await runTasks([side], ["fill"], sizes);
        builds.push(...(await runTasks([side], ["build", "memory"], sizes)));
      }
    const rounds = Array.from({ length: 1 + sizes.rounds }, () => CALLS.map(([task]) => task));
    const calls = await runTasks(sides, rounds.flat(), sizes);
    // The first round compiles the code.
    return rowsOf([...builds, ...calls.slice(CALLS.length * sides.length)], sizes);
  });
}

/** Starts a process for each side. They do each task in turns. */
async function runTasks(
  sides: readonly Side[],
  tasks: readonly Task[],
  { callsCount }: CollectionsSizes,
): Promise<readonly Sample[]> {
  const children = new Map<Side, Program>();
  try {
    for (const side of sides) {
      const words = [JSON.stringify(side), String(callsCount)];
      children.set(side, (await startProgram("collections/store-process.js", words)).child);
    }
    const samples: Sample[] = [];
    for (const task of tasks)
      for (const [side, child] of children)
        samples.push({ ...side, task, figure: Number(await child.ask(task)) });
    return samples;
  } finally {
    for (const child of children.values()) await child.stop("disconnect");
  }
}

function rowsOf(samples: readonly Sample[], { counts, hasSqlite }: CollectionsSizes): readonly Row[] {
  const [small, large] = counts;
  const figures = (task: Task, count: number, kind: Side["kind"] = "holdfast"): number[] =>
    samples
      .filter((one) => one.task === task && one.count === count && one.kind === kind)
      .map(({ figure }) => figure);
  const compared = (task: Task, title: string, unit: string): Row[] =>
    counts.map((count) =>
      rowOf(
        { row: `${title}, ${count.toLocaleString("en")} records`, unit, isLowerBetter: true },
        figures(task, count),
        hasSqlite ? { [PEER]: figures(task, count, PEER) } : {},
      ),
    );
  const growth = (task: Task): number[] =>
    figures(task, large).map((figure, round) => figure / (figures(task, small)[round] ?? Number.NaN));
  return [
    ...CALLS.flatMap(([task, title]) => [
      ...compared(task, title, "µs"),
      limited({ row: `${title}, growth`, unit: "times" }, growth(task), GROWTH_MAX),
    ]),
    ...compared("build", "build of both indexes", "ms"),
    ...compared("memory", "memory of the build", "MiB"),
    limited({ row: "memory of the larger build", unit: "MiB" }, figures("memory", large), BUILD_MIB_MAX),
  ];
}

function limited(head: Pick<Row, "row" | "unit">, ours: readonly number[], limit: number): Row {
  return rowOf({ ...head, isLowerBetter: true, goals: { [LIMIT]: 1 } }, ours, {
    [LIMIT]: ours.map(() => limit),
  });
}
