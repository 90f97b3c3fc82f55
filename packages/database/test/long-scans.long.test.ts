/* A folder grows before it takes the blocks of a running scan (W28 in docs/internals/protocols/scans.md). */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import type { Database, OpenOptions } from "../src/index.ts";
import { openHere } from "./stage.ts";

const MIB = 1024 * 1024;
const COUNT = 200;
const VALUE_BYTES = 20_000;
const BATCH_COUNT = 20;
const EXPIRED = { code: "ERR_HOLDFAST_SCAN_EXPIRED" };

function openSmall(folder: string, options: OpenOptions<Uint8Array> = {}): Promise<Database<Uint8Array>> {
  return openHere(folder, { encoding: "bytes", durability: "relaxed", ...options });
}

/** Replaces all 4 MB. */
async function write(db: Database<Uint8Array>, version: number): Promise<void> {
  const value = new Uint8Array(VALUE_BYTES).fill(version);
  for (let first = 0; first < COUNT; first += BATCH_COUNT)
    await db.batch(Array.from({ length: BATCH_COUNT }, (_, index) => ({ key: `k${first + index}`, value })));
}

/** Begins a scan of each of several versions. Each result finishes its scan, and counts the items that have its version. */
async function scanVersions(db: Database<Uint8Array>, count: number): Promise<(() => Promise<number>)[]> {
  const rests: (() => Promise<number>)[] = [];
  for (let version = 0; version < count; version += 1) {
    await write(db, version);
    const scan = db.scan()[Symbol.asyncIterator]();
    let step = await scan.next();
    rests.push(async () => {
      let rightCount = 0;
      for (; step.done !== true; step = await scan.next())
        if (step.value.value[0] === version) rightCount += 1;
      return rightCount;
    });
  }
  return rests;
}

function finish(rests: readonly (() => Promise<number>)[]): Promise<number[]> {
  return Promise.all(rests.map((rest) => rest()));
}

async function mibOf(folder: string): Promise<number> {
  return (await stat(join(folder, "volume.hf"))).size / MIB;
}

/** A folder whose server knows nothing of `open` and its options. */
async function servedFolder(): Promise<string> {
  const folder = await newFolder();
  await (await openSmall(folder)).close();
  const server = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => server.close());
  return folder;
}

test("scans do not expire beside rewrites while the disk has room", async () => {
  const rests = await scanVersions(await openSmall(await newFolder()), 12);

  expect(await finish(rests)).toEqual(rests.map(() => COUNT));
});

test("scans do not expire when the server is not a handle of open", async () => {
  const rests = await scanVersions(await openSmall(await servedFolder()), 12);

  expect(await finish(rests)).toEqual(rests.map(() => COUNT));
});

test("scans neither stop writes nor make another server exceed maxSizeBytes", async () => {
  const folder = await servedFolder();

  const rests = await scanVersions(await openSmall(folder, { maxSizeBytes: 32 * MIB }), 8);

  expect(await mibOf(folder)).toBe(32);
  await expect(finish(rests)).rejects.toMatchObject(EXPIRED);
});

test("one forgotten scan does not make a folder grow with the writes", async () => {
  const folder = await newFolder();
  const db = await openSmall(folder);
  const rests = await scanVersions(db, 1);

  for (let version = 1; version < 32; version += 1) await write(db, version);

  expect(await mibOf(folder)).toBeLessThanOrEqual(128);
  expect(await finish(rests)).toEqual([COUNT]);
});

test("many forgotten scans neither grow a folder without end nor harm a new scan, and a warning names their line", async () => {
  const warnings: string[] = [];
  const note = (warning: Error & { code?: string }): unknown =>
    warning.code === "scan.forgotten" && warnings.push(warning.message);
  process.on("warning", note);
  onTestFinished(() => void process.off("warning", note));
  const folder = await newFolder();

  const rests = await scanVersions(await openSmall(folder), 64);

  expect(await mibOf(folder)).toBeLessThanOrEqual(512);
  expect(warnings).toEqual([
    expect.stringMatching(/the scan at .*long-scans\.long\.test\.ts:\d+ is still open/),
  ]);
  expect(await finish(rests.slice(-5))).toEqual([COUNT, COUNT, COUNT, COUNT, COUNT]);
});
