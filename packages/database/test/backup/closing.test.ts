/* Handles that close while the backup sends or merges its files. */
import { randomBytes } from "node:crypto";
import { promises } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { setTimeout } from "node:timers/promises";
import { type Bucket, openBucket } from "@holdfast/backup";
import { expect, onTestFinished, test, vi } from "vitest";
import { backedUp } from "./stage.ts";

/** The disk does not open these files until `resume` is called. */
function stall(paths: readonly string[]) {
  const [reached, resumed, { open }] = [
    Promise.withResolvers<void>(),
    Promise.withResolvers<void>(),
    promises,
  ];
  const slowOpen = vi.spyOn(promises, "open").mockImplementation(async (path, ...rest) => {
    if (paths.includes(String(path))) {
      reached.resolve();
      await resumed.promise;
    }
    return await open(path, ...rest);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    resumed.resolve();
    slowOpen.mockRestore();
    syncBuiltinESMExports();
  });
  return { reached: reached.promise, resume: () => resumed.resolve() };
}

test("closing one of several handles does not wait for a merge of the backup, and closing the last one does", async () => {
  const { db, files, reopen, restored, warnings } = await backedUp({ keepMs: 0, closeTimeoutMs: Infinity });
  const [other, bases] = [await reopen(), await files("base")];
  const merge = stall(await Promise.all(bases.map((base) => promises.realpath(base))));
  await other.put("count", 1);
  await other.flushBackup();
  await merge.reached;

  await other.put("count", 2);
  await other.close();

  // A close that waits returns only when the merge has given up on the disk, with a warning.
  expect([warnings, await files("base")]).toEqual([[], bases]);
  merge.resume();
  await db.close();
  expect(await files("base")).not.toContain(bases[0]);
  expect(await (await restored()).get("count")).toBe(2);
});

/** An order follows a large object, whose upload ends only when `resume` is called. */
async function behindUpload(...[settings, options]: Parameters<typeof backedUp>) {
  const [stage, resumed] = [
    await backedUp({ everyMs: 10, ...settings }, options),
    Promise.withResolvers<void>(),
  ];
  const bucket = await openBucket(stage.address);
  const put: Bucket["put"] = bucket.put.bind(bucket);
  const slowPut = vi.spyOn<Bucket, "put">(Object.getPrototypeOf(bucket), "put");
  const uploading = Promise.withResolvers<void>();
  slowPut.mockImplementation(async (key, ...rest) => {
    const sizeBytes = await put(key, ...rest);
    if (!key.startsWith("objects/")) return sizeBytes;
    uploading.resolve();
    return await resumed.promise.then(() => sizeBytes);
  });
  onTestFinished(() => {
    resumed.resolve();
    slowPut.mockRestore();
  });
  await (await stage.db.objects("files")).put("video", randomBytes(1_100_000));
  await uploading.promise;
  await stage.db.put("order", 1);
  return { ...stage, resume: () => resumed.resolve() };
}

test(
  "a deploy does not lose the orders behind a large object: closing waits for it, and says why",
  { tags: "long" },
  async () => {
    const { db, restored, resume, warnings } = await behindUpload();

    const closed = db.close();
    await expect.poll(() => warnings).toContain("backup.slow");
    resume();
    await closed;

    expect(await (await restored()).get("order")).toBe(1);
  },
);

test("the limit of closing does not cut off a transfer to the backup", { tags: "long" }, async () => {
  const volume = { timing: { closeMs: 4000 } };
  const { db, restored, resume } = await behindUpload({ closeTimeoutMs: Infinity }, { volume });

  const closed = db.close();
  await Promise.race([closed, setTimeout(6000)]);
  resume();
  await closed;

  expect(await (await restored()).get("order")).toBe(1);
});

test("closing does not wait for a large object beyond a given closeTimeoutMs", async () => {
  const { db, warnings } = await behindUpload({ closeTimeoutMs: 10 });

  await db.close();

  expect(warnings).toEqual(["backup.rest-unsent"]);
});
