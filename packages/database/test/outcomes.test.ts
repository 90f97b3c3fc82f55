/* Calls that are under way when the others give their process up. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
// Without patient times: this member watches a program that is paused.
import { openVolume } from "@holdfast/volume-node";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { all, evictable, openHere } from "./stage.ts";

/** Counts in each way until it reads "end", and prints what it was told. Any other line makes it compute until a file of that name exists. */
const COUNTER = `
  import { existsSync } from "node:fs";
  import { createInterface } from "node:readline";
  const db = await open(folder, { volume: { timing: { courtesyMs: 0 } } });
  const own = "own" + process.pid;
  const mine = await db.dataset(own);
  const told = { own, shared: [], mine: [], moved: [], swapped: 0 };
  let isOver = false;
  const loop = async (step) => { while (!isOver) await step(); };
  const loops = Promise.all([
    loop(async () => told.shared.push(await db.increment("shared"))),
    loop(async () => told.mine.push(await mine.increment("count"))),
    loop(async () => told.moved.push(await mine.transaction(async (transaction) => {
      const next = ((await transaction.get("moved")) ?? 0) + 1;
      transaction.put("moved", next);
      return next;
    }))),
    loop(async () => {
      if (!(await mine.compareAndSet("swapped", told.swapped || undefined, told.swapped + 1))) throw new Error("not swapped");
      told.swapped += 1;
    }),
  ]);
  db.on("rejoined", () => console.log("rejoined"));
  console.log("ready");
  for await (const line of createInterface({ input: process.stdin })) {
    if (line === "end") break;
    while (!existsSync(line));
  }
  isOver = true;
  await loops;
  await db.close();
  console.log(JSON.stringify(told));
  process.exit(0);
`;

interface Told {
  readonly own: string;
  readonly shared: readonly number[];
  readonly mine: readonly number[];
  readonly moved: readonly number[];
  readonly swapped: number;
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

test(
  "counters are exact while processes are stopped or compute until they are evicted",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const programs: Program[] = [];
    // The first one serves.
    for (const _ of upTo(2)) {
      programs.push(new Program(folder, COUNTER));
      expect(await programs.at(-1)?.line()).toBe("ready");
    }
    const db = await openHere<number>(folder, { volume: { timing: { courtesyMs: 0 } } });
    const sums: number[] = [];
    await using volume = await openVolume(join(folder, "volume.hf"), { listen: false });
    // The thread of a server has the name of its process, and serves on while that computes.
    const deputies = new Set<bigint | undefined>();
    const isMember = async ({ child }: Program): Promise<boolean> => {
      const { members } = await volume.status();
      for (const { deputy } of members) deputies.add(deputy);
      return members.some(({ rid, name }) => name.endsWith(`/${child.pid}`) && !deputies.has(rid));
    };

    for (const [round, program] of [...programs, ...programs.toReversed()].entries()) {
      const end = `${folder}-computed-${round}`;
      await expect.poll(() => isMember(program)).toBe(true);
      if (round % 2 === 0) program.child.kill("SIGSTOP");
      else program.child.stdin?.write(`${end}\n`);
      while (await isMember(program)) sums.push(await db.increment("shared"));
      await writeFile(end, "");
      program.child.kill("SIGCONT");
      expect(await program.line()).toBe("rejoined");
    }

    for (const program of programs) {
      program.child.stdin?.write("end\n");
      let line = await program.line();
      while (line === "rejoined") line = await program.line();
      const told: Told = JSON.parse(line ?? "");
      const mine = await db.dataset<number>(told.own);
      sums.push(...told.shared);
      expect([told.mine, told.moved]).toEqual([upTo(told.mine.length), upTo(told.moved.length)]);
      expect(await mine.getMany(["count", "moved", "swapped"])).toEqual([
        told.mine.length,
        told.moved.length,
        told.swapped,
      ]);
    }
    expect(sums.toSorted((a, b) => a - b)).toEqual(upTo((await db.get("shared")) ?? 0));
  },
);

test("writes that are not awaited keep their order through evictions (W16)", { tags: "long" }, async () => {
  const { db, evict } = await evictable();
  const seen: unknown[] = [];
  await using watcher = db.watch();
  await watcher.ready;
  const writes: Promise<void>[] = [];

  for (const _ of upTo(3)) {
    const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));
    const writer = setInterval(() => writes.push(db.put("key", writes.length + 1)), 1);
    await evict();
    await rejoined;
    clearInterval(writer);
  }
  await Promise.all(writes);
  await db.put("last", true);

  for await (const change of watcher) {
    if (change.key === "last") break;
    seen.push(change.value);
  }
  expect(seen).toEqual(upTo(writes.length));
});

test("a body that is evicted runs again, and its own error comes from a valid run", async () => {
  const { db, evict } = await evictable();
  let runCount = 0;

  const refused = db.transaction(async (transaction) => {
    if ((runCount += 1) === 1) await evict();
    await transaction.get("seat").catch((cause: unknown) => {
      throw new Error("the read has failed", { cause });
    });
    transaction.put("seat", "taken");
    throw new Error("sold out");
  });

  await expect(refused).rejects.toThrow("sold out");
  expect([runCount, await db.has("seat")]).toEqual([2, false]);
});

test.each([
  ["a dataset", {}],
  ["a snapshot", {}],
  ["a snapshot", { reverse: true, limit: 2500 }],
])("a scan of %s with %j goes on in its moment (W15)", { tags: "long" }, async (source, options) => {
  const { db, server, evict } = await evictable();
  const keys = upTo(3000).map((number) => `k${10_000 + number}`);
  await db.batch(keys.map((key) => ({ key, value: 1 })));
  await db.snapshot("before");
  const scan = source === "a dataset" ? db.scan(options) : db.at("before").scan(options);
  const first = await scan.next();

  await evict();
  await (await server.dataset()).batch(keys.map((key) => ({ key, value: "2" })));
  expect(await db.get("k10001")).toBe(2);

  const expected = "reverse" in options ? keys.toReversed().slice(0, options.limit) : keys;
  expect([first.value, ...(await all(scan))]).toEqual(expected.map((key) => ({ key, value: 1 })));
});
