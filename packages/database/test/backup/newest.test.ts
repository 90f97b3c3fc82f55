/* Ordinary steps around a deploy leave out no write that a flush has confirmed. */
import fs from "node:fs";
import { cp, readdir, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { keepFileCallsInPool, newFolder, Program } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { CONFLICT, send, SUPERSEDED } from "./later.ts";
import { backedUp, unbind } from "./stage.ts";

test.each(["its own", "sent earlier", "inherited"])(
  "a flushed pause is not lost to a session of the old container, if it is %s",
  async (kind) => {
    const { db, reopen, seized, restored } = await backedUp();
    const first = await newFolder();
    let fresh = await seized(first);
    await (await fresh.queue("mail")).pause();
    if (kind !== "its own") {
      await fresh.close();
      fresh = await reopen(kind === "inherited" ? await newFolder() : first);
    }

    await fresh.flushBackup();

    await expect(send(db, "session")).rejects.toMatchObject(CONFLICT);
    expect(await (await (await restored()).queue("mail")).isPaused()).toBe(true);
  },
);

test("a flush without changes keeps an inherited write from an earlier deploy that lacks it", async () => {
  const { db, seized, restored } = await backedUp();
  const earlier = await seized();
  await expect(send(db, "visit")).rejects.toMatchObject(CONFLICT);
  const fresh = await seized();

  await fresh.flushBackup();

  await expect(send(earlier, "order")).rejects.toThrow("a restore does not give this one");
  expect(await (await restored()).getMany(["visit", "order"])).toEqual([true, undefined]);
});

/** A pod that has stopped after its first start, and an order of the old one since. */
async function behind(use: (pod: Database) => Promise<unknown> = async () => {}) {
  const [stage, folder] = [await backedUp(), await newFolder()];
  await stage.db.close();
  await (await stage.reopen(folder)).close();
  // A process with this option sends nothing.
  const apart = { backup: { address: stage.address, restoreOnly: true }, volume: { log: SILENT_LOGGER } };
  const pod = await openHere(folder, apart);
  await use(pod);
  await pod.close();
  const old = await stage.reopen();
  await send(old, "order");
  await old.close();
  return { stage, folder, apart, restart: () => stage.reopen(folder, { handOver: true }) };
}

const LACKS = { ...CONFLICT, name: "BackupError", message: expect.stringContaining("lacks changes") };

test("a pod that restarts on its disk with handOver does not serve the state of its first start", async () => {
  const { stage, folder, restart } = await behind();

  const pods = await Promise.all([restart(), restart()]);

  for (const pod of pods) expect(await pod.get("order")).toBe(true);
  await send(pods[0], "next");
  expect(await (await stage.restored()).getMany(["order", "next"])).toEqual([true, true]);
  expect((await readdir(folder)).filter((name) => /draft|outdated/.test(name))).toEqual([]);
});

test("a stale folder is refused at each start, also without the option, and opens for reading or as a copy", async () => {
  const { stage, folder } = await behind();

  for (let count = 0; count < 2; count += 1) await expect(stage.reopen(folder)).rejects.toMatchObject(LACKS);

  for (const options of [{ readOnly: true }, { backup: { address: stage.address, restoreOnly: true } }]) {
    const db = await openHere(folder, options);
    expect(await db.count()).toBe(0);
    await db.close();
  }
  await expect(openHere(folder)).rejects.toMatchObject(SUPERSEDED);
});

test.each<[string, (pod: Database) => Promise<unknown>, (pod: Database) => Promise<unknown>]>([
  ["item", (pod) => pod.put("own", true), (pod) => pod.get("own")],
  [
    "object",
    async (pod) => await (await pod.objects("files")).put("own", "text"),
    async (pod) => await (await pod.objects("files")).stat("own"),
  ],
  ["dataset", (pod) => pod.dataset("own"), async (pod) => (await pod.datasets()).includes("own")],
])("a folder with an unsent %s is not restored again, not even at its next start", async (_, write, read) => {
  const { folder, restart } = await behind(write);

  for (let count = 0; count < 2; count += 1) await expect(restart()).rejects.toMatchObject(LACKS);

  expect(await read(await openHere(folder, { readOnly: true }))).toBeTruthy();
});

test("an unsent write is not taken for no data after the address has moved", async () => {
  const { stage, folder } = await behind((pod) => pod.put("own", true));
  const address = `${stage.address}-moved`;
  await cp(stage.address, address, { recursive: true });

  await expect(stage.reopen(folder, { address, handOver: true })).rejects.toMatchObject(LACKS);

  expect(await (await openHere(folder, { readOnly: true })).get("own")).toBe(true);
});

test("a folder whose last writes are only in a branch is not restored again", async () => {
  const { db, folder, reopen, seized } = await backedUp();
  const fresh = await seized();
  await send(fresh, "order");
  await expect(send(db, "own")).rejects.toMatchObject(CONFLICT);
  await Promise.all([db.close(), fresh.close()]);

  await expect(reopen(folder, { handOver: true })).rejects.toMatchObject(LACKS);

  expect(await (await openHere(folder, { readOnly: true })).get("own")).toBe(true);
});

test("a folder that was only read keeps its data after another database has used its emptied address", async () => {
  const { db, address, reopen } = await backedUp();
  await send(db, "only copy");
  await db.close();
  const folder = await newFolder();
  await (await reopen(folder)).close();
  await rm(address, { recursive: true });
  for (const key of ["a", "b", "c"]) {
    const other = await reopen(await newFolder());
    await send(other, key);
    await other.close();
  }

  await expect(reopen(folder, { handOver: true })).rejects.toMatchObject(CONFLICT);

  expect(await (await openHere(folder, { readOnly: true })).get("only copy")).toBe(true);
});

test("an outdated folder is not lost if its restore fails", async () => {
  const { stage, folder, restart } = await behind();
  const { ino } = await stat(join(folder, "volume.hf"));
  for (const base of await stage.files("base")) await truncate(base, 20);

  await expect(restart()).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_DAMAGED" });

  await expect(openHere(folder, { create: false })).rejects.toMatchObject(SUPERSEDED);
  expect(await stat(join(folder, "volume.hf"))).toMatchObject({ ino });
});

test("on a disk with room for one copy, each start names the outdated file, and works once that is deleted", async () => {
  const { folder, restart } = await behind();
  keepFileCallsInPool();
  const [former, { statfs }] = [join(folder, "volume.hf.outdated"), fs.promises];
  const disk = vi
    .spyOn(fs.promises, "statfs")
    .mockImplementation(async (path) =>
      Object.assign(await statfs(path), fs.existsSync(former) && { bavail: 0 }),
    );
  onTestFinished(() => disk.mockRestore());

  for (let count = 0; count < 2; count += 1)
    await expect(restart()).rejects.toThrow(`${former} is the former state of this database`);
  await rm(former);

  expect(await (await restart()).get("order")).toBe(true);
});

test("a folder that a handle has open is not restored again", async () => {
  const { folder, apart, restart } = await behind();
  const first = await openHere(folder, apart);

  await expect(restart()).rejects.toMatchObject(LACKS);

  await first.put("own", true);
  expect(await first.getMany(["own", "order"])).toEqual([true, undefined]);
});

test("a folder that another process has open is not restored again", { tags: "long" }, async () => {
  const { folder, apart, restart } = await behind();
  const other = new Program(
    folder,
    `const db = await open(folder, { backup: ${JSON.stringify(apart.backup)} }); console.log("open"); await db.watch().next(); console.log("seen");`,
  );
  await other.line();

  await expect(restart()).rejects.toMatchObject(LACKS);

  const pod = await openHere(folder, apart);
  await pod.put("own", true);
  expect([await pod.get("order"), await other.line()]).toEqual([undefined, "seen"]);
});

test(
  "the workers of a pod that restart together all have the orders of the old pod",
  { tags: "long" },
  async () => {
    const { stage, folder } = await behind();
    const text = `process.removeAllListeners("warning");
    const db = await open(folder, { backup: { address: ${JSON.stringify(stage.address)}, handOver: true } });
    console.log(await db.count());
    await db.watch().next();`;

    const workers = Array.from({ length: 3 }, () => new Program(folder, text));

    expect(await Promise.all(workers.map((worker) => worker.line()))).toEqual(["1", "1", "1"]);
  },
);

test(
  "a first start that crashes right after its opening does not block the next one",
  { tags: "long" },
  async () => {
    const [first, second] = [await newFolder(), await newFolder()];
    const address = `${first}-copies/`;
    const text = `await open(folder, { backup: ${JSON.stringify(address)} }); process.kill(process.pid, "SIGKILL");`;
    await new Program(first, text).exit();
    await unbind(address);

    const db = await openHere(second, { backup: address, create: false, volume: { log: SILENT_LOGGER } });

    await expect(send(db, "order")).resolves.toBeUndefined();
  },
);
