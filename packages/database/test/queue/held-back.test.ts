/* Limits and rosters hold back only what they must. */
import { copyFileSync, createReadStream, mkdirSync } from "node:fs";
import { join } from "node:path";
import { restoreVolume } from "@holdfast/volume-node";
import { keepDefaultTimes, newFolder, Program } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import type { Queue } from "../../src/index.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

function fill(mail: Queue, length: number): Promise<unknown> {
  return Promise.all(Array.from({ length }, () => mail.add(0)));
}

async function occupy(mail: Queue, options: { concurrency: number; leaseMs: number }): Promise<void> {
  await fill(mail, options.concurrency);
  const worker = mail.work(() => new Promise(() => {}), options);
  onTestFinished(() => worker.close({ signal: AbortSignal.abort() }));
  await until(async () => (await mail.counts()).waiting === 0);
}

test(
  "under a rate limit, a job starts while the handler of another process blocks",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const { mail } = await queueIn(folder);
    await Promise.all([mail.setGlobalRateLimit({ max: 1, durationMs: 10 }), fill(mail, 2)]);
    const blocked = new Program(
      folder,
      `(await (await open(folder)).queue("mail")).work(() => {
      console.log("started");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    }, { leaseMs: 1e9 });`,
    );
    await blocked.line();

    expect(await new Promise((resolve) => mail.work(resolve))).toMatchObject({ attempt: 1 });
  },
);

test("jobs that wait behind a blocking handler keep to the rate limit, and lose no attempt", async () => {
  const { mail } = await queueIn(":memory:", { attempts: 1 });
  await Promise.all([mail.setGlobalRateLimit({ max: 3, durationMs: 50 }), fill(mail, 9)]);
  const startsMs: number[] = [];
  const handler = (): unknown =>
    startsMs.push(Date.now()) === 1 && Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);

  for (const concurrency of [3, 3]) mail.work(handler, { concurrency });

  expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 9 });
  expect(startsMs.filter((atMs, index) => atMs - (startsMs[index - 3] ?? 0) < 50)).toEqual([]);
});

test("a restored queue does not wait for a worker of the original", async () => {
  const folder = await newFolder();
  const { db, mail } = await queueIn(folder);
  await occupy(mail, { concurrency: 1, leaseMs: 1e9 });
  await db.backup(join(folder, "backup"));

  await restoreVolume(createReadStream(join(folder, "backup")), join(folder, "copy.hf"));

  const copy = await queueIn(join(folder, "copy.hf"));
  expect(await new Promise((resolve) => copy.mail.work(resolve))).toMatchObject({ attempt: 2 });
});

test(
  "the copy of a file waits one lease for a worker of the original, not one for each job",
  { tags: "long" },
  async () => {
    keepDefaultTimes();
    const [folder, other] = [await newFolder(), await newFolder()];
    await occupy((await queueIn(folder)).mail, { concurrency: 500, leaseMs: 2000 });

    mkdirSync(other, { recursive: true });
    copyFileSync(join(folder, "volume.hf"), join(other, "volume.hf"));

    const copy = await queueIn(other);
    expect(await new Promise((resolve) => copy.mail.work(resolve))).toMatchObject({ attempt: 2 });
  },
);
