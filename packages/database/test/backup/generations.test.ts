/* Each start has an empty disk. */
import { randomBytes } from "node:crypto";
import { readFile, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { openBucket, withMoment } from "@holdfast/backup";
import { MIB, SILENT_LOGGER } from "@holdfast/environment/internal";
import { restoreVolumeBy, type Volume } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";
import { backedUp } from "./stage.ts";

/** Such a name takes further ids from the counter of objects. */
const LONG_NAME = "long/".repeat(150);

/** The method is internal, so the declarations lack it. */
function volumeOf(db: Database): Volume {
  return Reflect.get(db, "presentVolume").call(db);
}

async function stateOf(db: Database): Promise<Map<string, unknown>> {
  const state = new Map<string, unknown>();
  for (const name of (await db.datasets()).filter((each) => !each.startsWith("queues")))
    for (const { key, value } of await all((await db.dataset(name)).scan()))
      state.set(`${name}:${key}`, value);
  const files = await db.objects("files");
  for await (const { name } of files.list()) state.set(name, String(await buffer(files.stream(name))));
  return state;
}

test(
  "generations of cold starts share one base, and neither lose nor resurrect anything",
  { tags: "long" },
  async () => {
    const stage = await backedUp();
    const model = new Map<string, unknown>();
    let [{ db }, lastId] = [stage, 0n];
    for (let n = 0; n < 5; n += 1) {
      const files = await db.objects("files");
      for (const name of ["main", `set${n}`]) {
        await (await db.dataset(name)).put(`key${n}`, n);
        model.set(`${name}:key${n}`, n);
      }
      for (const name of [`file${n}`, `${LONG_NAME}${n}`, "replaced"]) {
        await files.put(name, "x".repeat(n));
        model.set(name, "x".repeat(n));
      }
      const line = String(n).repeat(n % 2 === 0 ? 70_000 : 3);
      await files.append("log", line);
      model.set("log", [model.get("log"), line].join(""));
      await db.delete(`key${n - 2}`);
      await files.delete(`file${n - 2}`);
      if (n > 1) await db.destroyDataset(`set${n - 2}`);
      for (const key of [`main:key${n - 2}`, `file${n - 2}`, `set${n - 2}:key${n - 2}`]) model.delete(key);
      await (await db.queue("mail")).add(n);
      const id = await db.allocateIds(1);
      expect(id).toBeGreaterThan(lastId);
      lastId = id;
      // These have the highest ids, and their entries stay in the chain.
      await (await db.dataset("doomed")).put("ghost", n);
      for (const part of ["gh", "ost"]) {
        await files.append("doomed", part);
        await db.flushBackup();
      }
      await db.destroyDataset("doomed");
      await files.delete("doomed");
      await db.flushBackup();
      await db.close();

      db = await stage.reopen(await newFolder());

      expect(await stateOf(db)).toEqual(model);
      expect(await (await db.queue("mail")).counts()).toMatchObject({ waiting: n + 1 });
    }
    expect(await stage.files("base")).toHaveLength(1);
    expect(await stage.files("objects")).toHaveLength(3);
  },
);

test("a start that only reads sends no piece, and a write sends no unchanged data", async () => {
  const { db, files, reopen } = await backedUp();
  await db.put("bulk", randomBytes(20_000).toString("hex"));
  await (await db.objects("files")).put("photo", randomBytes(20_000));
  await db.flushBackup();
  await db.close();
  const before = await files("histories");

  const heir = await reopen(await newFolder());
  await stateOf(heir);
  await heir.flushBackup();
  expect(await files("histories")).toEqual(before);

  await heir.put("a", 1);
  await heir.flushBackup();
  const added = (await files("histories")).filter((path) => !before.includes(path));
  expect(added).toHaveLength(1);
  expect((await readFile(added[0] ?? "")).length).toBeLessThan(1000);
});

test("a restored folder has the size of its data, not of its original", async () => {
  const { db, folder, reopen } = await backedUp();
  await volumeOf(db).grow({ sizeBytes: 96 * MIB });
  await db.put("a", 1);
  await db.flushBackup();
  await db.close();
  expect((await stat(join(folder, "volume.hf"))).size).toBe(96 * MIB);
  await rm(folder, { recursive: true });

  expect(await (await reopen()).get("a")).toBe(1);

  expect((await stat(join(folder, "volume.hf"))).size).toBeLessThanOrEqual(32 * MIB);
});

test("a restore begins again in a larger file if the first was too small", { tags: "long" }, async () => {
  const { db, address } = await backedUp();
  await (await db.objects("files")).put("film", Buffer.alloc(17 * MIB));
  await db.flushBackup();
  const access = {
    bucket: await openBucket(address),
    signal: new AbortController().signal,
    log: SILENT_LOGGER,
  };
  const folder = await newFolder();

  await withMoment(access, {}, ({ read }) =>
    restoreVolumeBy(
      { read: (tell) => read((outline) => tell({ ...outline, usedBytes: 12 * MIB })) },
      `${folder}/`,
      {},
    ),
  );

  expect(await (await (await openHere(folder)).objects("files")).stat("film")).toMatchObject({
    size: 17 * MIB,
  });
});

test("moved datasets, flags and properties last through cold starts", async () => {
  const { db, reopen } = await backedUp();
  const describe = async (each: Database) =>
    (await volumeOf(each).datasetInfos()).map((info) => ({ ...info, nextId: 0n }));
  await (await db.dataset("child")).put("a", 1);
  await (await volumeOf(db).dataset("child")).setProperties({ readOnly: true, user: { "app:team": "blue" } });
  await volumeOf(db).renameDataset("child", "younger/child", { parents: true });
  await (await volumeOf(db).dataset("younger")).setProperties({ placeholder: true });
  const infos = await describe(db);
  await db.flushBackup();
  await db.close();

  const second = await reopen(await newFolder());
  expect(await describe(second)).toEqual(infos);
  await volumeOf(second).renameDataset("younger", "renamed");
  const renamed = await describe(second);
  await second.flushBackup();
  await second.close();

  const third = await reopen(await newFolder());
  expect(await describe(third)).toEqual(renamed);
  expect(await (await third.dataset("renamed/child")).get("a")).toBe(1);
});
