/* A call happens once and has its true result, whatever comes between. */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { evictable, openHere } from "../stage.ts";
import { MIB } from "./world.ts";

async function mibOf(folder: string): Promise<number> {
  return (await stat(join(folder, "volume.hf"))).size / MIB;
}

test("an older put does not overwrite a newer one while the folder grows", async () => {
  const folder = await newFolder();
  const [db, other] = [await openHere(folder), await openHere(folder)];

  await Promise.all([db.put("draft", "d".repeat(3 * MIB)), other.put("draft", "final")]);

  expect([await db.get("draft"), await mibOf(folder)]).toEqual([
    "final",
    expect.toSatisfy((mib) => mib > 16),
  ]);
});

test("a long first value of a named dataset does not make the folder huge", async () => {
  const folder = await newFolder();
  const reports = await (await openHere(folder)).dataset<string>("reports", { encoding: "text" });

  await reports.put("year", "r".repeat(2 * MIB));

  expect(await reports.get("year")).toHaveLength(2 * MIB);
  expect(await mibOf(folder)).toBeLessThanOrEqual(48);
});

test("a full disk is not reported as a value that is too long", async () => {
  const command = [
    "bash",
    "-c",
    'ulimit -f 20480; exec "$@"',
    "bash",
    process.execPath,
    "--input-type=module",
    "-e",
  ];
  const text = `const db = await open(folder);
    const value = "r".repeat(2e6);
    for (const write of [() => db.put("a", value), () => db.transaction((own) => own.put("a", value))])
      console.log(await write().catch((error) => error.code));`;

  const program = new Program(await newFolder(), text, { command });

  expect([await program.line(), await program.line()]).toEqual(Array(2).fill("ERR_HOLDFAST_NO_SPACE"));
});

test("a folder does not grow for the error of another database within a body", async () => {
  const [folder, small] = [await newFolder(), await newFolder()];
  const [db, full] = [await openHere(folder), await openHere(small, { maxSizeBytes: 16 * MIB })];
  let runCount = 0;

  const refused = db.transaction(async () => {
    runCount += 1;
    await full.put("report", "r".repeat(4 * MIB));
  });

  await expect(refused).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  expect([runCount, await mibOf(folder)]).toEqual([1, 16]);
});

test("deleteRange keeps its limit and its count through an eviction", { tags: "long" }, async () => {
  const { db, evict } = await evictable();
  await db.batch(Array.from({ length: 12_000 }, (_, index) => ({ key: `k${10_000 + index}`, value: 0 })));
  await using watcher = db.watch();
  await watcher.ready;

  const deleted = db.deleteRange({ prefix: "k", limit: 10_000 });
  await watcher[Symbol.asyncIterator]().next();
  await evict();

  expect([await deleted, await db.count()]).toEqual([10_000, 2000]);
});

test("a transaction over two datasets with Promise.all does not crash after an eviction", async () => {
  const { db, evict } = await evictable();
  const waiting = await db.dataset("waiting");
  await Promise.all([db.put("seat", 1), waiting.put("ada", 1)]);

  await evict();

  const counts = db.transaction((own) => Promise.all([own.count(), own.in(waiting).count()]));
  expect(await counts).toEqual([1, 1]);
});

test("jobs that two handles add without waiting run in the order of the calls", async () => {
  const folder = await newFolder();
  const queueOf = async () => await (await openHere(folder)).queue<number>("mail");
  const [one, other] = [await queueOf(), await queueOf()];
  const numbers = Array.from({ length: 30 }, (_, index) => index);
  const done: number[] = [];

  await Promise.all(numbers.map((number) => (number % 3 === 0 ? one : other).add(number)));

  await using _worker = one.work(({ data }) => void done.push(data));
  await expect.poll(() => done).toEqual(numbers);
});
