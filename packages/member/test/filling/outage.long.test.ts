import { type OriginEntry, utf8 } from "@holdfast/environment";
import type { ListObjectsOptions, ObjectStore } from "@holdfast/object-store";
import { MEMBER_CLAIMS_MAX } from "@holdfast/on-demand/internal";
import { hash128 } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { collect, failure } from "../objects/store-rig.ts";
import { type CacheRig, MemoryOrigin, never, originError, withCache } from "./cache-rig.ts";

const refuse = (): Promise<never> => Promise.reject(originError("UNAVAILABLE"));

const OUTAGES = [
  ["refuses", refuse],
  ["is silent", never],
] as const;

/** Puts `trouble` before each look-up and each listing. */
function disturb(origin: MemoryOrigin, trouble: () => unknown): void {
  origin.onDescribe = trouble;
  origin.list = async function* (folder: string): AsyncGenerator<OriginEntry> {
    await trouble();
    yield* MemoryOrigin.prototype.list.call(origin, folder);
  };
}

async function listed(cache: ObjectStore, options: ListObjectsOptions = {}): Promise<object> {
  const reasons: string[] = [];
  const found = await collect(cache.list({ ...options, onPartial: (reason) => reasons.push(reason) }));
  return { names: found.map(({ name }) => name), partialCount: reasons.length };
}

/** True if a call still waits after 15 s. */
async function waits({ sleep }: CacheRig, call: (signal: AbortSignal) => Promise<unknown>): Promise<boolean> {
  const stop = new AbortController();
  void sleep(15_000).then(() => stop.abort());
  return (await failure(call(stop.signal))) === "CANCELLED";
}

async function warmed({ origin, cache }: CacheRig): Promise<void> {
  for (const name of ["a/1", "a/2", "b/1", "c/1"]) origin.set(name, 1);
  await Promise.all([cache.warm("a/1"), cache.warm("b/1")]);
}

test.each(OUTAGES)("while the origin %s, a cache lists what it holds, and says so", (_, trouble) =>
  withCache({}, async (rig) => {
    const { origin, cache, sleep } = rig;
    await warmed(rig);

    disturb(origin, trouble);
    expect(await listed(cache)).toEqual({ names: ["a/1", "b/1"], partialCount: 1 });
    expect(await listed(cache, { prefix: "a/" })).toEqual({ names: ["a/1"], partialCount: 1 });

    disturb(origin, () => {});
    await sleep(20_000);
    expect(await listed(cache)).toEqual({ names: ["a/1", "a/2", "b/1", "c/1"], partialCount: 0 });
  }),
);

test.each(OUTAGES)(
  "while the origin %s, names that it lacked are still missing, for all members",
  (_, trouble) =>
    withCache({}, async ({ origin, cache, join, sleep }) => {
      const other = await join({ origin });
      await cache.stat("optional");
      await sleep(10_000);

      disturb(origin, trouble);
      expect([await cache.stat("optional"), await failure(other.cache.read("optional"))]).toEqual([
        undefined,
        "OBJECT_UNKNOWN",
      ]);

      origin.set("optional", 3);
      disturb(origin, () => {});
      await sleep(20_000);
      expect(await cache.stat("optional")).toMatchObject({ size: 3 });
    }),
);

test("a new server knows the names that the origin lacked, except those that it had later", () =>
  withCache({}, async (rig) => {
    const { origin, cache, first, join, sleep } = rig;
    for (const name of ["optional", "described", "listed"]) await cache.stat(name);
    origin.set("described", 1);
    origin.set("listed", 1);
    await sleep(6000);
    await cache.stat("described");
    await cache.delete("described");
    await collect(cache.list({ prefix: "listed" }));
    const next = await join({ origin });

    disturb(origin, refuse);
    first.host.kill();

    expect(await next.cache.stat("optional")).toBeUndefined();
    for (const name of ["described", "listed", "unknown"])
      expect(await waits(rig, (signal) => next.cache.stat(name, { signal }))).toBe(true);
  }));

test("of 17 missing names in one group, the volume keeps the newest 16", () =>
  withCache({}, async (rig) => {
    const { origin, cache, first, join, sleep } = rig;
    const candidates = Array.from({ length: 10_000 }, (_, index) => String(index));
    const [oldest = "", ...kept] = candidates
      .filter((name) => hash128(utf8.encode(name))[0] === 0)
      .slice(0, 17);
    for (const name of [oldest, ...kept]) await cache.stat(name).then(() => sleep(10));
    const next = await join({ origin });

    disturb(origin, refuse);
    first.host.kill();

    expect(await Promise.all(kept.map((name) => next.cache.stat(name)))).toEqual(Array.from({ length: 16 }));
    expect(await waits(rig, (signal) => next.cache.stat(oldest, { signal }))).toBe(true);
  }));

test("a name that a whole listing lacked is missing during an outage, and a listed one is waited for", () =>
  withCache({}, async (rig) => {
    const { origin, cache } = rig;
    for (let index = 0; index < 300; index += 1) origin.set(`many/${index}`, 1);
    await collect(cache.list());

    disturb(origin, refuse);

    expect([await cache.stat("many/x"), await cache.stat("none/x")]).toEqual([undefined, undefined]);
    expect(await listed(cache, { prefix: "none/" })).toEqual({ names: [], partialCount: 1 });
    for (const name of ["many/0", "many/99"])
      expect(await waits(rig, (signal) => cache.stat(name, { signal }))).toBe(true);
  }));

test("an outage makes no name missing that the origin had later, or that a part of a listing lacked", () =>
  withCache({}, async (rig) => {
    const { origin, cache, sleep } = rig;
    for (let index = 0; index < 300; index += 1) origin.set(`many/${index}`, 1);
    await Promise.all([cache.stat("late"), collect(cache.listFolder(""))]);
    await collect(cache.listFolder("many/", { limit: 1 }));
    origin.set("late", 1);
    await sleep(6000);
    await cache.stat("late");
    await cache.delete("late");

    disturb(origin, refuse);

    for (const name of ["late", "many/99"])
      expect(await waits(rig, (signal) => cache.stat(name, { signal }))).toBe(true);
  }));

test("a folder of which nothing is known, and a listing that must be whole, wait for the origin", () =>
  withCache({}, async (rig) => {
    await warmed(rig);

    disturb(rig.origin, refuse);

    for (const options of [{ prefix: "c/" }, { cached: false }])
      expect(await waits(rig, (signal) => listed(rig.cache, { ...options, signal }))).toBe(true);
  }));

test("a reader that refuses old answers waits for the origin, also for a name that was missing", () =>
  withCache({}, async (rig) => {
    await rig.cache.stat("optional");

    disturb(rig.origin, refuse);

    const options = { maxAgeMs: 0, allowStale: false };
    expect(await waits(rig, (signal) => rig.cache.open("optional", { ...options, signal }))).toBe(true);
  }));

test("ls -l waits once for a silent origin, and not for each old file", () =>
  withCache({ maxAgeMs: 100 }, async ({ origin, join }) => {
    const { cache } = await join({ origin }, { fillLimits: { stallMs: 10_000 } });
    const names = Array.from({ length: 20 }, (_, index) => `file-${index}`);
    for (const name of names) origin.set(name, 1);
    await Promise.all(names.map((name) => cache.warm(name)));
    const asked = origin.counts.describes;
    disturb(origin, never);

    for await (const { name } of cache.list())
      expect(await cache.stat(name)).toMatchObject({ filledBytes: 1 });

    // No attempt has ended meanwhile, so only the first few names were asked for.
    expect(origin.counts.describes - asked).toBeLessThan(MEMBER_CLAIMS_MAX);
  }));

test("a single failure leaves a listing whole", () =>
  withCache({}, async (rig) => {
    await warmed(rig);
    const faults = [refuse];

    disturb(rig.origin, () => faults.shift()?.());

    expect(await listed(rig.cache, { prefix: "a/" })).toEqual({ names: ["a/1", "a/2"], partialCount: 0 });
  }));

test("an origin that is always slow is not taken for silent again", () =>
  withCache({}, async (rig) => {
    const { origin, join, sleep } = rig;
    await warmed(rig);
    await rig.filler({ fillLimits: { stallMs: 10_000 } });
    const { cache } = await join({});
    disturb(origin, () => sleep(6000));
    await listed(cache, { prefix: "a/" });
    await sleep(6000);

    expect(await listed(cache, { prefix: "a/" })).toEqual({ names: ["a/1", "a/2"], partialCount: 0 });
  }));

test("a member without a filler lists what the cache holds", () =>
  withCache({}, async (rig) => {
    await warmed(rig);
    const { cache } = await rig.join({});

    expect([await cache.canList(), await listed(cache)]).toEqual([
      true,
      { names: ["a/1", "b/1"], partialCount: 1 },
    ]);
  }));
