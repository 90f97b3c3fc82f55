/*
 * Features: what counts, ids, expiry, opening and bulk work on jobs cost beside better-sqlite3, and how that grows.
 *
 * Each store and size has a new process in each round.
 */
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import type { Side } from "../side.ts";
import { type Row, rowOf } from "../contest.ts";
import { startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Costs, FeatureRun } from "./features-process.ts";

/** Work of the suite. */
export interface FeaturesSizes extends Pick<FeatureRun, "quietMs"> {
  /** The smaller number of items, a multiple of 200. The larger one is ten times that. */
  readonly count: number;
  readonly rounds: number;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

interface Sample extends Pick<Side, "kind" | "count"> {
  readonly costs: Costs;
}

const PEER = "better-sqlite3";

/** The most that a step may grow for ten times the size. It stands in its row as a peer. */
const LIMIT = "the limit";
const GROWTH_MAX = 15;

/** Measures the rows. */
export function measureFeatures(sizes: FeaturesSizes): Promise<readonly Row[]> {
  const { count: small, rounds, hasSqlite, quietMs, command } = sizes;
  const counts = [small, 10 * small] as const;
  return withDirectory(async (directory) => {
    const stores: Omit<FeatureRun, "folder" | "count">[] = [
      { kind: "holdfast", module: moduleBeside(command ?? (await installPackage(directory))), quietMs },
    ];
    // SQLite has no background work to wait for.
    if (hasSqlite) stores.push({ kind: PEER, module: sqliteModule(), quietMs: 0 });
    const samples: Sample[] = [];
    for (let round = 0; round < rounds; round += 1)
      for (const count of counts)
        for (const store of stores) samples.push(await sampleOf({ ...store, count }));
    return Object.keys(samples[0]?.costs ?? {}).flatMap((title) => rowsOf(title, samples, counts));
  });
}

function sampleOf(run: Omit<FeatureRun, "folder">): Promise<Sample> {
  return withDirectory(async (folder) => {
    const { child, greeting } = await startProgram("features/features-process.js", [
      JSON.stringify({ ...run, folder }),
    ]);
    await child.stop("disconnect");
    return { kind: run.kind, count: run.count, costs: JSON.parse(greeting) };
  });
}

function rowsOf(title: string, samples: readonly Sample[], [small, large]: readonly [number, number]): Row[] {
  const figures = (kind: Side["kind"], count: number): number[] =>
    samples.flatMap((one) => (one.kind === kind && one.count === count ? (one.costs[title] ?? []) : []));
  const growths = figures("holdfast", large).map(
    (figure, round) => figure / (figures("holdfast", small)[round] ?? Number.NaN),
  );
  return [
    ...[small, large].map((count) =>
      rowOf(
        { row: `size ${count.toLocaleString("en")}: ${title}`, unit: "ms", isLowerBetter: true },
        figures("holdfast", count),
        figures(PEER, count).length === 0 ? {} : { [PEER]: figures(PEER, count) },
      ),
    ),
    rowOf({ row: `growth: ${title}`, unit: "times", isLowerBetter: true, goals: { [LIMIT]: 1 } }, growths, {
      [LIMIT]: growths.map(() => GROWTH_MAX),
    }),
  ];
}
