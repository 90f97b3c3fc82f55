/* A dataset is a collection or plain, and no copy and no earlier handle mixes the two. */
import { join } from "node:path";
import {
  ANSWERS,
  answersOf,
  fillBills,
  LATER_ANSWERS,
  replaceDraft,
} from "@holdfast/database/test/queries/copies";
import { all, openHere } from "@holdfast/database/test/stage";
import { COLLECTION_PROPERTIES, type DatasetDirectory } from "@holdfast/item-store/internal";
import { portOf } from "@holdfast/datasets/internal";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

const place = useWorkplace();
const LONG = { tags: "long" };
const INDEXES = { email: { fields: ["email"], unique: true } } as const;
const ADA = { email: "ada@x" };
const REPLACED = { code: "ERR_HOLDFAST_DATASET_DESTROYED", message: expect.stringContaining("replaced by") };

/** A closed database with the collection "users" and the dataset "notes". */
async function made(name: string): Promise<string> {
  const folder = join(place.directory, name);
  await using db = await openHere(folder);
  await (await db.collection("users", { indexes: INDEXES })).put("ada", ADA);
  await (await db.dataset("notes")).put("d", "milk");
  return folder;
}

async function succeed(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runHere(words);
  expect({ words, code, error: code === 0 ? "" : stdout + stderr }).toEqual({ words, code: 0, error: "" });
  return stdout;
}

test("a program that reads all datasets of a volume also gets the stored items of a collection", async () => {
  await using volume = await openPatientVolume(join(await made("reads"), "volume.hf"));

  const items = await all((await volume.dataset("users")).scan());

  expect(items.map(({ key }) => Buffer.from(key).toString())).toContain("rada");
});

test("a handle from before the first receive does not damage the collection that arrives", async () => {
  const folder = await made("earlier");
  await using db = await openHere(folder);
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const [items, dataset] = [await db.dataset("copy"), await volume.dataset("copy")];
  expect([await items.get("d"), await dataset.get("d")]).toEqual([undefined, undefined]);
  await dataset.setProperties({ placeholder: true });

  await succeed("replicate", `${folder}/#users`, `${folder}/#copy`, "--snapshot");
  await dataset.promote({ force: true });

  const outcomes = await Promise.allSettled([
    items.put("d", 1),
    items.increment("d"),
    items.transaction((tx) => tx.put("d", 1)),
    items.get("ada"),
    dataset.put("d", "1"),
    dataset.transaction(async (part) => part.delete("d")),
    volume.batch([{ dataset, key: "d" }]),
    dataset.count(),
  ]);
  expect(outcomes).toMatchObject(outcomes.map(() => ({ reason: REPLACED })));
  expect(await (await db.collection("copy")).check()).toMatchObject({ entriesCount: 1, problemsCount: 0 });
});

test("reports and lists of a replica lose no record and no included value", LONG, async () => {
  const [folder, target] = [await made("bills"), await made("replica")];
  const replicate = () => succeed("replicate", `${folder}/#bills`, `${target}/#bills`, "--snapshot");
  await using db = await openHere(folder);
  const change = await fillBills(db);
  await replicate();
  await change();

  await replicate();

  await using replica = await openHere(target);
  expect(await answersOf(replica)).toMatchObject(ANSWERS);
  await using volume = await openPatientVolume(join(target, "volume.hf"));
  await (await volume.dataset("bills")).promote({ force: true });
  await replaceDraft(replica);
  expect(await answersOf(replica)).toMatchObject(LATER_ANSWERS);
});

test("plain items that an empty collection receives make it plain", async () => {
  const folder = await made("reverse");
  await using db = await openHere(folder);
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const [records, dataset] = [await db.collection("copy"), await volume.dataset("copy")];
  await dataset.setProperties({ placeholder: true });

  await succeed("replicate", `${folder}/#notes`, `${folder}/#copy`, "--snapshot");

  await expect(dataset.setProperties({ user: COLLECTION_PROPERTIES })).rejects.toThrow("is a plain dataset");
  await dataset.promote({ force: true });
  await expect(records.put("ada", ADA)).rejects.toMatchObject(REPLACED);
  expect(await (await db.dataset("copy")).get("d")).toBe("milk");
});

test("a collection is not replicated into main, which stays usable", async () => {
  const folder = await made("main");

  const { code, stdout, stderr } = await runHere([
    "replicate",
    `${folder}/#users`,
    `${folder}/#main`,
    "--snapshot",
  ]);

  expect([code === 0, stdout + stderr]).toEqual([
    false,
    expect.stringContaining('cannot be received into "main"'),
  ]);
  await using db = await openHere(folder);
  await db.put("d", 1);
  expect(await db.count()).toBe(1);
});

test(
  "a collection that release 0.4.0 has put into main stays sound, is copied, and can be moved",
  LONG,
  async () => {
    const folder = await made("released");
    {
      await using volume = await openPatientVolume(join(folder, "volume.hf"));
      const main = await volume.dataset();
      const directory = portOf(main).store.directory as DatasetDirectory;
      await directory.editor().setProperties(await main.info(), { user: COLLECTION_PROPERTIES }, undefined);
    }
    {
      await using db = await openHere(folder);
      const users = await db.collection("main", { indexes: INDEXES });
      await db.transaction((tx) => tx.in(users).put("ada", ADA));
      const outcomes = await Promise.allSettled([
        db.put("d", 1),
        db.compareAndSet("d", undefined, 1),
        db.get("ada"),
        db.count(),
      ]);
      const refusal = { reason: { message: expect.stringContaining("is a collection") } };
      expect(outcomes).toMatchObject(outcomes.map(() => refusal));
    }
    await succeed("backup", folder, `${folder}.backup`);
    await succeed("restore", `${folder}.backup`, `${folder}-1.hf`);
    await succeed("backup", folder, `${folder}-bucket/`);
    await succeed("restore", `${folder}-bucket/`, `${folder}-2.hf`);
    await succeed("shrink", folder);
    for (const url of [`${folder}-1.hf`, `${folder}-2.hf`, folder])
      expect(await succeed("get", url, "ada@x", "--index", "email")).toContain("ada@x");

    await succeed("replicate", "set-aside", `${folder}/#main`);

    await using db = await openHere(folder);
    await db.put("d", 1);
    expect(await db.count()).toBe(1);
    expect(await (await db.collection("main.old")).by("email").get("ada@x")).toEqual({
      key: "ada",
      value: ADA,
    });
  },
);
