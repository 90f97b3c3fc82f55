/*
 * Open: what a small database costs before any load, beside better-sqlite3 and lmdb. Each figure is of a new process.
 */
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import { type Program, startProgram } from "../programs.ts";
import { type Measure, measureRow, type Row } from "../contest.ts";
import { withDirectory } from "../scratch.ts";

/** Work of the suite. */
export interface OpenSizes {
  readonly rounds: number;
  /** The pause between the last write and the look at an idle process, and the length of that look. */
  readonly settleMs: number;
  readonly idleMs: number;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

/** A store, and the path of its module. */
interface Side {
  readonly kind: string;
  readonly module: string;
}

interface Started {
  readonly child: Program;
  readonly ms: number;
  readonly processorMs: number;
}

interface Idle {
  readonly us: number;
  readonly bytes: number;
}

/** The unit of `st_blocks`. */
const SECTOR_BYTES = 512;

/** Measures the rows. */
export function measureOpen(sizes: OpenSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const command = sizes.command ?? (await installPackage(directory));
    const ours = { kind: "holdfast", module: moduleBeside(command) };
    const peers = [
      ...(sizes.hasSqlite ? [{ kind: "better-sqlite3", module: sqliteModule() }] : []),
      { kind: "lmdb", module: fileURLToPath(import.meta.resolve("lmdb")) },
    ];
    const idle = idleOf(sizes);
    const contests: readonly (readonly [string, string, number, (side: Side) => Promise<number>])[] = [
      ["new folder: start to first put", "ms", sizes.rounds, async (side) => (await first(side)).ms],
      [
        "new folder: processor time for it",
        "ms",
        sizes.rounds,
        async (side) => (await first(side)).processorMs,
      ],
      ["existing folder: start to first put", "ms", sizes.rounds, async (side) => (await later(side)).ms],
      ["200 keys: size on disk", "KiB", 1, sizeKiB],
      ["idle: writes", "bytes/s", 1, async (side) => ((await idle(side)).bytes * 1000) / sizes.idleMs],
      ["idle: processor time", "% of a core", 1, async (side) => (await idle(side)).us / sizes.idleMs / 10],
    ];
    const rows: Row[] = [];
    for (const [row, unit, runs, measure] of contests) {
      const others = peers.map((side): [string, Measure] => [side.kind, () => measure(side)]);
      const sides = { ours: () => measure(ours), peers: Object.fromEntries(others) };
      rows.push(await measureRow({ row, unit, runs, isLowerBetter: true, ...sides }));
    }
    return rows;
  });
}

async function start({ kind, module }: Side, folder: string): Promise<Started> {
  const startMs = performance.now();
  const { child, greeting } = await startProgram("open/store-process.js", [kind, module, folder]);
  return { child, ms: performance.now() - startMs, processorMs: Number(greeting) / 1000 };
}

async function startAndStop(side: Side, folder: string): Promise<Started> {
  const started = await start(side, folder);
  await started.child.stop("disconnect");
  return started;
}

function first(side: Side): Promise<Started> {
  return withDirectory((directory) => startAndStop(side, join(directory, "data")));
}

function later(side: Side): Promise<Started> {
  return withDirectory(async (directory) => {
    await startAndStop(side, join(directory, "data"));
    return await startAndStop(side, join(directory, "data"));
  });
}

function sizeKiB(side: Side): Promise<number> {
  return withDirectory(async (directory) => {
    const folder = join(directory, "data");
    const { child } = await start(side, folder);
    await child.ask("fill 199").finally(() => child.stop("disconnect"));
    const files = await Promise.all((await readdir(folder)).map((name) => stat(join(folder, name))));
    return files.reduce((sum, { blocks }) => sum + blocks * SECTOR_BYTES, 0) / 1024;
  });
}

/** Each side is looked at once, for both rows. */
function idleOf({ settleMs, idleMs }: OpenSizes): (side: Side) => Promise<Idle> {
  const seen = new Map<Side, Promise<Idle>>();
  const look = (side: Side): Promise<Idle> =>
    withDirectory(async (directory) => {
      const { child } = await start(side, join(directory, "data"));
      await sleep(settleMs);
      return JSON.parse(await child.ask(`idle ${idleMs}`).finally(() => child.stop("disconnect"))) as Idle;
    });
  return (side) => {
    const idle = seen.get(side) ?? look(side);
    seen.set(side, idle);
    return idle;
  };
}
