import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { mkdtemp, readFile, rm, stat, statfs, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createVolumeFile } from "../src/index.ts";

/** The types of ext4 and XFS in statfs(2). */
const DIRECT_FILE_SYSTEMS = new Set([0xef53, 0x58465342]);

let directory = "";

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-"));
});

afterAll(() => rm(directory, { recursive: true }));

test("a new file is all zeros, and its space is taken", async () => {
  const path = join(directory, "new");

  await createVolumeFile(path, 3_145_728n + 4096n);

  const facts = await stat(path);
  expect(facts.size).toBe(3_149_824);
  expect(facts.blocks * 512).toBeGreaterThanOrEqual(3_149_824);
  expect((await readFile(path)).every((value) => value === 0)).toBe(true);
});

test("the zeros of a new file do not push other files out of the page cache", async ({ skip }) => {
  const path = join(directory, "uncached");
  skip(!DIRECT_FILE_SYSTEMS.has((await statfs(directory)).type), "needs a temporary folder on ext4 or XFS");

  await createVolumeFile(path, 16n << 20n);

  const cached = spawnSync("fincore", ["--noheadings", "--output=PAGES", path], { encoding: "utf8" });
  skip(cached.error !== undefined, "needs fincore: apt-get install util-linux-extra");
  expect(cached.stdout.trim()).toBe("0");
});

test("a sparse file has its length and no space yet", async () => {
  const path = join(directory, "sparse");

  await createVolumeFile(path, 67_108_864n, { sparse: true });

  const facts = await stat(path);
  expect(facts.size).toBe(67_108_864);
  expect(facts.blocks * 512).toBeLessThan(1_048_576);
});

test("a shorter file grows and keeps what it holds", async () => {
  const path = join(directory, "grown");
  await writeFile(path, "precious");

  await createVolumeFile(path, 8192n);

  const content = await readFile(path);
  expect(content).toHaveLength(8192);
  expect(content.subarray(0, 9).toString("latin1")).toBe("precious\0");
});

test("a longer file is left as it is", async () => {
  const path = join(directory, "longer");
  await writeFile(path, "x".repeat(10_000));

  await createVolumeFile(path, 4096n);

  expect(await readFile(path, "latin1")).toBe("x".repeat(10_000));
});

test.each([0n, -4096n, 4095n, 5000n, 2n ** 60n])("%s bytes are no size of a volume", async (sizeBytes) => {
  await expect(createVolumeFile(join(directory, "never"), sizeBytes)).rejects.toBeInstanceOf(RangeError);
});

test("a file that cannot be made says so and keeps the cause", async () => {
  const path = join(directory, "no", "such", "folder");

  await expect(createVolumeFile(path, 4096n)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_OPEN",
    facts: { device: path },
    cause: { code: "ENOENT" },
  });
});

test("who gives up a file of many megabytes waits for the disk to store a part of them, not all", async () => {
  const path = join(directory, "given-up");
  const giving = new AbortController();
  const sync = vi.spyOn(fs, "fsync").mockImplementation((_, done) => {
    giving.abort();
    done(null);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    sync.mockRestore();
    syncBuiltinESMExports();
  });

  await expect(createVolumeFile(path, 512n << 20n, { signal: giving.signal })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });

  expect((await stat(path)).size).toBeLessThan(512 << 20);
});
