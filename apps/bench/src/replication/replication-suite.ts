/*
 * Replication of real file systems, beside the tools that people use for it and the bare commands.
 */
import { programPath } from "../programs.ts";
import { obstacleToBtrfs, obstacleToZfs } from "@holdfast/file-systems";
import { type Measure, measureRow, type Row } from "../contest.ts";
import type { ReplicationSizes } from "../sizes.ts";
import type { Arena, LargeSource, Roots } from "./arena.ts";
import { openBtrfsArena } from "./btrfs-arena.ts";
import type { ReplicationCosts } from "./replicate-process.ts";
import { openZfsArena } from "./zfs-arena.ts";

const PROCESS = "replication/replicate-process.js";

/** We are to take at most half of the peer's time for many small steps. */
const SMALL_STEPS_GOAL = 2;

/** A stream of this part of the large one's length has to need about as much memory. */
const SHORT_PART = 1 / 8;

const MIB = 2 ** 20;

const FILE_SYSTEMS = {
  zfs: { obstacle: obstacleToZfs, open: openZfsArena },
  btrfs: { obstacle: obstacleToBtrfs, open: openBtrfsArena },
};

/** Measures the rows of each file system that this machine has. */
export async function measureReplication(sizes: ReplicationSizes): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const name of sizes.fileSystems) {
    const { obstacle, open } = FILE_SYSTEMS[name];
    const reason = obstacle();
    if (reason !== undefined) {
      process.stderr.write(`${name} is not measured: ${reason}\n`);
      continue;
    }
    const arena = await open(sizes.datasets, sizes.largeBytes);
    try {
      if (arena.peer === undefined) process.stderr.write(`${name} has no peer here: it is not installed\n`);
      rows.push(...(await smallRows(arena, sizes)), ...(await largeRows(arena, sizes)));
    } finally {
      await arena.close();
    }
  }
  return rows;
}

/** Both sides bring the same snapshots to a target of their own. The round that is not counted makes the first transfers. */
async function smallRows(arena: Arena, { datasets, rounds }: ReplicationSizes): Promise<readonly Row[]> {
  const { fileSystem, peer, roots } = arena;
  let snapshotsCount = 0;
  const ours =
    (expectedCount: number): Measure =>
    () =>
      timed(async () => expectCount((await replicateAnew(arena, roots)).snapshotsCount, expectedCount));
  const peers =
    peer === undefined
      ? {}
      : {
          [peer.name]: async () => {
            const durationMs = await timed(() => arena.run(peer.words));
            expectCount(await arena.countAtPeer(), snapshotsCount);
            return durationMs;
          },
        };
  const common = { unit: "ms", isLowerBetter: true, runs: rounds, peers };
  return [
    await measureRow({
      ...common,
      row: `${fileSystem}: ${datasets} datasets, a new snapshot of each`,
      before: async () => {
        await arena.addSnapshots();
        snapshotsCount += datasets;
      },
      ours: ours(datasets),
      goals: peer === undefined ? {} : { [peer.name]: SMALL_STEPS_GOAL },
    }),
    await measureRow({
      ...common,
      row: `${fileSystem}: ${datasets} datasets, nothing to do`,
      ours: ours(0),
    }),
  ];
}

async function largeRows(arena: Arena, { largeBytes, rounds }: ReplicationSizes): Promise<readonly Row[]> {
  const { fileSystem } = arena;
  const large = await arena.makeLarge("large", largeBytes);
  const short = await arena.makeLarge("short", largeBytes * SHORT_PART);
  const pipe = `${fileSystem} send | receive`;
  const memory =
    (source: LargeSource): Measure =>
    async () => {
      await source.clear();
      return (await replicateAnew(arena, source.roots)).memoryBytes / MIB;
    };
  const rate =
    (work: () => Promise<unknown>): Measure =>
    async () => {
      await large.clear();
      return ((largeBytes / MIB) * 1000) / (await timed(work));
    };
  return [
    await measureRow({
      row: `${fileSystem}: one stream of ${largeBytes / MIB} MiB`,
      unit: "MiB/s",
      isLowerBetter: false,
      runs: rounds,
      ours: rate(() => replicateAnew(arena, large.roots)),
      peers: { [pipe]: rate(() => arena.run(["sh", "-c", large.pipe])) },
      goals: { [pipe]: 1 },
    }),
    await measureRow({
      row: `${fileSystem}: memory for it`,
      unit: "MiB",
      isLowerBetter: true,
      runs: 1,
      ours: memory(large),
      peers: { [`for ${(largeBytes * SHORT_PART) / MIB} MiB`]: memory(short) },
    }),
  ];
}

async function replicateAnew(arena: Arena, { source, target }: Roots): Promise<ReplicationCosts> {
  return JSON.parse(
    await arena.run([process.execPath, programPath(PROCESS), arena.fileSystem, source, target]),
  ) as ReplicationCosts;
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

function expectCount(found: number, expected: number): void {
  if (found !== expected) throw new Error(`${found} snapshots arrived instead of ${expected}`);
}
