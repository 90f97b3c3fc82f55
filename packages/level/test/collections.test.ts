import { COLLECTION_PROPERTIES } from "@holdfast/item-store/internal";
import { asMigration } from "@holdfast/mistakes";
import { expect, test } from "vitest";
import { closing, newVolume, patientLevel } from "./rig.ts";

test("the function of a migration reads through Level, but writes nothing, also in a dry run", async () => {
  const db = closing(patientLevel((await newVolume()).url));
  await db.put("rate", "7");
  const inMigration = async (work: () => unknown) =>
    await asMigration({ database: {}, names: new Set() }, work);

  for (const write of [
    () => db.put("a", "1"),
    () => db.batch([{ type: "del", key: "rate" }]),
    () => db.clear(),
  ])
    await expect(inMigration(write)).rejects.toThrow("may only read");

  expect([await inMigration(() => db.get("rate")), await db.keys().all()]).toEqual(["7", ["rate"]]);
});

test("Level refuses to open the dataset of a collection", async () => {
  const { url, volume } = await newVolume();
  const users = await volume.createDataset("users", { properties: { user: COLLECTION_PROPERTIES } });
  await users.transaction(async (items) => {
    await items.get("d");
    items.put("rada", "{}");
  });
  const db = closing(patientLevel(url, { dataset: "users" }));

  await expect(db.open()).rejects.toMatchObject({
    cause: { message: expect.stringContaining("is a collection") },
  });
  await expect(db.batch([{ type: "del", key: "rada" }])).rejects.toThrow("not open");
  expect(await users.count()).toBe(1);
});
