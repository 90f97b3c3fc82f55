/* Handles that close while the backup merges its files. */
import { promises } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { deferred } from "@holdfast/environment";
import { expect, onTestFinished, test, vi } from "vitest";
import { backedUp } from "./stage.ts";

/** The disk does not open these files until `resume` is called. */
function stall(paths: readonly string[]) {
  const [reached, resumed, { open }] = [deferred<void>(), deferred<void>(), promises];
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
