import { randomUUID } from "node:crypto";
import { open as openFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { open } from "holdfast";
import { describe, expect, inject, test } from "vitest";
import {
  canMountDisks,
  damageIn,
  moduleBeside,
  MountedDisk,
  PowerJudge,
  remainsIn,
  type Requests,
  sharedNow,
  until,
  volumeIn,
  Writers,
} from "../src/index.ts";
import { freshDirectory } from "./stage.ts";

const PUTS_COUNT = 201;

/** The median leaves out what goes on beside the puts: heartbeats, full journals and the periodic flush. */
async function medianRequests(disk: MountedDisk, put: (key: string) => Promise<void>): Promise<Requests> {
  const pairs: (readonly [Requests, Requests])[] = [];
  while (pairs.length < PUTS_COUNT) {
    const before = await disk.requests();
    await put(`key ${pairs.length}`);
    pairs.push([before, await disk.requests()]);
  }
  const median = (kind: keyof Requests): number =>
    pairs.map(([before, after]) => after[kind] - before[kind]).toSorted((a, b) => a - b)[PUTS_COUNT >> 1] ??
    Number.NaN;
  return { reads: median("reads"), writes: median("writes"), flushes: median("flushes") };
}

describe.skipIf(!canMountDisks())("a folder on ext4", () => {
  test.each([
    { durability: "strict", writes: 1 },
    { durability: "relaxed", writes: 0 },
  ] as const)(
    "a $durability put reads nothing from the disk, and writes and flushes $writes times",
    async ({ durability, writes }) => {
      await using disk = await MountedDisk.make(await freshDirectory());
      await using db = await open(join(disk.path, "data"), { durability });

      const requests = await medianRequests(disk, (key) => db.put(key, "value"));

      expect(requests).toEqual({ reads: 0, writes, flushes: writes });
    },
  );

  test.each([
    { durability: "strict", failingMs: 0 },
    { durability: "strict", failingMs: 2000 },
    { durability: "relaxed", failingMs: 0 },
    { durability: "relaxed", failingMs: 2000 },
  ] as const)(
    "serves again and loses no strict write if the disk fails among $durability writes, for $failingMs ms more",
    async ({ durability, failingMs }) => {
      const directory = await freshDirectory();
      await using disk = await MountedDisk.make(directory, { hasJournalApart: true });
      const folder = join(disk.path, "data");
      const work = {
        module: moduleBeside(inject("command")),
        folder,
        round: 0,
        durability,
        transactionPauseMs: 20,
        durablePauseMs: 50,
      };
      await using writers = new Writers(join(directory, "notes"), work);
      await writers.begin();
      await writers.goOn(5, "durable");

      await disk.device.failWrites();
      await until("a write fails", () => disk.hasFailed());
      await sleep(failingMs);
      await disk.device.recover();
      await writers.goOn(10, "durable");
      await writers.kill();
      await disk.reboot();

      // A failed write-back may lose relaxed writes, even if a later flush succeeds.
      const notes = writers.notes().filter((note) => note.type !== "ended" || note.isDurable);
      expect(await damageIn(folder)).toEqual([]);
      expect(new PowerJudge().judge(notes, await remainsIn(folder), sharedNow())).toEqual([]);
      expect(
        notes.filter((note) => note.type === "failed" && !note.code.startsWith("ERR_HOLDFAST_")),
      ).toEqual([]);
    },
  );

  test.each(["a put", "nothing"])(
    "an old write error, followed by %s, costs a strict program no lock",
    async (next) => {
      await using disk = await MountedDisk.make(await freshDirectory(), { hasJournalApart: true });
      const folder = join(disk.path, "data");
      await using db = await open(folder);
      const lock = await db.lock("leader");
      await db.put("key", 1);
      await using other = await openFile(volumeIn(folder), "r+");
      const { buffer } = await other.read({ position: 0 });
      await disk.device.failWrites();
      await other.write(buffer, 0, buffer.length, 0);
      await expect(other.datasync()).rejects.toMatchObject({ syscall: "fdatasync" });
      await disk.device.recover();

      if (next === "a put") await db.put("key", 2);
      await (await open(folder)).close();
      await (await db.dataset("visits", { durability: "relaxed" })).put("key", 3);
      await db.flush();

      expect(lock.isHeld).toBe(true);
    },
  );

  test("check finds damage on the disk while the page cache is intact", async () => {
    await using disk = await MountedDisk.make(await freshDirectory());
    const [folder, value] = [join(disk.path, "data"), randomUUID()];
    const writer = await open(folder);
    await writer.put("key", value).finally(() => writer.close());
    await using db = await open(folder);
    expect(await damageIn(folder)).toEqual([]);
    await readFile(volumeIn(folder));

    await disk.damage(value);

    expect(await db.get("key")).toBe(value);
    expect(await damageIn(folder)).not.toEqual([]);
  });
});
