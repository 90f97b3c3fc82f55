/* Changes of the catalog during a round. A round that failed and was repeated would send the state after them. */
import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { openBucket, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { ItemStore } from "@holdfast/sharing";
import { BackupError } from "@holdfast/member";
import { nodeClock } from "@holdfast/platform-node";
import { replicate } from "@holdfast/replication";
import { makeVolume, restoreVolumeBy, type Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { DatasetTree } from "@holdfast/volume/internal";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Database } from "../../src/index.ts";
import { all } from "../stage.ts";
import { backedUp, onPut } from "./stage.ts";

const DATASETS = ["doomed", "tree", "tree/leaf", "again", "moved", "rolled", "cloned", "pruned"];

async function volumeAt(url: string): Promise<Volume> {
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  return volume;
}

/** The volume that a restore gives now. */
async function restore(address: string): Promise<Volume> {
  const [target, bucket] = [await newFolder(), await openBucket(address)];
  const access = { bucket, signal: new AbortController().signal, log: SILENT_LOGGER };
  await withMoment(access, {}, ({ read }) => restoreVolumeBy({ read }, `${target}/`, {}));
  return await volumeAt(join(target, "volume.hf"));
}

/** All items and objects. */
async function contentOf(volume: Volume): Promise<object> {
  const content: Record<string, unknown> = {};
  for (const name of await volume.datasets()) content[name] = await all((await volume.dataset(name)).scan());
  for (const store of await volume.objectStores()) {
    const objects = await volume.objects(store.name);
    for await (const { name } of objects.list())
      content[`${store.name}: ${name}`] = (await buffer(objects.stream(name))).toString("base64");
  }
  return content;
}

/** Leaves unsent writes in all that is going to change. The result makes the changes. */
async function prepare(db: Database, volume: Volume, sourcePath: string): Promise<() => Promise<void>> {
  await makeVolume(sourcePath, { sizeBytes: 16 << 20 });
  const source = await volumeAt(sourcePath);
  const original = await source.createDataset("replica");
  const receive = async (name: string): Promise<void> => {
    await original.put(name, "received");
    await original.snapshot(name);
    const sides = {
      source: await source.endpoint({ dataset: "replica" }),
      target: await volume.endpoint({ dataset: "replica" }),
    };
    const { outcomes } = await replicate({ ...sides, job: "job", clock: nodeClock }).result;
    expect(outcomes).toMatchObject([{ state: "replicated" }]);
  };
  const fill = async (name: string): Promise<void> => {
    for (const dataset of DATASETS) await (await db.dataset(dataset)).put(name, 1);
    await (await db.collection("records")).put(name, { name });
    await (await db.queue("jobs")).add({ name });
    await (await db.objects("dropped")).put(name, randomBytes(70_000));
    await receive(name);
  };
  await fill("sent");
  for (const name of ["rolled", "cloned", "pruned"]) await (await volume.dataset(name)).snapshot("then");
  await db.flushBackup();
  await fill("unsent");
  return async () => {
    for (const name of ["doomed", "again", "records", "queues/jobs"]) await db.destroyDataset(name);
    await volume.destroyDataset("tree", { recursive: true });
    for (const name of ["again", "brief"]) await (await db.dataset(name)).put("new", 1);
    await db.destroyDataset("brief");
    await volume.renameDataset("moved", "again/moved");
    await (await volume.dataset("rolled")).rollback("then");
    await (await volume.dataset("cloned")).clone("then", "twin");
    await (await volume.dataset("cloned")).snapshot("now");
    await (await volume.dataset("pruned")).destroySnapshot("then");
    await volume.dropObjectStore("dropped");
    await receive("later");
  };
}

/** Runs `change` once: after the cut, while the server waits for a writer and has no snapshot yet. */
function afterCut(change: () => Promise<void>): void {
  const spy = vi.spyOn(ItemStore.prototype, "enterCut");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: ItemStore) {
    spy.mockRestore();
    await this.enterCut();
    await change();
  });
}

test.each([
  ["a step", "is taken"],
  ["a step", "is sent"],
  ["a full copy", "is taken"],
  ["a full copy", "is sent"],
])("no change of the catalog fails a flush while %s %s", { tags: "long" }, async (piece, time) => {
  const { db, folder, address, files } = await backedUp();
  const volume = await volumeAt(join(folder, "volume.hf"));
  const change = await prepare(db, volume, `${folder}.source`);
  let atPut: (() => Promise<void>) | undefined;
  await onPut(address, async (key) => {
    const once = key.startsWith("histories/") ? atPut : undefined;
    if (once !== undefined) atPut = undefined;
    await once?.();
  });
  // After a failure the sender lists the bucket, and sends a full copy if files are missing.
  for (const path of piece === "a full copy" ? await files("base") : []) await rm(path);
  atPut = () => Promise.reject(new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", "down"));
  await expect(db.flushBackup()).rejects.toThrow("down");
  const before = await contentOf(volume);
  await db.put("writer", 1);
  await db.delete("writer");
  const [doomed] = await volume.datasetInfos({ under: "doomed" });
  const swept = vi.spyOn(DatasetTree.prototype, "forget");
  onTestFinished(() => swept.mockRestore());
  const changed = Promise.withResolvers<void>();
  const hook = (): Promise<void> => change().then(changed.resolve, changed.reject);
  if (time === "is taken") afterCut(hook);
  else atPut = hook;

  await Promise.all([db.flushBackup(), changed.promise]);

  expect([await contentOf(await restore(address)), (await db.status()).isHealthy]).toEqual([before, true]);
  await expect.poll(() => volume.space()).toMatchObject({ objectBytes: 0 });
  await expect.poll(() => swept).toHaveBeenCalledWith(doomed?.id);
  await db.flushBackup();
  const after = await contentOf(volume);
  expect(await contentOf(await restore(address))).toEqual(after);
  expect(after).toHaveProperty("twin");
});
