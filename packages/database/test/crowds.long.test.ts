/* Many processes on a folder that began small. */
import { lstat, lutimes, readdir, symlink } from "node:fs/promises";
import { join } from "node:path";
import { unlessError } from "@holdfast/environment/internal";
import { Opening, openVolume, type OpenVolumeOptions } from "@holdfast/volume-node";
import { newFolder, Program, useDefaultTimes } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import { type Database, open } from "../src/index.ts";
import { Growth } from "../src/growth/growth.ts";
import { openHere } from "./stage.ts";

// The defaults must carry crowds, also beside a paused process.
useDefaultTimes();

const MIB = 1024 * 1024;

async function madeFolder(): Promise<{ readonly folder: string; readonly path: string }> {
  const folder = await newFolder();
  await (await open(folder)).close();
  return { folder, path: join(folder, "volume.hf") };
}

/** Members that never grow the volume join until their journals have taken all room for data. */
async function takeAllRoom(path: string): Promise<void> {
  for (;;) {
    const volume = await openVolume(path);
    onTestFinished(() => volume.close());
    if ((await volume.statfs()).availableBlocks === 0n) return;
  }
}

describe("a crowd does not starve its server", () => {
  async function takeTurns(folder: string, pid: number, touchedMs: number): Promise<void> {
    for (const index of [0, 1, 2, 3]) {
      const turn = join(folder, `.holdfast-turn-${index}`);
      await symlink(`${pid}-0`, turn);
      await lutimes(turn, new Date(touchedMs), new Date(touchedMs));
    }
  }

  test("only a few open the volume at a time, and they leave nothing behind", async () => {
    const { folder, path } = await madeFolder();
    const counts = { now: 0, most: 0, done: 0 };
    const opening = async (): Promise<void> => {
      counts.most = Math.max(counts.most, (counts.now += 1));
      await readdir(folder);
      counts.now -= 1;
      counts.done += 1;
    };

    await Promise.all(Array.from({ length: 64 }, () => openInTurn(path, {}, opening)));

    expect(counts.done).toBe(64);
    expect(counts.most).toBeLessThanOrEqual(4);
    expect(await readdir(folder)).toEqual([".gitignore", "volume.hf"]);
  });

  test.each([
    ["was killed", 2 ** 30, 0],
    ["is paused", process.pid, 60_000],
  ])("the turn of a process that %s is taken over", async (_, pid, silenceMs) => {
    const { folder, path } = await madeFolder();
    await takeTurns(folder, pid, Date.now() - silenceMs);

    await openInTurn(path, {}, () => Promise.resolve());

    expect(await readdir(folder)).not.toContain(".holdfast-turn-0");
  });

  test("a slow opening keeps its turn", async () => {
    const { folder, path } = await madeFolder();
    const turn = join(folder, ".holdfast-turn-0");

    await openInTurn(path, {}, async () => {
      await lutimes(turn, 0, 0);

      await expect.poll(async () => (await lstat(turn)).mtimeMs, { timeout: 30_000 }).toBeGreaterThan(0);
    });
  });

  test("the wait for a turn heeds the signal, and leaves time for the opening", async () => {
    const { folder, path } = await madeFolder();
    await takeTurns(folder, process.pid, Date.now() + 9000);
    const limitOf = (opening: Opening) => Promise.resolve(opening.leftMs);

    await expect(openInTurn(path, { signal: AbortSignal.timeout(20) }, limitOf)).rejects.toMatchObject({
      code: "ERR_HOLDFAST_CANCELLED",
    });
    expect(await openInTurn(path, { openTimeoutMs: 400 }, limitOf)).toBeLessThanOrEqual(200);
  });
});

describe("servers that die at their start, more often than a new folder has spares,", () => {
  /** Stops the only member, and kills its successors between their first two commits. */
  async function afterDeaths(deathsCount: number): Promise<{ folder: string; survivor: Program }> {
    const folder = await newFolder();
    const survivor = new Program(
      folder,
      `const db = await open(folder);
      await db.put("a", 1);
      console.log("ready");
      await new Promise((resolve) => process.stdin.once("data", resolve));
      console.log(await db.increment("a"));`,
    );
    expect(await survivor.line()).toBe("ready");
    survivor.child.kill("SIGSTOP");
    for (let count = 0; count < deathsCount; count += 1) {
      const doomed = new Program(
        folder,
        `const die = ({ event }) => event === "server.opened" && process.kill(process.pid, "SIGKILL");
        await open(folder, { volume: { log: { debug: die, info: die, warn: die, error: die } } });`,
      );
      expect(await doomed.exit()).toBe("SIGKILL");
    }
    return { folder, survivor };
  }

  test("do not keep the next process out", async () => {
    const { folder } = await afterDeaths(4);

    const db = await openHere(folder);

    expect(await db.get("a")).toBe(1);
  });

  test("do not stop a process that was a member before", async () => {
    const { survivor } = await afterDeaths(4);

    survivor.child.kill("SIGCONT");
    survivor.child.stdin?.end("\n");

    expect(await survivor.line()).toBe("2");
  });
});

describe("a folder that the journals of its processes have filled", () => {
  test.each<[string, (db: Database) => Promise<unknown>]>([
    ["a dataset", (db) => db.dataset("sessions")],
    ["a dataset with a limit", (db) => db.dataset("cache", { limitBytes: MIB })],
    ["a queue", async (db) => (await db.queue("mail")).add(1)],
    ["an object store", (db) => db.objects("uploads")],
    ["a snapshot", (db) => db.snapshot("first")],
    ["a watch", (db) => db.watch().ready],
    ["a lock", (db) => db.lock("nightly")],
  ])("does not refuse %s with ERR_HOLDFAST_NO_SPACE", async (_, make) => {
    const { folder, path } = await madeFolder();
    const db = await openHere(folder);
    await takeAllRoom(path);

    await expect(make(db)).resolves.toBeDefined();
  });

  test("grows for a refusal that no call of open has met", async () => {
    const { path } = await madeFolder();
    const volume = await new Growth().open(path, {});
    onTestFinished(() => volume.close());
    const items = await volume.member.dataset();
    await takeAllRoom(path);

    // Only the refusal of blocks tells the growth of these writes. They may fail before it has ended.
    const puts = Array.from({ length: 128 }, (_, index) => items.put(`k${index}`, new Uint8Array(MIB / 32)));
    await Promise.all(puts.map((put) => unlessError(put, "ERR_HOLDFAST_NO_SPACE")));

    await expect.poll(() => volume.sizeBytes, { timeout: 30_000 }).toBe(32 * MIB);
  });
});

async function openInTurn<T>(
  path: string,
  options: OpenVolumeOptions,
  open: (opening: Opening) => Promise<T>,
) {
  const opening = new Opening(path, options, { takesTurn: true });
  try {
    await opening.enter();
    return await open(opening);
  } finally {
    await opening.stepAside();
  }
}
