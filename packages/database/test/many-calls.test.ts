/* What very many calls or watchers at once cost, and what they do to each other. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { evictable, openHere } from "./stage.ts";

test("30,000 puts at once do not end a process with a small heap", { tags: "long" }, async () => {
  const program = new Program(
    await newFolder(),
    `const db = await open(folder);
    await Promise.all(Array.from({ length: 30_000 }, (_, index) => db.put("row/" + index, "r".repeat(100))));
    console.log(await db.count());
    await db.close();`,
    { env: { NODE_OPTIONS: "--max-old-space-size=128" } },
  );

  expect([await program.line(), await program.exit()]).toEqual(["30000", 0]);
});

test("20,000 counts at once do not end a process with a small heap", { tags: "long" }, async () => {
  const program = new Program(
    await newFolder(),
    `const prefixes = Array.from({ length: 20_000 }, (_, index) => "order/" + index + "/");
    const writer = await open(folder);
    await writer.batch(prefixes.map((prefix) => ({ key: prefix + 1, value: 1 })));
    await writer.close();
    const db = await open(folder);
    console.log((await Promise.all(prefixes.map((prefix) => db.count({ prefix })))).reduce((a, b) => a + b));`,
    { env: { NODE_OPTIONS: "--max-old-space-size=160" } },
  );

  expect([await program.line(), await program.exit()]).toEqual(["20000", 0]);
});

test("gets of many keys do not fill a small heap", async () => {
  const program = new Program(
    await newFolder(),
    `const db = await open(folder);
    let sum = 0;
    const before = (gc(), process.memoryUsage().heapUsed);
    for (let index = 0; index < 60_000; index += 1) sum += (await db.get(String(index).padStart(250, "k"))) ?? 1;
    console.log(String([sum, (gc(), process.memoryUsage().heapUsed) - before < 8 * 2 ** 20]));
    await db.close();`,
    { env: { NODE_OPTIONS: "--max-old-space-size=128 --expose-gc" } },
  );

  expect([await program.line(), await program.exit()]).toEqual(["60000,true", 0]);
});

test("a put that is refused fails none of those that were made with it", async () => {
  const db = await openHere(await newFolder());
  const keys = ["row/1", `row/${"x".repeat(2000)}`, "row/2"];

  const outcomes = await Promise.allSettled(keys.map((key) => db.put(key, 1)));

  expect(outcomes).toMatchObject([
    { status: "fulfilled" },
    { reason: { code: "ERR_HOLDFAST_KEY_TOO_LONG" } },
    { status: "fulfilled" },
  ]);
  expect(await db.count()).toBe(2);
});

test("puts that are made together go to their own datasets", async () => {
  const db = await openHere(await newFolder());
  const [one, other] = await Promise.all([db.dataset("one"), db.dataset("other")]);

  await Promise.all([one.put("row/1", 1), other.put("row/2", 2), db.put("row/3", 3)]);

  const found = await Promise.all(
    [one, other, db].map((items) => items.getMany(["row/1", "row/2", "row/3"])),
  );
  expect(found.map((values) => values.filter(Boolean))).toEqual([[1], [2], [3]]);
});

test("a watcher of a quiet prefix keeps its position through an eviction", async () => {
  const { db, evict } = await evictable();
  const [quiet, all] = [db.watch({ prefix: "quiet/" }), db.watch()];
  const next = quiet.next();
  await Promise.all([quiet.ready, all.ready]);
  await db.put("busy/1", 1);
  const { value: busy } = await all.next();
  await expect.poll(() => quiet.position).toBe(busy?.position);

  await evict();
  await db.put("quiet/1", 2);

  expect((await next).value).toMatchObject({ key: "quiet/1", value: 2 });
});

test.each(["k", "é", "aé", "éa", "éab", "ab"])("a get of %s waits for the put before it", async (key) => {
  const db = await openHere(await newFolder());
  await db.put(key, "old");
  await db.get(key);

  const [, found] = await Promise.all([db.put(key, "new"), db.get(key)]);

  expect(found).toBe("new");
});

test.each([{}, { limitBytes: 1 << 20 }])(
  "a watch reports each of many writes of one key, in a dataset with %o",
  async (options) => {
    const items = await (await evictable()).db.dataset<number>("events", options);
    const watch = items.watch();
    await watch.ready;

    await Promise.all([
      ...[1, 2, 3].map((value) => items.put("key", value)),
      items.delete("key"),
      items.batch([4, 5].map((value) => ({ key: "key", value }))),
      ...[5, 6, 7].map((value) => items.compareAndSet("key", value, value + 1)),
    ]);

    const seen: unknown[] = [];
    for await (const { value } of watch) if (seen.push(value) && value === 8) break;
    expect(seen).toEqual([1, 2, 3, undefined, 4, 5, 6, 7, 8]);
  },
);
