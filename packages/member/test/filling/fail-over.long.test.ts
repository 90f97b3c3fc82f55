import { deviceWith, MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { failure, PIECE } from "../objects/store-rig.ts";
import { EventLoop } from "../world/event-loop.ts";
import { digest, never, originError, withCache } from "./cache-rig.ts";

test("fillers that die at each step of their work fail no reader, and waste at most their claims", () =>
  withCache({ fetch: false }, async ({ world, origin, cache, filler, sleep }) => {
    const sum = origin.set("a", 3 * PIECE);
    const reading = cache.read("a");
    for (const fatal of ["describe", "chunk", "before-write", "after-write"]) {
      const died = Promise.withResolvers<void>();
      const step = (name: string): Promise<void> =>
        name === fatal
          ? sleep(1)
              .then(() => died.resolve())
              .then(never)
          : Promise.resolve();
      origin.onDescribe = () => step("describe");
      origin.onChunk = (chunk) => step("chunk").then(() => chunk);
      const device = deviceWith(world.device, {
        write: (...given) =>
          step("before-write")
            .then(() => world.device.write(...given))
            .then(() => step("after-write")),
      });
      const { host } = await filler({ device });
      await died.promise;
      host.kill();
    }
    await filler();
    expect(digest(await reading)).toBe(sum);
    expect(origin.counts.bytes).toBeLessThanOrEqual(3 * 3 * PIECE);
  }));

test("bytes are not fetched again because their fetcher died while they were being committed", () =>
  withCache({ fetch: false }, async ({ world, origin, cache, filler, sleep }) => {
    const sum = origin.set("a", PIECE);
    const dying = await filler();
    const write = world.device.write.bind(world.device);
    const written = Promise.withResolvers<void>();
    let delayMs = 0;
    world.device.write = async (offset, bytes, options) => {
      if (delayMs > 0) await sleep(delayMs);
      await write(offset, bytes, options);
      if (bytes.length !== PIECE) return;
      delayMs = 40;
      written.resolve();
    };
    origin.onChunk = async (chunk, offset) => {
      if (offset === 0 && origin.counts.reads === 1) await filler().then(() => sleep(20));
      return chunk;
    };
    const reading = cache.read("a");
    await written.promise;
    await sleep(10);
    dying.host.kill();
    expect(digest(await reading)).toBe(sum);
    await sleep(200);
    expect([(await cache.cacheStatus()).takeOversCount, origin.counts.reads]).toEqual([1, 1]);
  }));

test("a new server goes on with waits and fillers, and fetches nothing that is recorded", () =>
  withCache({ fetch: false }, async ({ origin, first, join, filler, sleep }) => {
    const sum = origin.set("a", 2 * MIB);
    const { cache } = await join({});
    await filler();
    await cache.warm("a", { end: MIB });
    const offsets: number[] = [];
    origin.onChunk = (chunk, offset) => {
      offsets.push(offset);
      first.host.kill();
      return sleep(10).then(() => chunk);
    };
    expect([digest(await cache.read("a")), Math.min(...offsets)]).toEqual([sum, MIB]);
  }));

test("broken connections only delay readers", () =>
  withCache({}, async ({ world, origin, join, sleep }) => {
    const sum = origin.set("a", MIB);
    const { cache } = await join({ origin });
    let chunksCount = 0;
    origin.onChunk = (chunk) => {
      chunksCount += 1;
      if ([1, 9, 20].includes(chunksCount)) world.network.cut();
      return sleep(30).then(() => chunk);
    };
    expect(digest(await cache.read("a"))).toBe(sum);
  }));

test("a member that reconnects does not fetch again what it is still fetching", () =>
  withCache({}, async ({ world, origin, join, sleep }) => {
    const sum = origin.set("a", 1000);
    const { cache } = await join({ origin }, { fillLimits: {} });
    origin.onChunk = (chunk) => {
      if (origin.counts.reads === 1) world.network.cut();
      return sleep(500).then(() => chunk);
    };
    expect([
      digest(await cache.read("a")),
      (await cache.cacheStatus()).takeOversCount,
      origin.counts.reads,
    ]).toEqual([sum, 1, 1]);
  }));

test("a stopped fetcher is replaced, and its late bytes take no space", () =>
  withCache({}, async ({ origin, cache, first, filler, sleep }) => {
    const sum = origin.set("a", PIECE);
    const loop = new EventLoop();
    const late = await filler({ loop });
    await sleep(20);
    origin.onChunk = (chunk) => {
      if (origin.counts.reads === 1) loop.block();
      return chunk;
    };
    expect(digest(await cache.read("a"))).toBe(sum);
    const { usedBytes } = await cache.usage();
    await loop.unblock();
    await sleep(300);
    await late.member.close();
    expect(late.host.events).toContain("fetch.superseded");
    expect(await cache.cacheStatus()).toMatchObject({ usedBytes, takeOversCount: 1, fetchedBytes: PIECE });
    expect((await first.member.status()).quarantinedBlocks).toBe(0n);
  }));

test("the late answer to a former server's claim does not bring an old version back", () =>
  withCache({}, async ({ origin, first, join, sleep }) => {
    origin.set("a", 1);
    const { cache } = await join({ origin }, { fillLimits: { stallMs: 60_000 } });
    const askedAgain = Promise.withResolvers<void>();
    origin.onDescribe = () => {
      if (first.host.isDead)
        return sleep(1)
          .then(() => askedAgain.resolve())
          .then(() => sleep(100));
      first.host.kill();
      origin.set("a", 2);
      return askedAgain.promise;
    };
    expect((await cache.stat("a"))?.version).toBe("v2");
  }));

test("a reader without credentials fails, unless the cache has had a filler: then it waits for the next", () =>
  withCache({}, async ({ origin, join, filler, sleep }) => {
    const sum = origin.set("a", 1000);
    const { cache } = await join({
      origin: { describe: () => Promise.reject(originError("DENIED")), read: origin.read.bind(origin) },
    });
    expect(await failure(cache.read("a"))).toBe("ORIGIN_DENIED");
    const { host } = await filler();
    await sleep(50);
    host.kill();
    const reading = cache.read("a");
    await sleep(100);
    expect((await cache.cacheStatus()).troubles).toMatchObject([{ name: "a", reason: "no-fetcher" }]);
    await filler();
    expect(digest(await reading)).toBe(sum);
  }));

test("more waiters than the server holds keep out no cached read, and are all served in the end", () =>
  withCache({}, async ({ origin, cache, join, filler, sleep }) => {
    origin.set("a", 900);
    const sum = origin.set("cached", 10, { freshMs: 0 });
    await Promise.all([cache.stat("a"), cache.warm("cached")]);
    const reader = (await join({})).cache;
    const object = await reader.open("a");
    const into = new Uint8Array(900);
    const reads = Promise.all(
      Array.from(into, (_, offset) => object.read(offset, into.subarray(offset, offset + 1))),
    );
    await sleep(2500);
    expect([digest(await reader.read("cached")), (await cache.cacheStatus()).waitingCount]).toEqual([
      sum,
      768,
    ]);
    await filler();
    await reads;
    expect([origin.objects.get("a")?.bytes.indexOf(into), origin.counts.reads]).toEqual([0, 2]);
  }));

test("a device that refuses fetched bytes fails the reader instead of filling the quarantine", () =>
  withCache({}, async ({ world, origin, join }) => {
    origin.set("a", PIECE);
    const { cache } = await join({ origin });
    world.device.onWrite = ({ bytes }) => {
      if (origin.objects.get("a")?.bytes.indexOf(bytes.subarray(0, 16)) === 0) throw new Error("no path");
    };
    expect([await failure(cache.read("a")), origin.counts.reads]).toEqual(["DEVICE_WRITE", 3]);
  }));

test("dropping a cache ends its waits and its fillers", () =>
  withCache({}, async ({ origin, cache, first, sleep }) => {
    origin.set("a", MIB);
    origin.onChunk = never;
    const calls = [
      cache.fill(),
      ...Array.from({ length: 100 }, (_, index) =>
        cache.read("a", { start: index * 9000, end: index * 9000 + 1 }),
      ),
    ].map(failure);
    await sleep(100);
    await first.member.dropObjectStore("cache");
    expect(new Set(await Promise.all(calls))).toEqual(new Set(["OBJECT_STORE_UNKNOWN"]));
  }));

test("a member closes at once while its origin hangs, and leaves no timer", () =>
  withCache({}, async ({ world, origin, cache, first, sleep }) => {
    origin.set("a", MIB);
    origin.onChunk = never;
    const calls = [cache.fill(), cache.read("a")].map(failure);
    await sleep(100);
    const beforeMs = world.clock.now();
    await first.member.close();
    expect(world.clock.now() - beforeMs).toBeLessThan(200);
    await sleep(50);
    expect([await Promise.all(calls), world.clock.timersCount]).toEqual([["CLOSED", "CLOSED"], 0]);
  }));
