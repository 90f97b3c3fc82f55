import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { removeMemoryDevice } from "@holdfast/block-device";
import { HoldfastError } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets";
import { makeVolume, type Volume } from "../src/index.ts";
import { afterEach, expect, test } from "vitest";
import { openPatientVolume } from "./patient-volume.ts";

const VALUE = new Uint8Array(16_384).fill(7);

const ends: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
});

async function inFile(mebibytes: number): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-full-"));
  ends.push(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, "volume.hf");
  await makeVolume(path, { sizeBytes: BigInt(mebibytes) << 20n });
  return path;
}

/** For tests that fill a volume more than once: a file takes several times as long. */
async function inMemory(mebibytes: number): Promise<string> {
  const url = `memory:full?size=${mebibytes}M`;
  ends.push(async () => void removeMemoryDevice("full"));
  await makeVolume(url);
  return url;
}

/** Opens a volume `memberCount` times. */
async function members(url: string, memberCount: number): Promise<readonly Dataset[]> {
  const datasets: Dataset[] = [];
  for (let count = 0; count < memberCount; count += 1) {
    const volume: Volume = await openPatientVolume(url);
    ends.push(() => volume.close());
    datasets.push(await volume.dataset());
  }
  return datasets;
}

/** Puts items until the volume refuses one; returns how many it took. */
async function fill(dataset: Dataset, prefix: string): Promise<number> {
  for (let count = 0; ; count += 8) {
    const changes = Array.from({ length: 8 }, (_, index) => ({
      key: `${prefix}${count + index}`,
      value: VALUE,
    }));
    if (await isRefused(dataset.batch(changes))) return count;
  }
}

/** True if there is no space for a write. */
async function isRefused(write: Promise<void>): Promise<boolean> {
  try {
    await write;
    return false;
  } catch (error) {
    if (error instanceof HoldfastError && error.code === "ERR_HOLDFAST_NO_SPACE") return true;
    throw error;
  }
}

/** A write waits only this long for merges. On a busy machine they take longer, so a later refusal says nothing about space. */
const ADMISSION_MS = 2000;

/** Fails at a refusal that came without that wait, and when no merge makes room. */
async function putUnlessLate(dataset: Dataset, key: string): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const startMs = performance.now();
    if (!(await isRefused(dataset.put(key, VALUE)))) return;
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(ADMISSION_MS);
    expect(attempt).toBeLessThan(10);
  }
}

async function empty(dataset: Dataset, prefix: string, count: number): Promise<void> {
  await dataset.batch(Array.from({ length: count }, (_, index) => ({ key: `${prefix}${index}` })));
}

test.each([16, 32, 64])(
  "a volume of %d MiB that refused a write takes as much again at once when everything is deleted",
  { tags: "long" },
  async (mebibytes) => {
    const [dataset] = (await members(await inMemory(mebibytes), 1)) as [Dataset];
    const first = await fill(dataset, "a");
    await empty(dataset, "a", first);

    const second = await fill(dataset, "b");

    expect(first).toBeGreaterThan(0);
    expect(second).toBeGreaterThan(first / 2);
  },
);

test(
  "a small volume that is filled and emptied without a pause takes no less each time",
  { tags: "long" },
  async () => {
    const [dataset] = (await members(await inMemory(16), 1)) as [Dataset];
    const counts: number[] = [];

    for (let round = 0; round < 16; round += 1) {
      const count = await fill(dataset, "a");
      // One by one, so that little is free in a row.
      for (let index = 0; index < count; index += 1) await dataset.delete(`a${index}`);
      counts.push(count);
    }

    expect(Math.max(...counts.slice(-4))).toBeGreaterThan((counts[0] ?? 0) / 2);
  },
);

test("the same items written again and again never fill a volume", { tags: "long" }, async () => {
  const [dataset] = (await members(await inMemory(32), 1)) as [Dataset];
  const changes = Array.from({ length: 32 }, (_, index) => ({ key: `k${index}`, value: VALUE }));

  for (let round = 0; round < 120; round += 1) await dataset.batch(changes);

  expect(await dataset.get("k31")).toEqual(VALUE);
});

test("what one member deletes on a full volume another one can write at once", async () => {
  const [one, two] = (await members(await inFile(64), 2)) as [Dataset, Dataset];
  const count = await fill(one, "a");

  await empty(two, "a", Math.floor(count / 8));
  for (let index = 0; index < 16; index += 1) await putUnlessLate(one, `b${index}`);

  expect(count).toBeGreaterThan(64);
});

test(
  "a small volume that was full of small items is not full for ever once they are deleted",
  { tags: "long" },
  async () => {
    const [dataset] = (await members(await inMemory(16), 1)) as [Dataset];
    const part = (from: number, value?: string): { key: string; value?: string }[] =>
      Array.from({ length: 2000 }, (_, index) => ({
        key: `${from + index}`,
        ...(value === undefined ? {} : { value }),
      }));
    const counts: number[] = [];
    for (let round = 0; round < 3; round += 1) {
      let count = 0;
      for (let isFull = false; !isFull; count += isFull ? 0 : 2000)
        isFull = await isRefused(dataset.batch(part(count, "x")));
      for (let from = 0; from < count; from += 2000) await dataset.batch(part(from));
      counts.push(count);
      // Deletions free blocks behind their call, and on the smallest volume there is little room to do it in.
      const deadline = Date.now() + 60_000;
      while (Date.now() < deadline && (await isRefused(dataset.batch(part(0, "x")))))
        await new Promise((resolve) => setTimeout(resolve, 100));
    }

    expect(Math.min(...counts)).toBeGreaterThan((counts[0] ?? 0) / 2);
  },
);

test("who is refused although blocks are free is told what they are kept for, and what helps", async () => {
  const [dataset] = (await members(await inFile(16), 3)) as [Dataset];
  await fill(dataset, "a");

  await expect(dataset.batch([{ key: "b", value: new Uint8Array(65_536) }])).rejects.toThrow(
    /kept for deletions.*enlarge the volume/u,
  );
});
