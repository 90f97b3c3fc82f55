import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { collect, failure, noise, PIECE } from "../objects/store-rig.ts";
import { digest, withCache } from "./cache-rig.ts";

test("the least recently used object goes first, also at a new server", () =>
  withCache({ limitBytes: 3 * PIECE }, async ({ origin, cache, first, join, sleep }) => {
    for (const name of "abcd") origin.set(name, PIECE);
    for (const name of "abc") await cache.read(name).then(() => sleep(10));
    await sleep(5500);
    await cache.read("a");
    await first.member.close();
    const next = (await join({ origin })).cache;
    await next.read("d");
    expect((await collect(next.list({ cached: true }))).map(({ name }) => name)).toEqual(["a", "c", "d"]);
  }));

test.each([true, false])(
  "an object larger than the limit streams through, fetched once (ranges: %s)",
  (hasRanges) =>
    withCache({ limitBytes: MIB }, async ({ origin, cache }) => {
      const sum = origin.set("a", 4 * MIB, { hasRanges, hasDigest: true });
      const chunks: Uint8Array[] = [];
      for await (const chunk of cache.stream("a")) {
        chunks.push(chunk);
        expect((await cache.usage()).filledBytes).toBeLessThanOrEqual(MIB);
      }
      expect([digest(Buffer.concat(chunks)), origin.counts.bytes]).toEqual([sum, 4 * MIB]);
      expect(await failure(cache.warm("a"))).toBe("OBJECT_STORE_FULL");
    }),
);

test.each([0, 4 * PIECE])("readers that compete for a cache of %i bytes all finish", (limitBytes) =>
  withCache({ limitBytes }, async ({ origin, cache }) => {
    const sums = Array.from("abcdef", (name) => origin.set(name, 3 * PIECE));
    expect(await Promise.all(Array.from("abcdef", (name) => cache.read(name).then(digest)))).toEqual(sums);
    expect(origin.counts.bytes).toBeLessThanOrEqual(2 * 18 * PIECE);
  }),
);

test("a lowered limit takes effect at once, and a reader of the reused blocks gets its own bytes", () =>
  withCache({}, async ({ origin, cache, first, sleep }) => {
    const sum = origin.set("a", MIB);
    await cache.warm("a");
    const object = await cache.open("a");
    await first.member.objects("cache", { limitBytes: MIB / 4 });
    await sleep(600);
    expect((await cache.usage()).filledBytes).toBeLessThanOrEqual(MIB / 4);
    await (await first.member.objects("plain")).put("other", noise(2 * MIB, 99));
    expect([
      digest(Buffer.concat(await collect(object.stream()))),
      (await cache.cacheStatus()).damagedCount,
    ]).toEqual([sum, 0]);
  }));

test("names without data do not pile up in a limited cache", () =>
  withCache({ limitBytes: MIB }, async ({ origin, cache, sleep }) => {
    const names = Array.from({ length: 262 }, (_, index) => String(index));
    for (const name of names) origin.objects.set(name, { size: 0, version: "v", bytes: Buffer.alloc(0) });
    await Promise.all(names.map((name) => cache.stat(name)));
    await sleep(10);
    expect((await cache.usage()).objectsCount).toBe(256);
  }));

test("an object that is deleted during its fetch is still read whole", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    const sum = origin.set("a", 2 * PIECE);
    origin.onChunk = (chunk) => sleep(100).then(() => chunk);
    const reads = Promise.all(Array.from({ length: 100 }, () => cache.read("a").then(digest)));
    await sleep(100);
    expect([await cache.delete("a"), new Set(await reads), (await cache.usage()).usedBytes]).toEqual([
      true,
      new Set([sum]),
      0,
    ]);
  }));

test("on a full volume the cache shrinks for itself and for others, then refuses, and items go on", () =>
  withCache({}, async ({ origin, cache, first: { member } }) => {
    const plain = await member.objects("plain");
    await plain.put("bulk", new Uint8Array((await plain.usage()).freeBytes - 4 * MIB));
    const sum = origin.set("a", 6 * MIB);
    expect(digest(await cache.read("a"))).toBe(sum);
    expect(origin.counts.bytes).toBeLessThan(9 * MIB);

    let count = 0;
    for (const size of [MIB, PIECE])
      while ((await failure(plain.put(`more-${count}`, new Uint8Array(size)))) === "none") count += 1;
    origin.set("b", MIB);
    expect([(await cache.usage()).filledBytes, await failure(cache.read("b"))]).toEqual([0, "NO_SPACE"]);
    expect(await failure((await member.createDataset("items")).put("key", "value"))).toBe("none");
  }));
