/* What a program drops is freed. The programs count living objects, because the size of the heap varies with the compiler. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { evictable } from "./stage.ts";

const COMMAND = [process.execPath, "--expose-gc", "--no-warnings", "--input-type=module", "-e"];

const ROUNDS = 40;

/** Objects for each round that timers and requests under way may account for. A leak keeps dozens. */
const NOISE_MAX = 8;

/** `collect` lets finalizers run. */
const TOOLS = `
  const { queryObjects } = await import("node:v8");
  const { setTimeout: sleep } = await import("node:timers/promises");
  const collect = async () => { for (let count = 0; count < 3; count += 1) { gc(); await sleep(10); } };
  const watchAndAbort = async (db, isInLoop) => {
    const request = new AbortController();
    const watcher = db.watch({ signal: request.signal });
    await watcher.ready;
    const step = isInLoop ? watcher.next().catch(() => {}) : undefined;
    await sleep(0);
    request.abort();
    await step;
  };
  const living = async () => (await collect(), queryObjects(Object, { format: "count" }));`;

test("dropped handles, aborted watches and unclosed objects do not stay in memory", async () => {
  const program = new Program(
    await newFolder(),
    `${TOOLS}
    const db = await open(folder);
    await (await db.objects("files")).put("a", new Uint8Array(10));
    const kinds = {
      open: async () => (await open(folder)).on("error", () => {}).get("a"),
      dataset: async () => (await db.dataset("other")).get("a"),
      queue: async () => (await db.queue("jobs")).counts(),
      object: async () => (await db.objects("files")).open("a"),
      listing: async () => (await db.objects("files")).list().next(),
      watch: () => watchAndAbort(db, false),
      loop: () => watchAndAbort(db, true),
    };
    const kept = {};
    for (const [name, use] of Object.entries(kinds)) {
      await use();
      const before = await living();
      for (let round = 0; round < ${ROUNDS}; round += 1) await use();
      kept[name] = ((await living()) - before) / ${ROUNDS};
    }
    console.log(JSON.stringify(kept));
    await db.close();`,
    { command: COMMAND },
  );

  const kept: Record<string, number> = JSON.parse((await program.line()) ?? "");

  expect(Object.entries(kept).filter(([, count]) => count > NOISE_MAX)).toEqual([]);
});

test("the ephemeral items, locks, watches and streams of a dropped handle go on", async () => {
  const program = new Program(
    await newFolder(),
    `${TOOLS}
    const db = await open(folder);
    const begin = async () => {
      const own = await open(folder);
      await own.put("service", "up", { ephemeral: true });
      await own.lock("mine");
      const files = await own.objects("files");
      await files.put("a", new Uint8Array(10));
      const watcher = own.watch({ prefix: "news" });
      await watcher.ready;
      return [watcher.next(), (await files.open("a")).stream()];
    };
    const [news, stream] = await begin();
    await collect();
    await db.put("news", 1);
    console.log(await db.get("service"), await db.tryLock("mine"), (await news).value.key, (await stream.next()).value.length);`,
    { command: COMMAND },
  );

  expect(await program.line()).toBe("up undefined news 10");
});

test("a listener is told also if it was added after another one was removed", async () => {
  const { db, evict } = await evictable();
  const never = (): void => expect.unreachable();
  db.on("lost", never).off("lost", never);
  const lost = new Promise<Error>((resolve) => db.once("lost", resolve));

  await evict();
  await db.put("a", 1);

  expect(await lost).toBeInstanceOf(Error);
});
