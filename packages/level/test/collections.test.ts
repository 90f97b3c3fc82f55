import { COLLECTION_PROPERTIES } from "@holdfast/item-store/internal";
import { expect, test } from "vitest";
import { closing, newVolume, patientLevel } from "./rig.ts";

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
