/* Batches: the time and the disk that three loads into a new folder take, beside better-sqlite3. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import { type Row, rowOf } from "../contest.ts";
import { startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Batches } from "./batches-process.ts";

/** Work of the suite. */
export interface BatchesSizes {
  readonly batchesCount: number;
  readonly rounds: number;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

interface Cost {
  readonly ms: number;
  readonly MiB: number;
}

const PEER = "better-sqlite3";

const LOADS = [
  ["items", { batchLength: 1000, textBytes: 100, isIndexed: false }],
  ["records", { batchLength: 1000, textBytes: 100, isIndexed: true }],
  ["records of 50 kB", { batchLength: 40, textBytes: 50_000, isIndexed: true }],
] as const;

/** Measures the rows. */
export function measureBatches({
  batchesCount,
  rounds,
  hasSqlite,
  command,
}: BatchesSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const module = moduleBeside(command ?? (await installPackage(directory)));
    const rows: Row[] = [];
    for (const [name, shape] of LOADS) {
      const load = { batchesCount, ...shape };
      const [ours, theirs]: [Cost[], Cost[]] = [[], []];
      for (let round = 0; round < rounds; round += 1) {
        ours.push(await costOf({ ...load, kind: "holdfast", module }));
        if (hasSqlite) theirs.push(await costOf({ ...load, kind: PEER, module: sqliteModule() }));
      }
      const title = `${(batchesCount * shape.batchLength).toLocaleString("en")} ${name}`;
      const compared = (figure: string, unit: keyof Cost): Row =>
        rowOf(
          { row: `${title}: ${figure}`, unit, isLowerBetter: true },
          ours.map((cost) => cost[unit]),
          hasSqlite ? { [PEER]: theirs.map((cost) => cost[unit]) } : {},
        );
      rows.push(compared("time", "ms"), compared("disk", "MiB"));
    }
    return rows;
  });
}

function costOf(load: Omit<Batches, "folder">): Promise<Cost> {
  return withDirectory(async (folder) => {
    const { child, greeting } = await startProgram("batches/batches-process.js", [
      JSON.stringify({ ...load, folder }),
    ]);
    await child.stop("disconnect");
    const blocks = readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).blocks, 0);
    return { ms: Number(greeting), MiB: (512 * blocks) / 2 ** 20 };
  });
}
