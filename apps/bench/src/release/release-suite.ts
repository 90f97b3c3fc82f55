/*
 * Releases: what the start of a program costs that migrates or indexes many records, beside better-sqlite3.
 *
 * Each start is a new process. In each round both stores are loaded anew, and take turns at each release.
 */
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import type { Side } from "../side.ts";
import { type Row, rowOf } from "../contest.ts";
import { startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Cost } from "./release-process.ts";
import { RELEASES } from "./tickets.ts";

/** Work of the suite. */
export interface ReleaseSizes {
  /** The number of tickets, a multiple of 200. */
  readonly count: number;
  readonly rounds: number;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

type Store = Omit<Side, "folder">;

interface Sample extends Cost, Pick<Side, "kind"> {
  readonly title: string;
}

const PEER = "better-sqlite3";

const FIGURES = [
  ["readyMs", "until ready", "ms"],
  ["processorMs", "processor time", "ms"],
  ["peakMiB", "peak memory", "MiB"],
] as const;

/** Measures the rows. */
export function measureRelease({ count, rounds, hasSqlite, command }: ReleaseSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const module = moduleBeside(command ?? (await installPackage(directory)));
    const stores: Store[] = [{ kind: "holdfast", module, count }];
    if (hasSqlite) stores.push({ kind: PEER, module: sqliteModule(), count });
    const samples: Sample[] = [];
    for (let round = 0; round < rounds; round += 1) samples.push(...(await runRound(stores)));
    return FIGURES.flatMap(([figure, name, unit]) =>
      RELEASES.slice(1).map(({ title }) => {
        const figures = (kind: Side["kind"]): number[] =>
          samples.filter((one) => one.title === title && one.kind === kind).map((one) => one[figure]);
        return rowOf(
          { row: `${name}: ${title}`, unit, isLowerBetter: true },
          figures("holdfast"),
          hasSqlite ? { [PEER]: figures(PEER) } : {},
        );
      }),
    );
  });
}

function runRound(stores: readonly Store[]): Promise<readonly Sample[]> {
  return withDirectory(async (directory) => {
    const sides: Side[] = [];
    for (const store of stores) sides.push({ ...store, folder: await mkdtemp(join(directory, "tickets-")) });
    const samples: Sample[] = [];
    for (const [at, { title }] of RELEASES.entries())
      for (const side of sides) {
        const words = [JSON.stringify(side), String(at)];
        const { child, greeting } = await startProgram("release/release-process.js", words);
        await child.stop("disconnect");
        const cost: Cost = JSON.parse(greeting);
        samples.push({ ...cost, kind: side.kind, title });
      }
    return samples;
  });
}
