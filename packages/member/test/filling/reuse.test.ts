import { MIB, OriginError } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { DEFAULT_FILL_LIMITS } from "@holdfast/caches/internal";
import { collect, failure } from "../objects/store-rig.ts";
import { digest, never, originError, withCache } from "./cache-rig.ts";

const deny = (): Promise<never> =>
  Promise.reject(new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", "no", { status: 403 }));

test.each([{}, { maxAgeMs: 1000 }])(
  "an object that must be revalidated is not served after access was withdrawn (%j)",
  (options) =>
    withCache(options, async ({ origin, cache, join, sleep }) => {
      const sum = origin.set("a", 10, { freshMs: 1000, reuse: "fresh" });
      const other = await join({ origin });
      await cache.read("a");
      origin.onDescribe = deny;
      expect(digest(await cache.read("a"))).toBe(sum);

      await sleep(1000);

      for (const each of [cache, other.cache, cache])
        expect([await failure(each.read("a")), await failure(each.stat("a"))]).toEqual([
          "ORIGIN_DENIED",
          "ORIGIN_DENIED",
        ]);
    }),
);

test("a process that cannot ask the origin does not take the stale version from the others", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    const sum = origin.set("a", 10, { freshMs: 1000 });
    await cache.read("a");
    await sleep(1000);
    origin.onDescribe = () => Promise.reject(originError("DENIED"));
    expect(await failure(cache.read("a"))).toBe("ORIGIN_DENIED");

    origin.onDescribe = never;

    expect(digest(await cache.read("a"))).toBe(sum);
  }));

test("a cache does not go on serving an object that its origin now forbids, and keeps its bytes", () =>
  withCache({}, async ({ origin, cache, join, sleep }) => {
    const sum = origin.set("a", 10, { freshMs: 1000 });
    const other = await join({ origin });
    await cache.read("a");
    origin.onDescribe = deny;

    await sleep(1000);

    for (const each of [cache, other.cache])
      expect([await failure(each.read("a")), await failure(each.stat("a"))]).toEqual([
        "ORIGIN_DENIED",
        "ORIGIN_DENIED",
      ]);
    origin.onDescribe = () => {};
    expect([digest(await cache.read("a")), origin.counts.reads]).toEqual([sum, 1]);
    origin.onDescribe = never;
    await sleep(1000);
    expect(digest(await cache.read("a"))).toBe(sum);
  }));

test.each([never, () => Promise.reject(originError("UNAVAILABLE"))])(
  "an outage does not bring back an object that the origin has refused, however slowly (%#)",
  (trouble) =>
    withCache({}, async ({ origin, join, sleep }) => {
      const { cache } = await join({ origin }, { fillLimits: DEFAULT_FILL_LIMITS });
      origin.set("a", 10, { freshMs: 0 });
      await cache.read("a");
      origin.onDescribe = () => sleep(5000).then(deny);
      await cache.read("a");
      await sleep(5000);
      expect(await failure(cache.read("a"))).toBe("ORIGIN_DENIED");

      origin.onDescribe = trouble;

      const reading = cache.read("a");
      expect(await Promise.race([reading, sleep(30_000).then(() => "waits")])).toBe("waits");
      origin.onDescribe = () => {};
      await reading;
    }),
);

test.each([
  [{}, "stale"],
  [{ status: 403 }, "waits"],
])("while the filler is away, a reader that is denied with %j: %s", (facts, outcome) =>
  withCache({}, async ({ origin, cache, filler, sleep }) => {
    origin.set("a", 10, { freshMs: 0 });
    const ending = new AbortController();
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- a store is no array
    const filling = cache.fill({ signal: ending.signal });
    await cache.read("a");
    ending.abort();
    await filling;
    await sleep(1000);
    origin.onDescribe = () => Promise.reject(new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", "no", facts));

    const reading = cache.read("a").then(() => "stale");

    expect(await Promise.race([reading, sleep(30_000).then(() => "waits")])).toBe(outcome);
    origin.onDescribe = () => {};
    await filler();
    await reading;
  }),
);

test.each([never, () => Promise.reject(originError("UNAVAILABLE"))])(
  "its readers wait during an outage, and its bytes stay (%#)",
  (trouble) =>
    withCache({}, async ({ origin, cache, sleep }) => {
      const sum = origin.set("a", 10, { freshMs: 0, reuse: "fresh" });
      await cache.read("a");
      origin.onDescribe = trouble;

      const reading = cache.read("a");

      expect(await Promise.race([reading, sleep(30_000).then(() => "waits")])).toBe("waits");
      origin.onDescribe = () => {};
      expect([digest(await reading), origin.counts.reads]).toEqual([sum, 1]);
    }),
);

test("an object that must not be kept is fetched for each opening, also by a filler, and leaves nothing", () =>
  withCache({}, async ({ origin, cache, join, filler }) => {
    const sum = origin.set("a", MIB, { reuse: "never", hasDigest: true });
    await filler();
    const passive = (await join({ fetch: false })).cache;

    for (const each of [cache, passive]) expect(digest(await each.read("a"))).toBe(sum);
    expect(origin.counts.bytes).toBe(2 * MIB);
    const together = await Promise.all([cache, passive, cache, passive].map((each) => each.read("a")));

    expect(new Set(together.map(digest))).toEqual(new Set([sum]));
    expect(await collect(cache.list({ cached: true }))).toEqual([]);
    expect(await failure(cache.warm("a"))).toBe("ORIGIN_INVALID");
    expect(await cache.usage()).toMatchObject({ filledBytes: 0 });
  }));

test("the owner's maximum age keeps such an object", () =>
  withCache({ maxAgeMs: 60_000 }, async ({ origin, cache }) => {
    const sum = origin.set("a", 10, { reuse: "never" });
    await cache.warm("a");
    origin.onDescribe = deny;

    expect([digest(await cache.read("a")), digest(await cache.read("a"))]).toEqual([sum, sum]);
  }));

test("a reader's maximum age finds a new version and a new name", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    const old = origin.set("a", 10);
    await Promise.all([cache.read("a"), cache.stat("b")]);
    const sums = [origin.set("a", 10), origin.set("b", 10)];
    await sleep(1000);

    expect(digest(await cache.read("a", { maxAgeMs: 30_000 }))).toBe(old);
    expect([
      digest(await cache.read("a", { maxAgeMs: 500 })),
      digest(await cache.read("b", { maxAgeMs: 0 })),
    ]).toEqual(sums);
  }));

test.each([
  [{}, "waits"],
  [{ maxAgeMs: Infinity }, "none"],
])(
  "beside a reader that takes a stale version, one that refuses it, in a cache with %j: %s",
  (options, outcome) =>
    withCache(options, async ({ origin, cache, sleep }) => {
      origin.set("a", 10);
      await cache.read("a");
      origin.onDescribe = () => Promise.reject(originError("UNAVAILABLE"));

      const reads = [true, false].map((allowStale) => failure(cache.read("a", { maxAgeMs: 0, allowStale })));

      const late = sleep(30_000).then(() => "waits");
      expect(await Promise.all(reads.map((read) => Promise.race([read, late])))).toEqual(["none", outcome]);
      origin.onDescribe = () => {};
      await Promise.all([...reads, late]);
    }),
);

test("a listing that collects for a long time is not given up, and names that are too long are told", () =>
  withCache({}, async ({ origin, cache, sleep }) => {
    Object.assign(origin, {
      async *list(_folder: string, _signal: AbortSignal, { onProgress }: { onProgress: () => void }) {
        for (let count = 0; count < 100; count += 1) await sleep(500).then(onProgress);
        for (const name of ["a", `b${"é".repeat(600)}`, "c"]) yield { type: "object", name, size: 1 };
      },
    });
    const leftOut: string[] = [];

    const listed = await collect(cache.list({ onLeftOut: ({ name }) => leftOut.push(name) }));

    expect([listed.map(({ name }) => name), leftOut]).toEqual([["a", "c"], [`b${"é".repeat(511)}`]]);
  }));
