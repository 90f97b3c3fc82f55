/* The bookmarks of a backup keep deletions, which must not take the way out of a full database. */
import { randomBytes } from "node:crypto";
import { rename } from "node:fs/promises";
import { expect, test } from "vitest";
import { backedUp } from "./stage.ts";

const SMALL = { maxSizeBytes: 16 * 2 ** 20 };

test.each(["works", "is away"])(
  "a full database can be emptied and filled again while its bucket %s",
  async (state) => {
    const { db, address, restored } = await backedUp({ everyMs: 200 }, SMALL);
    let count = 0;
    for (const sizeBytes of [20_000, 500])
      await expect(async () => {
        for (; ; count += 1) await db.put(`old/${count}`, randomBytes(sizeBytes).toString("hex"));
      }).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
    await db.flushBackup();
    expect(await (await restored()).count()).toBe(count);
    if (state === "is away") await rename(address, `${address}-away`);

    for (let index = 0; index < count; index += 1) await db.delete(`old/${index}`);
    for (let index = 0; index < 500; index += 1)
      await db.put(`new/${index % 20}`, randomBytes(20_000).toString("hex"));

    if (state === "is away") await rename(`${address}-away`, address);
    await expect.poll(() => db.flushBackup()).toBeUndefined();
    expect(await (await restored()).count()).toBe(20);
  },
);
