/* What fits into `maxSizeBytes`, and that a restore keeps to it. */
import { randomBytes } from "node:crypto";
import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { execFile } from "node:child_process";
import { newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, inject, onTestFinished, test } from "vitest";
import { Growth } from "../src/growth/growth.ts";
import type { Database, OpenOptions } from "../src/index.ts";
import { openHere } from "./stage.ts";

const MIB = 1024 * 1024;
const NO_SPACE = { code: "ERR_HOLDFAST_NO_SPACE" };

function openWithin(
  folder: string,
  mib: number,
  options?: OpenOptions<Uint8Array>,
): Promise<Database<Uint8Array>> {
  return openHere(folder, { encoding: "bytes", durability: "relaxed", maxSizeBytes: mib * MIB, ...options });
}

/** Writes records of 2 kB, so 512 of them are about 1 MiB. */
async function write(db: Database<Uint8Array>, from: number, to: number): Promise<void> {
  for (let first = from; first < to; first += 64)
    await db.batch(
      Array.from({ length: 64 }, (_, index) => ({
        key: `record/${first + index}`,
        value: randomBytes(2000),
      })),
    );
}

async function mibOf(folder: string): Promise<number> {
  return (await stat(join(folder, "volume.hf"))).size / MIB;
}

test.each([
  { limitMib: 64, dataMib: 32 },
  { limitMib: 32, dataMib: 8 },
])(
  "a limit of $limitMib MiB refuses no write of $dataMib MiB of data, beside three other members",
  async ({ limitMib, dataMib }) => {
    const folder = await newFolder();
    const db = await openWithin(folder, limitMib);
    for (let count = 0; count < 3; count += 1) {
      const growth = Object.assign(new Growth(), { maxSizeBytes: limitMib * MIB });
      const volume = await growth.open(join(folder, "volume.hf"), { ...timeOptions() });
      onTestFinished(() => volume.close());
    }

    await write(db, 0, dataMib * 512);
    await write(db, 0, dataMib * 256);

    // The estimate of the room is low while merges hold space.
    await expect.poll(async () => (await db.status()).problems).toEqual([]);
  },
);

test("a full database with short journals takes a long batch of deletions", async () => {
  const db = await openWithin(await newFolder(), 16);
  await expect(write(db, 0, Infinity)).rejects.toMatchObject(NO_SPACE);

  await db.batch(Array.from({ length: 12_000 }, (_, index) => ({ key: `record/${index}` })));

  expect(await db.count()).toBe(0);
});

test("a restore makes no file above maxSizeBytes, even of a full database, and says when the limit is too low", async () => {
  const [folder, second, third, backup] = await Promise.all([
    newFolder(),
    newFolder(),
    newFolder(),
    newFolder(),
  ]);
  const db = await openWithin(folder, 32, { backup });
  await expect(write(db, 0, Infinity)).rejects.toMatchObject(NO_SPACE);
  const count = await db.count();
  await db.flushBackup();
  await db.close();
  const copy = { backup: { address: backup, restoreOnly: true } };

  const restored = await openWithin(second, 32, copy);
  expect([await restored.count(), await mibOf(second)]).toEqual([count, 32]);

  await expect(openWithin(third, 16, copy)).rejects.toThrow("does not fit into maxSizeBytes, which is 16");

  // The command finds the limit that the program has left in the folder.
  await rm(join(folder, "volume.hf"));
  await promisify(execFile)(process.execPath, [inject("command"), "restore", backup, folder]);
  expect(await mibOf(folder)).toBe(32);
});
