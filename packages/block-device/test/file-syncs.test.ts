import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { FileSyncs } from "../src/file-syncs.ts";

/** A kernel that reports a failure to so many syncs. */
function failing(failuresCount: number): FileSyncs {
  let count = 0;
  return new FileSyncs(1000, async () => {
    await setImmediate();
    count += 1;
    if (count <= failuresCount) throw new Error("EIO");
  });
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
  syncs.cover(Promise.resolve());
  await syncs.durably(async () => {});

  await expect(syncs.flush()).rejects.toThrow("EIO");
  await expect(syncs.flush()).rejects.toThrow("EIO");
});

test("an old failure does not fail the flush of later writes", async () => {
  const syncs = failing(1);
  await syncs.durably(async () => {});
  syncs.cover(Promise.resolve());

  await expect(syncs.flush()).resolves.toBeUndefined();
});

test.for([
  ["had ended", "fulfilled", Promise.resolve()],
  ["was under way", "rejected", new Promise<void>(() => {})],
] as const)(
  "if a write %s at the sync before a failure, a later flush is %s",
  async ([, status, written]) => {
    let count = 0;
    const syncs = new FileSyncs(0, async () => {
      if ((count += 1) === 2) throw new Error("EIO");
    });
    syncs.cover(written);
    await Promise.resolve();
    await syncs.flush();
    await syncs.durably(async () => {});

    expect(await Promise.allSettled([syncs.flush()])).toMatchObject([{ status }]);
  },
);
