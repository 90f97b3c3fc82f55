import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileSyncs } from "../src/file-syncs.ts";

/** A kernel that reports a failure to so many syncs. */
function failing(failuresCount: number): FileSyncs {
  let count = 0;
  const spy = vi.spyOn(fs, "fdatasync").mockImplementation((_descriptor, done) => {
    count += 1;
    setImmediate(done, count <= failuresCount ? new Error("EIO") : null);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return new FileSyncs(1000);
}

test("a durable write is made again if another sync may have taken the report of its failure", async () => {
  const syncs = failing(1);
  const write = vi.fn<() => Promise<void>>(async () => {});

  const outcomes = await Promise.allSettled([syncs.flush(), syncs.durably(write)]);

  expect(outcomes.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
  expect(write).toHaveBeenCalledTimes(2);
});

test("a durable write fails while the disk does, and succeeds afterwards", async () => {
  const syncs = failing(2);

  await expect(syncs.durably(async () => {})).rejects.toThrow("EIO");
  await expect(syncs.durably(async () => {})).resolves.toBeUndefined();
});

test("no flush succeeds after a failed sync, whose pages the kernel calls clean", async () => {
  const syncs = failing(1);
  await syncs.durably(async () => {});

  await expect(syncs.flush()).rejects.toThrow("EIO");
});
