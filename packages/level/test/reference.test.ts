/*
 * Random calls with odd keys and values get the answers of classic-level. `SEED=7 STEPS=100000` runs others, and more.
 *
 * `seek` is left to the model test, because some random targets abort the process in classic-level.
 */
import { deepStrictEqual } from "node:assert";
import type { AbstractLevel } from "abstract-level";
import { ClassicLevel } from "classic-level";
import { expect, test } from "vitest";
// Without patient times: the class gets an open dataset, which has them already.
import { HoldfastLevel } from "../src/index.ts";
import { closing, newFolder, newVolume } from "./rig.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const STEPS = Number(process.env["STEPS"] ?? 400);

type Data = string | Uint8Array;
type Level = AbstractLevel<Data, Data, Data>;
type Call = (db: Level) => Promise<unknown>;

const TEXTS = [
  "",
  "\0",
  "\0\0",
  "a",
  "a\0",
  "b",
  "!a!",
  "\ufeff",
  "\ufeffa",
  "\uffff",
  "😀",
  "\ud800",
  "é".repeat(400),
];
const DATA: readonly Data[] = [
  ...TEXTS,
  `\ufeff${"x".repeat(300)}`,
  Buffer.of(0xff),
  Buffer.of(0xff, 0xff),
  Buffer.of(0xc3),
];

let seed = SEED;

function oneOf<T>(choices: readonly T[]): T {
  seed = (seed * 48_271) % 0x7fff_ffff;
  return choices[seed % choices.length] as T;
}

/** A key or a value, and the encoding that takes it. */
function dataOf(): readonly [Data, string] {
  const data = oneOf(DATA);
  return [data, typeof data === "string" ? "utf8" : "buffer"];
}

function rangeOf(): object {
  const bound = (names: readonly string[]): object =>
    oneOf([{}, { [oneOf(names)]: Buffer.from(oneOf(DATA)) }]);
  const limit = oneOf([-1, -1, 0, 1, 3]);
  return {
    ...bound(["gt", "gte"]),
    ...bound(["lt", "lte"]),
    reverse: oneOf([true, false]),
    limit,
    keyEncoding: "buffer",
  };
}

function callOf(): readonly [name: string, call: Call, words: unknown] {
  const [[key, keyEncoding], [value, valueEncoding], range] = [dataOf(), dataOf(), rangeOf()];
  const other = oneOf(TEXTS);
  const options = { keyEncoding, valueEncoding };
  const calls: Readonly<Record<string, Call>> = {
    put: (db) => db.put(key, value, options),
    batch: (db) =>
      db.batch([
        { type: "del", key: other },
        { type: "put", key, value, ...options },
        { type: "put", key: other, value: other },
      ]),
    del: (db) => db.del(key, options),
    get: (db) => db.get(key, options),
    getMany: (db) => db.getMany([other, "a", other], { valueEncoding }),
    has: (db) => db.has(key, options),
    entries: (db) => db.iterator({ ...range, valueEncoding }).all(),
    keys: (db) => db.keys({ keyEncoding }).all(),
    async clear(db) {
      if (db instanceof HoldfastLevel) return await db.clear(range);
      // Its own `clear` leaves the empty key if the range has no other.
      const keys = await db.keys(range).all();
      return await db.batch(keys.map((one) => ({ type: "del", key: one, keyEncoding: "buffer" })));
    },
  };
  const [name, call] = oneOf(Object.entries(calls));
  return [name, call, { key, value, other, range, options }];
}

test(
  `random calls get the answers of classic-level (seed ${SEED})`,
  { timeout: 300_000 + 50 * STEPS },
  async () => {
    // The hooks of a subclass are typed by `this`. Whether the compiler accepts it as a `Level` depends on the order in which it checks files.
    const reference = closing(new ClassicLevel<Data, Data>(await newFolder())) as unknown as Level;
    const db = closing(
      new HoldfastLevel<Data, Data>(await (await newVolume()).volume.dataset()),
    ) as unknown as Level;
    let writes: Promise<unknown>[] = [];

    for (let step = 0; step < STEPS; step += 1) {
      const [name, call, words] = callOf();
      const wanted = await call(reference);
      // Writes keep their order without being awaited. A read sees the writes that were answered.
      if (["put", "batch", "del", "clear"].includes(name)) {
        writes.push(call(db));
        continue;
      }
      await Promise.all(writes);
      writes = [];
      deepStrictEqual([step, name, words, await call(db)], [step, name, words, wanted]);
    }

    await Promise.all(writes);
    const asBytes = { keyEncoding: "buffer", valueEncoding: "buffer" };
    expect(await db.iterator(asBytes).all()).toEqual(await reference.iterator(asBytes).all());
  },
);
