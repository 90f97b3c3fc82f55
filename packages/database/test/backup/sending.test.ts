/* What reaches the bucket, and when. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdir, readdir, rename, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, Program } from "@holdfast/workplace";
import { keepDefaultTimes } from "@holdfast/workplace/times";
import { expect, onTestFinished, test } from "vitest";
import { openHere } from "../stage.ts";
import { backedUp, contentOf } from "./stage.ts";

const UNAVAILABLE = { code: "ERR_HOLDFAST_BACKUP_UNAVAILABLE" };

test("a deleted folder comes back with its items, jobs and objects, and lock tokens go on rising", async () => {
  const { db, folder, reopen, warnings } = await backedUp();
  await db.put("gone", 1);
  await db.flushBackup();
  await Promise.all([db.delete("gone"), db.put("ada", 1815), db.put("here", 1, { ephemeral: true })]);
  await (await db.queue("mail")).add("hello", { id: "first" });
  await (await db.objects("files")).put("note", "text");
  const { token } = await db.lock("printer");
  await db.close();
  await rm(folder, { recursive: true });

  const again = await reopen();

  expect(await again.getMany(["gone", "ada", "here"])).toEqual([undefined, 1815, undefined]);
  expect(await (await again.queue("mail")).get("first")).toMatchObject({ data: "hello" });
  expect(await (await again.objects("files")).stat("note")).toMatchObject({ size: 4 });
  expect(BigInt((await again.lock("printer")).token)).toBeGreaterThan(BigInt(token));
  expect(warnings).toContain("backup.restored");
});

test("the writes of a process without the option are sent without a flush", async () => {
  const { db, folder, restored } = await backedUp({ everyMs: 50 });

  await new Program(folder, `await (await open(folder)).put("other", 1);`).exit();

  await expect.poll(async () => (await db.status()).backup).toMatchObject({ lagMs: 0, hasSender: true });
  expect(await (await restored()).get("other")).toBe(1);
});

test("a round of a few changes takes two commits", async () => {
  const { db, folder, files, restored } = await backedUp({ everyMs: 50 });
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  const counts: number[] = [];

  // Merges add commits to some rounds. On a busy machine, a confirmation may wait so long that it gets its own.
  for (let round = 1; round <= 8 || (round <= 64 && !counts.includes(2)); round += 1) {
    const { commits } = await volume.status();
    const steps = await files("0");
    await db.put("round", round);
    await expect.poll(() => files("0")).not.toEqual(steps);
    // `db.status` reads the datasets, which would commit the confirmation that waits for the next round.
    await expect.poll(async () => (await volume.status()).backup?.lagMs).toBe(0);
    counts.push((await volume.status()).commits - commits);
  }

  expect(counts).toContain(2);
  expect(await (await restored()).get("round")).toBe(counts.length);
});

test("a program that ends without close sends its last writes", async () => {
  const { db, folder, address, restored } = await backedUp();
  await db.close();
  const options = JSON.stringify({ backup: { address, everyMs: 3_600_000, closeTimeoutMs: 600_000 } });

  const text = `const db = await open(folder, ${options}); await db.flushBackup(); await db.put("last", 1);`;

  expect(await new Program(folder, text).exit()).toBe(0);
  expect(await (await restored()).get("last")).toBe(1);
});

test("a database without writes needs no bucket, also after a restart", async () => {
  const { db, address, reopen, warnings } = await backedUp();
  await Promise.all([
    db.put("a", 1),
    db.objects("files").then((files) => files.put("a", "1")),
    db.queue("mail"),
  ]);
  await db.close();
  await rename(address, `${address}-away`);

  const again = await reopen();
  await Promise.all([again.get("a"), again.objects("files"), again.queue("mail")]);
  await again.flushBackup();
  await again.close();

  expect(warnings.filter((event) => event.startsWith("backup."))).toEqual([]);
});

test("a step has neither unchanged datasets and objects, nor the old part of an appended object", async () => {
  const { db, files, restored } = await backedUp();
  const store = await db.objects("files");
  await store.put("log", randomBytes(200_000));
  for (let index = 0; index < 20; index += 1)
    await (await db.dataset(`tenant-${index}`)).put("a", randomBytes(500).toString("hex"));
  await db.flushBackup();
  const before = await files();

  await Promise.all([db.put("a", 1), store.append("log", "line")]);
  await db.flushBackup();

  const [step = "", ...others] = (await files()).filter((path) => !before.includes(path));
  expect([(await stat(step)).size < 500, others]).toEqual([true, []]);
  expect(await contentOf(await restored())).toEqual(await contentOf(db));
});

test("an outage fails no call, warns once, shows in the status, and is made up for after a restart", async () => {
  const { db, address, reopen, restored, warnings } = await backedUp();
  const store = await db.objects("files");
  await Promise.all([db.put("old", 1), store.put("old", "1"), store.put("log", "1"), db.dataset("doomed")]);
  await db.flushBackup();
  await rename(address, `${address}-away`);

  await Promise.all([db.delete("old"), db.put("new", 1), store.delete("old"), store.append("log", "2")]);
  await db.destroyDataset("doomed");
  for (let count = 0; count < 2; count += 1)
    await expect(db.flushBackup()).rejects.toMatchObject(UNAVAILABLE);
  expect((await db.status()).backup).toMatchObject({ problem: UNAVAILABLE });
  await db.close();
  expect(warnings.filter((event) => event.startsWith("backup."))).toEqual([
    "backup.failed",
    "backup.rest-unsent",
  ]);
  const again = await reopen();
  await rename(`${address}-away`, address);
  await expect.poll(() => again.flushBackup()).toBeUndefined();

  expect(await contentOf(await restored())).toEqual(await contentOf(again));
});

test("renamed, recreated, cloned and rolled back datasets are restored as they are, and users see no bookmark", async () => {
  const { db, folder, restored } = await backedUp();
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  for (const name of ["child", "again", "past", "parent"]) await (await db.dataset(name)).put(name, 1);
  const past = await volume.dataset("past");
  await past.snapshot("then");
  await (await db.dataset("past")).put("later", 1);
  await db.flushBackup();

  await volume.renameDataset("child", "parent/child");
  await db.destroyDataset("again");
  await (await db.dataset("again")).put("new", 1);
  await past.clone("then", "twin");
  await past.rollback("then");
  await db.flushBackup();

  expect(await contentOf(await restored())).toEqual(await contentOf(db));
  expect(await past.bookmarks()).toEqual([]);
});

test("an emptied bucket gets everything again", async () => {
  const { db, address, reopen, restored } = await backedUp();
  await db.put("early", 1);
  await db.close();
  await rm(join(address, "histories"), { recursive: true });

  const again = await reopen();
  await again.put("late", 1);
  await again.flushBackup();

  expect(await (await restored()).getMany(["early", "late"])).toEqual([1, 1]);
});

test.each(["SIGKILL", "SIGSTOP"] as const)(
  "another process sends after the sender gets %s",
  { tags: "long" },
  async (signal) => {
    keepDefaultTimes();
    const { db, folder, address, reopen, restored } = await backedUp();
    await db.close();
    const server = new Program(folder, `await open(folder); console.log(); process.stdin.resume();`);
    await server.line();
    const sender = new Program(
      folder,
      `await (await open(folder, ${JSON.stringify({ backup: address })})).flushBackup(); console.log(); process.stdin.resume();`,
    );
    await sender.line();
    const second = await reopen();

    sender.child.kill(signal);
    await second.put("after", 1);
    await second.flushBackup();

    expect(await (await restored()).get("after")).toBe(1);
  },
);

test("a flush without the option, a file as the address and a second address are refused with the cause", async () => {
  const { folder, address } = await backedUp();
  await writeFile(`${address}-file`, "");

  await expect((await openHere(":memory:")).flushBackup()).rejects.toThrow("pass the option backup");
  await expect(openHere(await newFolder(), { backup: `${address}-file` })).rejects.toThrow("not a directory");
  await expect(openHere(folder, { backup: `${address}-2` })).rejects.toThrow("one address");
  await expect(openHere(":memory:", { backup: address })).rejects.toThrow(TypeError);
});

test("a round that sends nothing does not count as the last backup", async () => {
  const { db, reopen } = await backedUp();
  await db.put("ada", 1815);
  await db.close();
  const closedMs = Date.now();

  const again = await reopen();
  await again.flushBackup();

  expect((await again.status()).lastBackupMs).toBeLessThanOrEqual(closedMs);
});

test("a short program that finds its backup damaged does not leave it beyond restoring", async () => {
  const { db, files, reopen, restored } = await backedUp({ keepMs: 0, closeTimeoutMs: Infinity });
  await db.close();
  for (const base of await files("base")) await truncate(base, 20);

  const again = await reopen();
  await again.put("late", 1);
  await again.close();

  expect(await (await restored()).get("late")).toBe(1);
});

test("a new address whose disk appears after the opening works without a restart", async () => {
  const { db, folder, address } = await backedUp();
  await db.close();
  const again = await openHere(folder, { backup: `${address}-disk/copies`, volume: { log: SILENT_LOGGER } });
  await expect(again.flushBackup()).rejects.toMatchObject(UNAVAILABLE);

  await mkdir(`${address}-disk`);

  await expect(again.flushBackup()).resolves.toBeUndefined();
});

test(
  "a backup does not go on in the empty mount point of an unmounted disk",
  { tags: "long" },
  async ({ skip }) => {
    const folder = await newFolder();
    const point = `${folder}-disk`;
    await mkdir(point);
    await writeFile(`${point}.fstab`, `tmpfs ${point} tmpfs defaults 0 0\n`);
    const mount = 'exec 2>&1; mount --bind "$0.fstab" /etc/fstab && mount -t tmpfs tmpfs "$0" && exec "$@"';
    const withDisk = ["-m", "sh", "-c", mount, point];
    const trial = spawnSync("unshare", [...withDisk, "umount", "--lazy", point]);
    skip(
      trial.status !== 0,
      `cannot mount and unmount here: ${trial.error?.message ?? trial.output.join("")}`,
    );
    const text = `const db = await open(folder, { backup: folder + "-disk" });
    await db.flushBackup();
    (await import("node:child_process")).execFileSync("umount", ["--lazy", folder + "-disk"]);
    await db.put("late", 1);
    console.log("the flush gave", await db.flushBackup().catch(String));`;

    const program = new Program(folder, text, {
      before: `process.on("uncaughtExceptionMonitor", (error) => console.log(JSON.stringify(error.stack)));`,
      command: ["unshare", ...withDisk, process.execPath, "--no-warnings", "--input-type=module", "-e"],
    });

    const [line, ending] = [await program.line(), await program.exit()];
    expect(ending, `the program printed ${line}`).toBe(0);
    expect(line).toMatch(/^the flush gave .*which is not mounted/);
    expect(await readdir(point)).toEqual([]);
  },
);
