/* The migrations of release 0.6, which stores no order and no edition. */
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "../stage.ts";
import { withRawItems } from "./raw-items.ts";

test("an open handle notices a rollback to the time before a migration that 0.6 has run", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const bare = await db.collection("things", { anyShape: true });
  await bare.put("key", {});
  await bare.snapshot("before");
  await withRawItems(folder, (items) => items.put("ma", JSON.stringify({ doneCount: 1, isDone: true })));
  const things = await db.collection("things", { migrations: [{ name: "a", retired: true }] });

  await bare.rollback("before");

  await expect(things.get("key")).rejects.toMatchObject({ code: "ERR_HOLDFAST_MIGRATION_PENDING" });
});
