/*
 * Level: `@holdfast/level` beside classic-level and lmdb, all with durable writes. Keys have 16 characters in random order, values 100.
 */
import { join } from "node:path";
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { type Program, startProgram } from "../programs.ts";
import { measureRow, ratePerSecond, type Row } from "../contest.ts";
import { withDirectory } from "../scratch.ts";
import { seededBytes } from "../seeded.ts";
import { type Database, openDatabase, type Put } from "./databases.ts";

/** Work of the level suite. */
export interface LevelSizes {
  readonly items: number;
  /** Puts of one writer in a run. */
  readonly singlePuts: number;
  readonly processes: number;
  readonly volumeBytes: bigint;
}

/** One row: `run` does `count` things, and says how many it has done. */
interface Work<Side> {
  readonly row: string;
  readonly unit?: string;
  readonly count: number;
  run(side: Side): Promise<number>;
}

const WRITERS = 64;

/** Measures the level rows. */
export function measureLevel(sizes: LevelSizes, runs: number): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const databases = new Map<string, Database>();
    const rows: Row[] = [];
    try {
      for (const name of ["holdfast", "classic-level", "lmdb"])
        databases.set(name, await openDatabase(name, join(directory, name), sizes.volumeBytes));
      for (const work of worksOf(sizes)) rows.push(await rowOf(work, databases, runs));
    } finally {
      for (const db of databases.values()) await db.close();
    }
    return [...rows, await processesRow(directory, sizes, runs)];
  });
}

function worksOf({ items: count, singlePuts }: LevelSizes): readonly Work<Database>[] {
  const random = new SeededRandom(count);
  const text = (length: number): string => seededBytes(random, length).toString("base64url").slice(0, length);
  const puts = Array.from({ length: count }, (): Put => ({
    type: "put",
    key: `item/${text(11)}`,
    value: text(100),
  }));
  const keys = puts.map(({ key }) => key);
  const [starts, crowd] = [keys.slice(0, count / 20), puts.slice(0, 16 * singlePuts)];
  return [
    {
      row: "put, batches of 1000",
      count,
      run: (db) => sumOf(partsOf(puts, 1000), (part) => db.batch(part).then(() => part.length)),
    },
    {
      row: "get, warm",
      count,
      run: (db) => sumOf(keys, async (key) => Number((await db.get(key)) !== undefined)),
    },
    {
      row: "getMany of 100",
      count,
      run: (db) => sumOf(partsOf(keys, 100), async (part) => (await db.getMany(part)).filter(Boolean).length),
    },
    { row: "iterate over all", count, run: (db) => db.count() },
    {
      row: "iterator over 10",
      unit: "ranges/s",
      count: starts.length,
      run: (db) => sumOf(starts, async (key) => Math.sign((await db.range(key, 10)).length)),
    },
    { row: "put, one at a time", count: singlePuts, run: (db) => putEach(db, puts.slice(0, singlePuts)) },
    {
      row: `put, ${WRITERS} at a time`,
      count: crowd.length,
      run(db) {
        const shared = crowd.values();
        return sumOf(
          Array.from({ length: WRITERS }, () => putEach(db, shared)),
          (writer) => writer,
        );
      },
    },
  ];
}

/** classic-level is missing here: it refuses a second process. */
async function processesRow(
  directory: string,
  { processes, singlePuts }: LevelSizes,
  runs: number,
): Promise<Row> {
  const sides = new Map<string, Program[]>([
    ["holdfast", []],
    ["lmdb", []],
  ]);
  try {
    for (const [name, children] of sides)
      while (children.length < processes)
        children.push((await startProgram("level/writer-process.js", [name, join(directory, name)])).child);
    const run = async (children: readonly Program[]): Promise<number> =>
      (await Promise.all(children.map((child) => child.ask(String(singlePuts))))).length * singlePuts;
    return await rowOf(
      { row: `put, ${processes} processes`, count: processes * singlePuts, run },
      sides,
      runs,
    );
  } finally {
    for (const child of [...sides.values()].flat()) await child.stop("disconnect");
  }
}

function rowOf<Side>(work: Work<Side>, sides: ReadonlyMap<string, Side>, runs: number): Promise<Row> {
  const { row, unit = "items/s", count } = work;
  const measure = (name: string, side: Side) => (): Promise<number> =>
    ratePerSecond(count, async () => {
      const done = await work.run(side);
      if (done !== count) throw new Error(`${row}: ${name} did ${done} of ${count}`);
    });
  const { holdfast: ours, ...peers } = Object.fromEntries(
    [...sides].map(([name, side]) => [name, measure(name, side)]),
  );
  if (ours === undefined) throw new Error("a row needs our side");
  return measureRow({ row, unit, isLowerBetter: false, runs, ours, peers });
}

function putEach(db: Database, puts: Iterable<Put>): Promise<number> {
  return sumOf(puts, ({ key, value }) => db.put(key, value).then(() => 1));
}

async function sumOf<T>(items: Iterable<T>, count: (item: T) => Promise<number>): Promise<number> {
  let sum = 0;
  for (const item of items) sum += await count(item);
  return sum;
}

function* partsOf<T>(items: readonly T[], size: number): Generator<T[]> {
  for (let from = 0; from < items.length; from += size) yield items.slice(from, from + size);
}
