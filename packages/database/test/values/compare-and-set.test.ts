/* `compareAndSet` where one value has several forms in bytes. */
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import type { Codec } from "@holdfast/datasets";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { clientHere, openHere, rawText } from "../stage.ts";

const place = useWorkplace();

const SPELLINGS = [
  '{ "count": 5 }\n',
  '{"count":5.0,"big":1E3}',
  String.raw`"\u0061\/"`,
  '{"b":1,"2":2,"1":3}',
  '{"a":1,"a":2}',
  "[-0,1e999,12345678901234567890]",
  " 5",
];

class Money {
  readonly currency = "EUR";
  readonly #cents: number;
  constructor(cents: number) {
    this.#cents = cents;
  }
  cents(): number {
    return this.#cents;
  }
}

const MONEY: Codec<Money> = {
  encode: (money) => String(money.cents()),
  decode: (bytes) => new Money(Number(Buffer.from(bytes).toString())),
};

/** Writes other bytes each time, as a codec that encrypts does. */
function salted<T>(codec: Codec<T>): Codec<T> {
  let salt = 0;
  return {
    encode: (value) => Buffer.concat([Uint8Array.of((salt += 1)), Buffer.from(codec.encode(value))]),
    decode: (bytes) => codec.decode(bytes.subarray(1)),
  };
}

describe.each([{}, { limitBytes: 65_536 }])("in a dataset with the options %j", (options) => {
  test('compareAndSet with the value just read succeeds after a switch to "structured"', async () => {
    const db = await openHere(":memory:");
    await (await db.dataset("stock", options)).put("tea", { count: 5 });
    const stock = await db.dataset("stock", { ...options, encoding: "structured" });

    expect(await stock.compareAndSet("tea", { count: 4 }, { count: 3 })).toBe(false);
    expect(await stock.compareAndSet("tea", await stock.get("tea"), { count: 4 })).toBe(true);
    expect(await stock.get("tea")).toEqual({ count: 4 });
  });

  test("compareAndSet keeps its place among calls that are not awaited, and the value that it was given", async () => {
    const items = await (await openHere(":memory:")).dataset("stock", options);
    const expected = { b: 2, a: 1 };

    const calls = [
      items.put("k", { a: 1, b: 2 }),
      items.compareAndSet("k", expected, "first"),
      items.compareAndSet("k", expected, "second"),
      items.get("k"),
    ];
    expected.a = 7;

    expect(await Promise.all(calls)).toEqual([undefined, true, false, "first"]);
  });
});

test.each(["json", "structured"] as const)(
  "with %s, it succeeds for JSON in any spelling",
  async (encoding) => {
    const db = await openHere(":memory:", { encoding });
    const text = await rawText(db);

    for (const spelling of SPELLINGS) {
      await text.put("k", spelling);
      expect(await db.compareAndSet("k", { count: 6 }, 1), `with ${spelling}`).toBe(false);
      expect(await db.compareAndSet("k", await db.get("k"), 1), `with ${spelling}`).toBe(true);
    }
  },
);

test("values that only look alike, and a value that cannot be decoded, do not match", async () => {
  const db = await openHere(":memory:", { encoding: "structured" });
  const values = [
    [0, "0", 0n, null, false, [], {}, [undefined], [null], { a: null }, { 0: null }],
    [new Date(0), new Date(1), /a/, /a/g, new Set([1, 2]), new Set([2, 1]), new Map([[1, 2]]), [[1, 2]]],
    [Uint8Array.of(1), Uint8Array.of(2), Int8Array.of(1), Buffer.of(1), Uint8Array.of(1).buffer],
  ].flat();
  await db.batch(values.map((value, index) => ({ key: `k${index}`, value })));
  await (await rawText(db)).put("broken", "{");

  for (const [index, value] of values.entries()) {
    const matches = await Promise.all(values.map((_, at) => db.compareAndSet(`k${at}`, value, value)));
    expect(matches).toEqual(values.map((_, at) => at === index));
  }
  expect(await db.compareAndSet("broken", "{", 1)).toBe(false);
});

test("the order of fields does not count beside a value of Temporal", async () => {
  const db = await openHere(":memory:");
  const day = Reflect.get(globalThis, "Temporal").PlainDate.from("2027-01-31");
  await db.put("k", { day, count: 1 });

  expect(await db.compareAndSet("k", { count: 1, day: day.add({ days: 1 }) }, 1)).toBe(false);
  expect(await db.compareAndSet("k", { count: 1, day }, 1)).toBe(true);
});

test("it succeeds with a codec that never writes the same bytes twice, also for a cycle", async () => {
  const db = await openHere(":memory:", {
    encoding: salted<unknown>({ encode: serialize, decode: deserialize }),
  });
  const ring: Record<string, unknown> = { at: new Date(5), tags: new Set(["a"]), bytes: Buffer.of(1) };
  ring["self"] = ring;
  await db.put("k", ring);

  expect(await db.compareAndSet("k", { ...ring, at: new Date(6) }, 1)).toBe(false);
  expect(await db.compareAndSet("k", await db.get("k"), 1)).toBe(true);
});

test("instances that differ only in private fields never match", async () => {
  class Shown extends Money {
    toJSON(): number {
      return this.cents();
    }
  }
  const db = await openHere(":memory:");
  const shown = salted<Money>({ ...MONEY, decode: (bytes) => new Shown(MONEY.decode(bytes).cents()) });

  for (const encoding of [MONEY, shown]) {
    const prices = await db.dataset("prices", { encoding });
    await prices.put("tea", new Money(5));
    expect(await prices.compareAndSet("tea", new Money(6), new Money(7))).toBe(false);
    expect(await prices.compareAndSet("tea", new Money(5), new Money(7))).toBe(true);
  }
  const hidden = await db.dataset("prices", { encoding: salted(MONEY) });
  await expect(hidden.compareAndSet("tea", new Money(6), undefined)).rejects.toThrow("cannot be compared");
});

test("in views of openVolume and of a client, exactly one of many callers succeeds", async () => {
  const folder = await newFolder();
  await openHere(folder);
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const [local, remote] = [await volume.dataset(), await (await clientHere(volume)).dataset()];

  for (const items of [local.as(), remote.as()])
    for (const spelling of SPELLINGS) {
      await local.put("k", spelling);
      const found = await items.get("k");
      expect(await items.compareAndSet("k", "other", 0)).toBe(false);
      const outcomes = await Promise.all([1, 2, 3].map((next) => items.compareAndSet("k", found, next)));
      expect(outcomes.filter(Boolean), `with ${spelling}`).toHaveLength(1);
      expect(await items.get("k")).toBe(outcomes.indexOf(true) + 1);
    }
});

test("a program matches what holdfast put has stored, and --if-equals what a program has stored", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "structured" });
  const codeOf = async (...words: string[]): Promise<unknown> => (await place.run(words)).code;
  await db.batch([
    { key: "owner", value: { name: "ada", since: 1 } },
    { key: "token", value: 2 ** 63 },
  ]);
  expect(await codeOf("dataset", "set", folder, "main", "--property", "holdfast:encoding=json")).toBe(0);

  expect(await codeOf("del", folder, "owner", "--if-equals", '{"name":"bob","since":1}')).toBe(7);
  expect(await codeOf("del", folder, "token", "--if-equals", "9223372036854775809")).toBe(7);
  const put = ["put", folder, "owner", '{ "name": "eve" }', "--if-equals", '{"since":1, "name":"ada"}'];
  expect(await codeOf(...put, "--raw")).toBe(7);
  expect(await codeOf(...put)).toBe(0);
  expect(await db.compareAndSet("owner", { name: "eve" }, undefined)).toBe(true);
});

test.each([
  ["json", "1e999"],
  ["structured", `${"[".repeat(70)}-0${"]".repeat(70)}`],
] as const)("a value that %s reads but would not write matches too", async (encoding, text) => {
  const db = await openHere(":memory:", { encoding });
  await (await rawText(db)).put("key", text);
  const found = await db.get("key");

  expect(await db.compareAndSet("key", found, 1)).toBe(true);
  await expect(db.compareAndSet("key", found, 2)).rejects.toThrow(TypeError);
});

test("a program that names json is told the encoding of a value with types", async () => {
  const db = await openHere(":memory:", { encoding: "json" });
  await (await db.dataset("main", { encoding: "structured" })).put("key", { at: new Date(5) });

  await expect(db.get("key")).rejects.toThrow('types that only the encoding "structured" reads');
});
