import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { collect, failure, PIECE } from "../objects/store-rig.ts";
import { digest, MemoryOrigin, never, originError, withCache } from "./cache-rig.ts";

test("readers in several members cause one fetch of each byte", () =>
  withCache({}, async ({ origin, cache, join }) => {
    const sum = origin.set("a", MIB + 5);
    const caches = [cache, (await join({ origin })).cache, (await join({})).cache];
    const reads = await Promise.all([...caches, ...caches].map((each) => each.read("a")));
    expect(new Set(reads.map(digest))).toEqual(new Set([sum]));
    expect(origin.counts).toMatchObject({ describes: 1, bytes: MIB + 5 });
  }));

test("empty, unaligned and overlong ranges fetch only their pieces", () =>
  withCache({}, async ({ origin, cache }) => {
    origin.set("a", MIB + 5);
    origin.set("../\u{1F600}/", 0);
    expect(await cache.read("../\u{1F600}/")).toHaveLength(0);
    for (const [start, end] of [
      [7, 7],
      [2 * MIB, 3 * MIB],
      [3 * PIECE - 1, 3 * PIECE + 1],
      [MIB + 1, 2 * MIB],
    ])
      expect(Buffer.from(await cache.read("a", { start, end }))).toEqual(
        origin.objects.get("a")?.bytes.subarray(start, end),
      );
    expect(origin.counts.bytes).toBe(2 * PIECE + 5);
  }));

test("an object without ranges comes by one request, and is readable while it arrives", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    const sum = origin.set("a", MIB, { hasRanges: false });
    origin.onChunk = (chunk) => sleep(100).then(() => chunk);
    await cache.read("a", { end: 10 });
    expect(origin.counts.bytes).toBeLessThan(3 * PIECE);
    expect([digest(await cache.read("a")), origin.counts.reads]).toEqual([sum, 1]);
  }));

test("an object without ranges is fetched by the member that described it, which may hold its bytes", () =>
  withCache({}, async ({ origin, cache, join }) => {
    const sum = origin.set("a", 1000, { hasRanges: false });
    const unused = new MemoryOrigin();
    await cache.stat("a");
    expect([digest(await (await join({ origin: unused })).cache.read("a")), unused.counts.reads]).toEqual([
      sum,
      0,
    ]);
  }));

test("errors, short answers and a hanging origin only delay a reader, which learns why", () =>
  withCache({}, async ({ origin, cache }) => {
    const sum = origin.set("a", 1000);
    const faults = [
      () => Promise.reject(new Error("GET https://me:secret@host/a?key=secret failed")),
      never,
      () => new Uint8Array(1),
      () => Promise.reject(originError("UNAVAILABLE")),
    ];
    origin.onChunk = (chunk) => faults.shift()?.() ?? chunk;
    const waits: string[] = [];
    expect(
      digest(await cache.read("a", { onWait: ({ reason, message }) => waits.push(`${reason}: ${message}`) })),
    ).toBe(sum);
    expect(waits[0]).toBe("origin: Error: GET https://host/a failed");
    expect(await cache.cacheStatus()).toMatchObject({
      retriesCount: 4,
      fetchedBytes: 1000,
      waitingCount: 0,
      fetchingCount: 0,
    });
  }));

test("unusable answers fail their readers, and leave no bytes", () =>
  withCache({}, async ({ origin, cache }) => {
    origin.set("negative", 1, { size: -1 });
    origin.set("nameless", 1, { version: "" });
    origin.set("long", 1);
    origin.onChunk = () => new Uint8Array(2);
    expect(
      await Promise.all(["negative", "nameless", "long"].map((name) => failure(cache.read(name)))),
    ).toEqual(["ORIGIN_INVALID", "ORIGIN_INVALID", "ORIGIN_CHANGED"]);
    expect((await cache.usage()).objectsCount).toBe(0);
  }));

test("a missing name is remembered for a moment", () =>
  withCache({ maxAgeMs: 200 }, async ({ origin, cache, sleep }) => {
    expect([await cache.stat("a"), await failure(cache.open("a")), origin.counts.describes]).toEqual([
      undefined,
      "OBJECT_UNKNOWN",
      1,
    ]);
    origin.set("a", 3);
    await sleep(200);
    expect(await cache.stat("a")).toMatchObject({ size: 3, filledBytes: 0 });
  }));

test("a name is not missing any longer after its server was suspended", () =>
  withCache({ maxAgeMs: 60_000 }, async ({ origin, cache, first }) => {
    expect(await cache.stat("a")).toBeUndefined();
    origin.set("a", 3);

    first.host.suspendedMs += 3_600_000;

    expect(await cache.stat("a")).toMatchObject({ size: 3 });
  }));

test("a member that was suspended does not go by the maximum age that it knew before", () =>
  withCache({ maxAgeMs: 86_400_000 }, async ({ origin, cache, first, join, sleep }) => {
    origin.set("a", 3);
    await cache.stat("a");
    origin.set("a", 4);
    await join({ origin, maxAgeMs: 100 }, { listenAddress: undefined });
    await sleep(100);

    first.host.suspendedMs += 3_600_000;

    expect(await cache.stat("a")).toMatchObject({ size: 4 });
  }));

test("versions never mix: an open object fails, and a read by name begins again", () =>
  withCache({}, async ({ origin, cache }) => {
    origin.set("a", MIB);
    const old = await cache.open("a");
    await old.read(0, new Uint8Array(10));
    const sum = origin.set("a", MIB);
    expect(digest(await cache.read("a"))).toBe(sum);
    expect(await failure(collect(old.stream()))).toBe("ORIGIN_CHANGED");
    expect(await cache.stat("a")).toMatchObject({ version: "v2", filledBytes: MIB });
  }));

test("an old name is confirmed, replaced or removed, and served stale while the origin is down", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    const later = async (): Promise<string> => digest(await sleep(300).then(() => cache.read("a")));
    const sum = origin.set("a", 1000, { freshMs: 200 });
    expect([await later(), await later(), origin.counts.describes, origin.counts.reads]).toEqual([
      sum,
      sum,
      2,
      1,
    ]);

    const next = origin.set("a", 1000, { freshMs: 200 });
    origin.onDescribe = () => Promise.reject(originError("UNAVAILABLE"));
    expect(await later()).toBe(sum);
    origin.onDescribe = () => {};
    expect(await later()).toBe(next);

    origin.objects.delete("a");
    expect([await failure(later()), (await cache.usage()).objectsCount]).toEqual(["OBJECT_UNKNOWN", 0]);
  }));

test("wrong bytes of a small object with a digest reach no reader", () =>
  withCache({}, async ({ origin, cache }) => {
    const sum = origin.set("a", 3 * PIECE, { hasDigest: true });
    origin.onChunk = (chunk) => (origin.counts.reads <= 4 ? new Uint8Array(chunk.length) : chunk);
    expect(await failure(cache.read("a", { end: 1 }))).toBe("ORIGIN_INVALID");
    expect(digest(await cache.read("a"))).toBe(sum);
  }));

test("a large object that contradicts its digest is never read to its end, and is fetched anew", () =>
  withCache({}, async ({ origin, cache, first }) => {
    const sum = origin.set("a", 8 * PIECE, { hasDigest: true });
    const strict = await first.member.objects("cache", { verify: "first" });
    const outOfOrder = async (): Promise<void> => {
      const object = await cache.open("a");
      for (const piece of [0, 2, 1, 4, 3, 5, 7]) await object.read(piece * PIECE, new Uint8Array(PIECE));
    };
    origin.onChunk = (chunk, offset) => (offset === 0 ? new Uint8Array(chunk.length) : chunk);
    for (const call of [
      () => collect(cache.stream("a")),
      () => cache.warm("a"),
      () => strict.open("a"),
      outOfOrder,
    ])
      expect(await failure(call())).toBe("ORIGIN_INVALID");
    origin.onChunk = (chunk) => chunk;
    expect(digest(await strict.read("a"))).toBe(sum);
  }));

test("a wrong digest is noticed also when the end of the object is read first", () =>
  withCache({}, async ({ origin, cache }) => {
    origin.set("a", 8 * PIECE, { sha256: "0".repeat(64) });
    const object = await cache.open("a");
    await object.read(4 * PIECE, new Uint8Array(4 * PIECE));
    expect(await failure(object.read(0, new Uint8Array(4 * PIECE)))).toBe("ORIGIN_INVALID");
  }));

test("damage on the volume is fetched again", () =>
  withCache({}, async ({ world, origin, cache }) => {
    const sum = origin.set("a", MIB);
    let block = 0n;
    world.device.onWrite = (write) => {
      if (write.bytes.length >= PIECE) block = write.block;
    };
    const progress: number[] = [];
    expect(await cache.warm("a", { onProgress: ({ doneBytes }) => progress.push(doneBytes) })).toMatchObject({
      filledBytes: MIB,
    });
    world.device.damage(block);
    expect([
      digest(await cache.read("a")),
      (await cache.cacheStatus()).damagedCount,
      progress.at(-1),
    ]).toEqual([sum, 1, MIB]);
    expect(origin.counts.bytes).toBeLessThanOrEqual(MIB + 4 * PIECE);
  }));

test("a range with a bad sector is fetched again", () =>
  withCache({}, async ({ world, origin, cache }) => {
    const sum = origin.set("a", MIB);
    let bad = 0n;
    world.device.onWrite = (write) => {
      if (write.bytes.length >= PIECE) bad = write.block;
    };
    await cache.warm("a");
    world.device.onWrite = () => {};
    world.device.onRead = (block, count) => {
      if (block <= bad && bad < Number(block) + count) throw new Error("EIO");
    };

    expect(digest(await cache.read("a"))).toBe(sum);
  }));

test("a cancelled read leaves its buffer alone, and the other reader of its range is served", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    const sum = origin.set("a", 1000);
    origin.onChunk = (chunk) => sleep(100).then(() => chunk);
    const [object, into, stop] = [await cache.open("a"), new Uint8Array(9), new AbortController()];
    const reads = Promise.all([
      failure(object.read(0, into, { signal: stop.signal })),
      cache.read("a").then(digest),
    ]);
    await sleep(50);
    stop.abort();
    expect([await reads, into]).toEqual([["CANCELLED", sum], new Uint8Array(9)]);
  }));

test("a member without an origin lists it through a filler, in pages", () =>
  withCache({}, async ({ origin, join, filler }) => {
    const many = Array.from({ length: 600 }, (_, index) => `d/${1000 + index}`);
    const all = ["a", "d.txt", ...many, "d/e/f", "\uFFFD", "\u{1F600}"];
    for (const name of all) origin.set(name, 1);
    await filler();
    const { cache } = await join({});
    const names = async (options = {}): Promise<string[]> =>
      (await collect(cache.list(options))).map(({ name }) => name);
    await cache.read("d.txt");
    expect([await names(), origin.counts.lists]).toEqual([all, 3]);
    expect(await names({ after: "d/1598", limit: 3 })).toEqual(["d/1599", "d/e/f", "\uFFFD"]);
    expect(await names({ prefix: "d/150" })).toHaveLength(10);
    expect([await names({ cached: true }), await cache.canList()]).toEqual([["d.txt"], true]);
    expect(await collect(cache.listFolder("d"))).toMatchObject([
      { name: "d.txt", filledBytes: 1 },
      { type: "folder", name: "d/" },
    ]);
  }));

test("a store keeps its kind and its origin", () =>
  withCache({}, async ({ origin, cache, first: { member } }) => {
    const at = (address: string) => ({
      origin: { address, describe: never, read: origin.read.bind(origin) },
    });
    await member.objects("plain");
    await member.objects("addressed", at("test:one"));
    const calls = [
      cache.put("a", "x"),
      member.objects("plain", { origin }),
      member.objects("plain", { maxAgeMs: 1 }),
      member.objects("addressed", at("test:two")),
    ];
    expect(new Set(await Promise.all(calls.map(failure)))).toEqual(new Set(["OBJECT_STORE_KIND"]));
    expect(
      await (await member.objects("cache", { ...at("test:one"), maxAgeMs: Infinity })).cacheStatus(),
    ).toMatchObject({ origin: undefined, maxAgeMs: Infinity });
  }));
