/*
 * Two processes take one named lock from each other, beside PostgreSQL and Redis.
 *
 * A hand-over lasts from the call that releases the lock to the return of the other process's call. Turns in which a process follows itself
 * do not count.
 */
import { join } from "node:path";
import { makeVolume } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { measureRow, median, type Row } from "../contest.ts";
import { withPostgres } from "../peers/postgres.ts";
import { withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { LocksSizes } from "../sizes.ts";
import type { LOCKERS } from "./lockers.ts";

interface Target {
  readonly system: keyof typeof LOCKERS;
  readonly address: string;
}

/** What a process is to do. */
export interface Order extends Target {
  readonly count: number;
  readonly holdMs: number;
}

/** A time in which a process held the lock. */
export interface Turn {
  readonly pid: number;
  readonly fromUs: number;
  readonly untilUs: number;
}

interface Arena {
  /** A volume that a third process serves. */
  readonly servedUrl: string;
  readonly sizes: LocksSizes;
  readonly runs: number;
}

/** Turns without a pause are short, so a run has this many times more of them. */
const BUSY_FACTOR = 25;

const VOLUME_BYTES = 32n << 20n;

/** Measures the rows of hand-overs. */
export function measureHandOvers(arena: Arena): Promise<readonly Row[]> {
  if (!arena.sizes.hasPeers) return withDirectory((directory) => rowsOf(arena, directory, new Map()));
  return withPostgres((host) =>
    withRedis("memory", (_url, path) => {
      const peers = new Map<string, Target>();
      if (host !== undefined) peers.set("PostgreSQL advisory lock", { system: "postgres", address: host });
      if (path !== undefined) peers.set("Redis BLPOP", { system: "redis", address: path });
      return withDirectory((directory) => rowsOf(arena, directory, peers));
    }),
  );
}

async function rowsOf(
  { servedUrl, sizes, runs }: Arena,
  directory: string,
  peers: ReadonlyMap<string, Target>,
): Promise<readonly Row[]> {
  const url = join(directory, "pair.hf");
  await makeVolume(url, { sizeBytes: VOLUME_BYTES });
  const pair: Program[] = [];
  const rows: Row[] = [];
  const paces = {
    "back to back": { count: BUSY_FACTOR * sizes.handovers, holdMs: 0 },
    "held for 1 ms": { count: sizes.handovers, holdMs: 1 },
  };
  try {
    while (pair.length < 2) pair.push((await startProgram("locks/locker-process.js", [])).child);
    for (const [server, address] of Object.entries({ "one of them": url, "a third": servedUrl })) {
      for (const [name, pace] of Object.entries(paces)) {
        const measureOf = (target: Target) => () => handOverUs(pair, { ...target, ...pace });
        const row = await measureRow({
          row: `hand-over between two processes, ${server} serves, ${name}, p50`,
          unit: "µs",
          isLowerBetter: true,
          runs,
          ours: measureOf({ system: "holdfast", address }),
          peers: Object.fromEntries([...peers].map(([peer, target]) => [peer, measureOf(target)])),
          goals: Object.fromEntries([...peers].map(([peer]) => [peer, 1])),
        });
        rows.push(row);
      }
    }
    return rows;
  } finally {
    for (const child of pair.toReversed()) await child.stop("disconnect");
  }
}

async function handOverUs(pair: readonly Program[], order: Order): Promise<number> {
  // Both connect before either begins.
  for (const child of pair) await child.ask(JSON.stringify({ ...order, count: 1 }));
  const answers = await Promise.all(pair.map((child) => child.ask(JSON.stringify(order))));
  const turns = answers.flatMap((line): Turn[] => JSON.parse(line)).toSorted((a, b) => a.fromUs - b.fromUs);
  const gapsUs = turns.flatMap(({ pid, fromUs }, index) => {
    const before = turns[index - 1];
    return before === undefined || before.pid === pid ? [] : [fromUs - before.untilUs];
  });
  if (gapsUs.some((gapUs) => gapUs < 0))
    throw new Error(`two processes held the lock of ${order.system} at once`);
  // In a short run one process may finish before the other begins.
  return gapsUs.length > 0 ? median(gapsUs) : await handOverUs(pair, { ...order, count: 2 * order.count });
}
