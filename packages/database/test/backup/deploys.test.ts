/* One address, and disks that come and go. */
import { randomBytes } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { listMoments, openBucket } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { openHere } from "../stage.ts";
import { CONFLICT, DAY_MINUTES, send, sendLater } from "./later.ts";
import { backedUp, contentOf } from "./stage.ts";

test.each(["before", "after"])(
  "an old container that was cut off, and writes %s the new one, does not displace it, and its writes need no full copy",
  async (when) => {
    const { db: old, address, files, seized, restored, warnings } = await backedUp();
    const fresh = await seized();
    if (when === "after") await send(fresh, "order");

    await expect(send(old, "visit")).rejects.toMatchObject(CONFLICT);
    if (when === "before") await send(fresh, "order");

    expect((await old.status()).isHealthy).toBe(false);
    for (const choice of [{}, { atMs: Date.now() }])
      expect(await (await restored(choice)).getMany(["order", "visit"])).toEqual([true, undefined]);
    expect(warnings).toContain("backup.copy-left-out");
    const [, branch] = await listMoments({
      bucket: await openBucket(address),
      signal: new AbortController().signal,
    });
    expect(await (await restored({ history: branch?.id })).getMany(["order", "visit"])).toEqual([
      undefined,
      true,
    ]);
    expect(await files("base")).toHaveLength(1);
  },
);

test("a deploy that has written nothing does not cost the writes of the service that runs on", async () => {
  const { db, seized, restored, warnings } = await backedUp();
  await (await seized()).close();

  await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);

  expect(await (await restored()).get("order")).toBe(true);
  expect(warnings).not.toContain("backup.copy-left-out");
});

test.each([
  ["declared once", { isCopy: true }, ["original"]],
  ["not declared", {}, ["clone"]],
])(
  "of a clone with the same inode that is %s, and its original, only one confirms writes",
  async (_, volume, confirmed) => {
    const { db, folder, reopen, restored } = await backedUp();
    await db.close();
    const file = join(folder, "volume.hf");
    const original = await readFile(file);
    await (await openHere(folder, { volume })).close();
    const [sent, refusals]: [string[], unknown[]] = [[], []];

    for (const name of ["clone", "original"]) {
      const [outcome] = await Promise.allSettled([
        reopen().then((each) => send(each, name).finally(() => each.close())),
      ]);
      if (outcome.status === "fulfilled") sent.push(name);
      else refusals.push(outcome.reason);
      await writeFile(file, original);
    }

    expect([sent, refusals]).toMatchObject([confirmed, [CONFLICT]]);
    expect(await (await restored()).getMany(sent)).toEqual([true]);
  },
);

test("a database that alternates between two addresses owns both", async () => {
  const { db, folder, address, restored } = await backedUp();
  await db.close();

  for (const backup of [`${address}-2`, address]) {
    const again = await openHere(folder, { backup, volume: { log: SILENT_LOGGER } });
    await send(again, backup);
    await again.close();
  }

  expect(await (await restored()).count()).toBe(2);
});

test("a lost file of an object is sent again", async () => {
  const { db, files, reopen, restored } = await backedUp({ closeTimeoutMs: Infinity });
  await (await db.objects("files")).put("picture", randomBytes(100_000));
  await db.close();
  for (const blob of await files("objects")) await rm(blob);

  const again = await reopen();
  await send(again, "order");
  const content = await contentOf(again);
  await again.close();

  expect(await contentOf(await restored())).toEqual(content);
});

describe("with a moved clock", { tags: "long" }, () => {
  test("a disk that boots after ten days is refused, and does not stop later deploys", async () => {
    const stage = await backedUp();
    await stage.db.close();
    await sendLater({ ...stage, folder: await newFolder() }, 0, "order");

    expect(await sendLater(stage, 10 * DAY_MINUTES, "stale")).toBe(`not opened: ${CONFLICT.code}`);

    expect(await (await stage.reopen(await newFolder())).getMany(["order", "stale"])).toEqual([
      true,
      undefined,
    ]);
  });

  test.each([365, -365])("one start that is %i days ahead does not spoil a restore by time", async (days) => {
    const stage = await backedUp();
    await stage.db.close();
    await sendLater(stage, days * DAY_MINUTES, "wrong");
    await sendLater(stage, 60, "order");
    await sendLater(stage, 180, "mistake");

    const db = await stage.restored({ atMs: Date.now() + 120 * 60_000 });

    expect(await db.getMany(["wrong", "order", "mistake"])).toEqual([true, true, undefined]);
  });
});
