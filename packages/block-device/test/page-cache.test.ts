import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { PageCache } from "@holdfast/environment";
import { describe, expect, onTestFinished, test } from "vitest";
import { type OpenedBlockDevice, openBlockDevice } from "../src/index.ts";
import { ResidentPages } from "../src/resident-pages.ts";
import { allowsCachedReads } from "../src/system-facts.ts";

const into = new Uint8Array(4096);

/** A file of sevens whose first page was read. */
async function opened(): Promise<{ device: OpenedBlockDevice; cache: PageCache }> {
  const directory = await mkdtemp(join(tmpdir(), "holdfast-"));
  await writeFile(join(directory, "file"), new Uint8Array(8192).fill(7));
  const device = await openBlockDevice(join(directory, "file"), { usesPageCache: true });
  onTestFinished(() => device.close().then(() => rm(directory, { recursive: true })));
  const cache = device.pageCache as PageCache;
  await cache.read(0n, into);
  into.fill(0);
  return { device, cache };
}

describe.runIf(await allowsCachedReads(tmpdir()))("a local file", () => {
  test("gives at once only what was read before and not forgotten", async () => {
    const { cache } = await opened();

    expect([cache.tryRead(4096n, into), cache.tryRead(0n, into), into[4095]]).toEqual([false, true, 7]);
    await setImmediate();
    cache.forget(0n, 4096);
    expect(cache.tryRead(0n, into)).toBe(false);
  });

  test("does not let a loop of reads keep the event loop", async () => {
    const { cache } = await opened();

    let count = 0;
    while (count < 100_000 && cache.tryRead(0n, into)) count += 1;
    await cache.read(0n, into.fill(0));
    await setImmediate();

    expect(into[0]).toBe(7);
    expect(count).toBeLessThan(100_000);
    expect(cache.tryRead(0n, into)).toBe(true);
  });

  test("shows each write to the next direct read, and flushes, while its pages are being read", async () => {
    const { device, cache } = await opened();

    for (let round = 0; round < 30; round += 1) {
      const written = device.write(0n, new Uint8Array(4096).fill(round), { isDurable: round % 2 === 0 });
      await Promise.all([written, cache.read(0n, new Uint8Array(8192))]);
      await device.read(0n, into);
      expect([into[0], into[4095]]).toEqual([round, round]);
    }

    await expect(device.flush()).resolves.toBeUndefined();
  });

  test.each([
    ["closed", (device: OpenedBlockDevice) => device.close(), "ERR_HOLDFAST_DEVICE_CLOSED"],
    ["cut off", (device: OpenedBlockDevice) => truncate(device.url, 100), "ERR_HOLDFAST_DEVICE_READ"],
  ])("that was %s gives an error and no bytes", async (_, harm, code) => {
    const { device, cache } = await opened();

    await harm(device);

    expect(cache.tryRead(0n, into)).toBe(false);
    await expect(cache.read(0n, into)).rejects.toMatchObject({ code });
  });
});

describe("a page counts as in memory", () => {
  const page = { position: 2 ** 45, lengthBytes: 4096 };
  const afterRead = (): ResidentPages => {
    const pages = new ResidentPages(1 << 20);
    pages.add(page, 0);
    return pages;
  };

  test("for a minute at most", () => {
    const pages = afterRead();

    expect([pages.has(page, 59_000), pages.has(page, 60_000), afterRead().has(page, 60_000)]).toEqual([
      true,
      false,
      false,
    ]);
  });

  test("until more was read than memory holds", () => {
    const pages = afterRead();

    for (let position = 0; position < 1 << 20; position += 4096) pages.add({ ...page, position }, 0);

    expect(pages.has(page, 0)).toBe(false);
  });

  test("until many reads were slow", () => {
    const pages = afterRead();

    for (let count = 0; count < 5000; count += 1) pages.judge(count % 100 === 0 ? 5 : 0.003);
    expect(pages.has(page, 0)).toBe(true);
    for (let count = 0; count < 100; count += 1) pages.judge(count % 4 === 0 ? 0.3 : 0.003);
    expect(pages.has(page, 0)).toBe(false);
  });
});
