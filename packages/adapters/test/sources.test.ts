/* All adapters take their source in one way. The store for rate limits stands for them. One that opens its folder itself has the default times. */
import { once } from "node:events";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { HoldfastStore } from "../src/express-rate-limit.ts";
import { HoldfastStore as SessionStore } from "../src/express-session.ts";
import { HoldfastStore as FastifyStore } from "../src/fastify-session.ts";
import { createKeyv, KeyvHoldfast } from "../src/keyv.ts";
import { holdfastDriver } from "../src/unstorage.ts";
import { openHere, openPatiently } from "@holdfast/database/test/stage";
import { closedLater, imported } from "./stage.ts";

/** Stores with one prefix share their counters. */
const SHARED = { prefix: "shared" };

async function hit(store: HoldfastStore): Promise<number> {
  store.init({ windowMs: 3_600_000 });
  return (await store.increment("ada")).totalHits;
}

describe("the source of an adapter", () => {
  test("is a location, a handle or its promise, alone or among options", async () => {
    const folder = await newFolder();
    const db = await openHere(folder);
    const stores = [
      new HoldfastStore(folder, SHARED),
      new HoldfastStore(pathToFileURL(folder), SHARED),
      new HoldfastStore({ location: folder, ...SHARED }),
      new HoldfastStore(db, SHARED),
      new HoldfastStore({ db, ...SHARED }),
      new HoldfastStore(Promise.resolve(db), SHARED),
    ].map(closedLater);

    for (const [index, store] of stores.entries()) expect(await hit(store)).toBe(index + 1);
    expect(await hit(new HoldfastStore(db, { dataset: "other", ...SHARED }))).toBe(1);
    expect(await db.datasets()).toEqual(["express-rate-limit", "main", "other"]);
  });

  test("is no handle with a codec, beside which its values would be clear text", async () => {
    const folder = await newFolder();
    const db = await openHere(folder, { encoding: { encode: String, decode: String } });

    for (const make of [
      () => new SessionStore(db),
      () => new FastifyStore(db),
      () => createKeyv(db),
      () => holdfastDriver({ db }),
    ])
      expect(make).toThrow("clear text");
    const warned = once(process, "warning");
    await expect(new KeyvHoldfast(Promise.resolve(db)).set("a", "1")).rejects.toThrow("clear text");
    expect(await warned).toMatchObject([{ code: "mistake.encoding" }]);
    expect(await closedLater(new KeyvHoldfast(folder)).set("a", "1")).toBe(true);
    expect(await hit(new HoldfastStore(db))).toBe(1);
  });

  test("is checked by the constructor", async () => {
    const folder = await newFolder();
    await (await openPatiently(folder)).close();
    const volume = closedLater(await openPatientVolume(join(folder, "volume.hf")));
    const make =
      (...given: readonly unknown[]) =>
      (): unknown =>
        Reflect.construct(HoldfastStore, given);

    expect(make()).toThrow("must be a location, a handle");
    expect(make("")).toThrow("must be a location, a handle");
    expect(make(volume)).toThrow("a handle returned by open");
    expect(make({})).toThrow('needs one "location"');
    expect(make(folder, { location: folder })).toThrow('needs one "location"');
    expect(make({ db: {} })).toThrow("a handle returned by open");
    expect(make({ location: folder, client: {} })).toThrow('no "client"');
    expect(make({ location: folder }, { prefix: "a" })).toThrow("in one argument");
  });

  test("is closed with the store only if the store has opened it, and after the calls under way", async () => {
    const folder = await newFolder();
    const own = new HoldfastStore(folder, SHARED);

    expect(await Promise.all([hit(own), own.close()])).toEqual([1, undefined]);
    await expect(hit(own)).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
    const db = await openHere(folder);
    await new HoldfastStore(db).close();
    expect(await hit(new HoldfastStore(db, SHARED))).toBe(2);
  });

  test("that cannot be opened causes a warning and fails the calls, until it is mended", async () => {
    const obstacle = await newFolder();
    await writeFile(obstacle, "");
    const warned = once(process, "warning");
    const store = closedLater(new HoldfastStore(join(obstacle, "data")));

    expect(await warned).toMatchObject([{ code: "ERR_HOLDFAST_LOCATION" }]);
    await expect(hit(store)).rejects.toMatchObject({ code: "ERR_HOLDFAST_LOCATION" });
    await rm(obstacle);
    expect(await hit(store)).toBe(1);
  });

  test("does not keep a process alive", async () => {
    const text = `const { HoldfastStore } = ${imported("holdfast/express-rate-limit")};
      new HoldfastStore(folder);`;

    expect(await new Program(await newFolder(), text).exit()).toBe(0);
  });
});
