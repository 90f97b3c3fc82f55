/* Load: the written bytes, memory and processor time of a process that fills a new folder, beside classic-level. */
import { fileURLToPath } from "node:url";
import { installPackage, moduleBeside } from "@holdfast/real-faults";
import { type Row, rowOf } from "../contest.ts";
import { startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Cost, Load } from "./load-process.ts";

/** Work of the suite. */
export interface LoadSizes {
  /** The size of each load, and how often it runs. */
  readonly loads: readonly { readonly megabytes: number; readonly rounds: number }[];
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

type Work = Pick<Load, "megabytes" | "order">;

const PEER = "classic-level";

/** Measures the rows. */
export function measureLoad(sizes: LoadSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const module = moduleBeside(sizes.command ?? (await installPackage(directory)));
    const peerModule = fileURLToPath(import.meta.resolve(PEER));
    const rows: Row[] = [];
    for (const order of ["random", "sorted"] as const)
      for (const { megabytes, rounds } of sizes.loads) {
        const work = { order, megabytes };
        const [ours, theirs]: [Cost[], Cost[]] = [[], []];
        for (let round = 0; round < rounds; round += 1) {
          ours.push(await costOf({ ...work, kind: "holdfast", module }));
          theirs.push(await costOf({ ...work, kind: PEER, module: peerModule }));
        }
        rows.push(...rowsOf(work, ours, theirs));
      }
    return rows;
  });
}

function costOf(load: Omit<Load, "folder">): Promise<Cost> {
  return withDirectory(async (folder) => {
    const { child, greeting } = await startProgram("load/load-process.js", [
      JSON.stringify({ ...load, folder }),
    ]);
    await child.stop("disconnect");
    return JSON.parse(greeting) as Cost;
  });
}

function rowsOf({ order, megabytes }: Work, ours: readonly Cost[], theirs: readonly Cost[]): readonly Row[] {
  const title = `${megabytes.toLocaleString("en")} MB, ${order} keys`;
  const times = (bytes: number): number => bytes / 1e6 / megabytes;
  const compared = (name: string, unit: string, of: (cost: Cost) => number): Row =>
    rowOf({ row: `${title}: ${name}`, unit, isLowerBetter: true }, ours.map(of), { [PEER]: theirs.map(of) });
  const written = (cause: string, measureBytes: (cost: Cost) => number): Row =>
    rowOf(
      { row: `${title}: written, ${cause}`, unit: "times", isLowerBetter: true },
      ours.map((cost) => times(measureBytes(cost))),
      {},
    );
  return [
    compared("memory", "MiB", ({ peakBytes }) => peakBytes / 2 ** 20),
    compared("processor time", "ms", ({ processorMs }) => processorMs),
    compared("written", "times", ({ writtenBytes }) => times(writtenBytes)),
    ...[...new Set(ours.flatMap(({ causes }) => Object.keys(causes)))]
      .toSorted()
      .map((cause) => written(cause, ({ causes }) => causes[cause] ?? 0)),
    written("creating and closing", ({ causes, writtenBytes }) =>
      Object.values(causes).reduce((rest, bytes) => rest - bytes, writtenBytes),
    ),
  ];
}
