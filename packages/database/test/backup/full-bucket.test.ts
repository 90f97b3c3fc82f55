/* A bucket that can be read, but takes no writes. */
import { randomBytes } from "node:crypto";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type BackupSettings,
  type Bucket,
  ContinuousBackup,
  NoRoomError,
  openBucket,
  withMoment,
} from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { BackupError } from "@holdfast/member";
import { openByPlan, restoreVolumeBy } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHere } from "../stage.ts";
import { CONFLICT, send } from "./later.ts";
import { backedUp, unbind } from "./stage.ts";

const FULL = new NoRoomError("ERR_HOLDFAST_BACKUP_REFUSED", "QuotaExceeded");

/** A closed database whose backup has two bases. */
async function withOldBase() {
  const stage = await backedUp();
  await stage.db.put("large", randomBytes(1_200_000).toString("base64"));
  await stage.db.flushBackup();
  await expect.poll(() => stage.files("base")).toHaveLength(2);
  await stage.db.close();
  return stage;
}

/** A handle whose process sends nothing. */
function openApart({ folder, address }: Readonly<Record<"folder" | "address", string>>) {
  return openHere(folder, { backup: { address, restoreOnly: true } });
}

/** Does what `holdfast backup` does, with a bucket that refuses the keys for which `isFull` holds. */
async function sendOnce(
  { folder, address }: Readonly<Record<"folder" | "address", string>>,
  isFull: (key: string) => Promise<boolean> | boolean,
  { failure = FULL, ...settings }: Partial<BackupSettings & { failure: Error }> = { keepMs: 1 },
): Promise<void> {
  const [bucket, url] = [await openBucket(address), join(folder, "volume.hf")];
  const put: Bucket["put"] = bucket.put.bind(bucket);
  bucket.put = async (key, ...rest) => ((await isFull(key)) ? Promise.reject(failure) : put(key, ...rest));
  const volume = await openByPlan(url, timeOptions());
  const backup = new ContinuousBackup(bucket, { url, everyMs: 0, log: SILENT_LOGGER, ...settings });
  await backup.sendOnce(volume, new AbortController().signal).finally(() => volume.close());
}

test("a full bucket is pruned without a successful step, and the backup goes on", async () => {
  const stage = await withOldBase();
  const [oldest = ""] = await stage.files("base");
  await (await openApart(stage)).put("order", 1);

  await sendOnce(stage, async () => (await stage.files("base")).includes(oldest));

  expect(await (await stage.restored()).get("order")).toBe(1);
});

test(
  "a bucket that stays full keeps its newest moment, and the failure is reported",
  { tags: "long" },
  async () => {
    const stage = await withOldBase();

    await expect(sendOnce(stage, () => true)).rejects.toThrow("QuotaExceeded");

    expect(await stage.files("base")).toHaveLength(1);
    expect(await (await stage.restored()).count()).toBe(1);
  },
);

test(
  "the status names a full bucket after its sender has ended, until a moment arrives",
  { tags: "long" },
  async () => {
    const stage = await backedUp();
    await stage.db.close();
    const db = await openApart(stage);
    await db.put("order", 1);
    await db.close();
    const failure = new BackupError(FULL.code, "QuotaExceeded ".padEnd(1000, "ü"));
    await expect(sendOnce(stage, () => true, { failure, everyMs: 1000 })).rejects.toThrow("QuotaExceeded");

    for (const readOnly of [true, false]) {
      const later = await (readOnly ? openHere(stage.folder, { readOnly }) : openApart(stage));
      expect(await later.status()).toMatchObject({
        isHealthy: false,
        problems: [expect.stringContaining("fails: QuotaExceeded")],
      });
      await later.close();
    }
    await sendOnce(stage, () => false);
    expect(await (await openHere(stage.folder, { readOnly: true })).status()).toMatchObject({
      isHealthy: true,
    });
  },
);

test("a merge that finds no room does not keep the sender from pruning", { tags: "long" }, async () => {
  const stage = await withOldBase();
  await (await openApart(stage)).put("order", 1);

  await sendOnce(stage, (key) => key.includes("/base/"));

  expect(await stage.files("base")).toHaveLength(1);
});

test("a superseded database deletes nothing from a full bucket", { tags: "long" }, async () => {
  const stage = await withOldBase();
  const heir = await stage.reopen(await newFolder());
  await heir.put("order", 1);
  await heir.close();
  const before = await stage.files();

  await expect(sendOnce(stage, () => true)).rejects.toThrow("lacks changes");

  expect(await stage.files()).toEqual(before);
});

test.for([
  ["goes from a full bucket, with a warning", FULL, ["backup.branch-given-up"]],
  ["stays during another failure of writes", new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", "down"), []],
  ["stays while the credentials are refused", new BackupError(FULL.code, "ExpiredToken"), []],
] as const)("a branch that is older than keepMs %s", { tags: "long" }, async ([, failure, warnings]) => {
  const { db, address, files, seized, restored } = await backedUp();
  const [[oldest = ""], folder] = [await files("base"), await newFolder()];
  const heir = await seized(folder);
  await expect(send(db, "visit")).rejects.toMatchObject(CONFLICT);
  await heir.put("large", randomBytes(1_200_000).toString("base64"));
  await heir.flushBackup();
  await expect.poll(() => files("base")).toHaveLength(2);
  await Promise.all([db.close(), heir.close()]);
  await (await openApart({ folder, address })).put("order", 1);
  const events: string[] = [];
  const log = { ...SILENT_LOGGER, warn: (facts: object) => void events.push(Reflect.get(facts, "event")) };
  const hasBranch = async (): Promise<boolean> => (await files("base")).includes(oldest);

  await Promise.allSettled([sendOnce({ folder, address }, hasBranch, { keepMs: 1, log, failure })]);

  expect(events.filter((event) => event !== "backup.failed")).toEqual(warnings);
  expect([await hasBranch(), await (await restored()).get("order")]).toEqual(
    failure === FULL ? [false, 1] : [true, undefined],
  );
});

test(
  "a database that keeps replacing an object gets a later base, behind which a full bucket is pruned",
  { tags: "long" },
  async () => {
    const stage = await backedUp({ closeTimeoutMs: Infinity });
    const [store, bytes] = [await stage.db.objects("files"), randomBytes(3_000_000)];
    for (let count = 0; count < 8; count += 1)
      await store.put("report", bytes).then(() => stage.db.flushBackup());
    await stage.db.close();
    await (await openApart(stage)).put("order", 1);

    await sendOnce(stage, async () => (await stage.files("objects")).length >= 8);

    expect(await (await stage.restored()).get("order")).toBe(1);
  },
);

test("a start on an empty disk names the way to the data while the address takes no writes", async () => {
  const { db, address, reopen } = await backedUp();
  await db.close();
  await rm(join(address, "ended"), { recursive: true, force: true });
  await writeFile(join(address, "ended"), "no folder");
  const folder = await newFolder();

  await expect(reopen(folder)).rejects.toThrow(`\`holdfast restore ${address}/ ${folder}/\``);
});

test(
  "a database that a person has restored from a full bucket makes room for its first flush",
  { tags: "long" },
  async () => {
    const [{ address, files, restored }, folder] = [await withOldBase(), await newFolder()];
    const [[oldest = ""], bucket] = [await files("base"), await openBucket(address)];
    await withMoment(
      { bucket, signal: new AbortController().signal, log: SILENT_LOGGER },
      {},
      ({ read, senderState }) => restoreVolumeBy({ read, senderState }, `${folder}/`, {}),
    );
    await unbind(address);
    const put: Bucket["put"] = bucket.put.bind(bucket);
    const quota = vi.spyOn<Bucket, "put">(Object.getPrototypeOf(bucket), "put");
    onTestFinished(() => quota.mockRestore());
    quota.mockImplementation(async (...call) =>
      (await files("base")).includes(oldest) ? Promise.reject(FULL) : put(...call),
    );
    const db = await openHere(folder, { backup: { address, keepMs: 1, everyMs: 86_400_000 } });
    await db.flushBackup();

    await db.put("order", 1);
    await db.flushBackup();

    expect(await (await restored()).get("order")).toBe(1);
  },
);
