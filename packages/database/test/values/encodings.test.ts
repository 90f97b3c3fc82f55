/* Each encoding returns what it was given, or refuses with the name of the field. */
import { deepStrictEqual } from "node:assert";
import * as fc from "fast-check";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { openHere, rawText } from "../stage.ts";
import {
  anyText,
  definedValue,
  jsonValue,
  PATIENT,
  runs,
  SEED,
  shown,
  wellFormedText,
} from "@holdfast/values/test/arbitraries";

const CSV = `\ufeffname;city\n${"Müller;Köln\n".repeat(30)}`;

test.for([
  ["json", jsonValue],
  ["structured", definedValue],
  ["text", wellFormedText],
  ["bytes", fc.uint8Array({ maxLength: 300 })],
] as const)(
  `%s returns each key and value, and matches it (seed ${SEED})`,
  PATIENT,
  async ([encoding, values]) => {
    const db = await openHere(":memory:", { encoding });
    const keys = wellFormedText.filter((key) => key !== "");

    const property = fc.property(keys, values, async (key, value: unknown) => {
      await db.put(key, value);
      expect(shown(await db.page({ from: key, to: key, limit: 1 }))).toBe(shown([{ key, value }]));
      expect(shown(await db.transaction((transaction) => transaction.get(key)))).toBe(shown(value));
      expect(await db.compareAndSet(key, await db.get(key), undefined)).toBe(true);
    });

    await fc.assert(property, runs(100));
  },
);

test(`JSON in any layout is read and matched by both encodings (seed ${SEED})`, PATIENT, async () => {
  const db = await openHere(":memory:");
  const text = await rawText(db);
  const readers = [await db.dataset("main", { encoding: "json" }), db];
  const layout = fc.record({ start: fc.constantFrom("", "\ufeff", " "), indent: fc.nat(2) });

  const property = fc.property(jsonValue, jsonValue, layout, async (value, other, { start, indent }) => {
    for (const items of readers) {
      await text.put("k", start + JSON.stringify(value, undefined, indent));
      deepStrictEqual(await items.get("k"), value);
      expect(await items.compareAndSet("k", [value, other], 0)).toBe(false);
      expect(await items.compareAndSet("k", value, 0)).toBe(true);
    }
  });

  await fc.assert(property, runs(50));
});

test(`a key or a text with a lone surrogate is refused (seed ${SEED})`, PATIENT, async () => {
  const db = await openHere(":memory:", { encoding: "text" });
  const broken = anyText.filter((text) => /\p{Surrogate}/u.test(text));

  const property = fc.property(broken, async (text) => {
    await expect(db.put("k", text)).rejects.toThrow(/^value .*surrogates/);
    await expect(db.put(text, "")).rejects.toThrow(/^key .*surrogates/);
  });

  await fc.assert(property, runs(30));
});

/** Expressions for values that some encoding cannot hold. */
const ODD_VALUES = [
  [
    "new (class { #cents = 5; cents() { return this.#cents; } })()",
    "new (class { unit = 'EUR'; #cents = 5; cents() { return this.#cents; } })()",
    "new (class extends Map { limit = 3; })([[1, 2]])",
    "new (class extends Error { code = 'E'; })('broken')",
    "new Map([[1, 2]])",
    "new WeakMap()",
    "new Date(NaN)",
    "new URLSearchParams('a=1')",
    "new RangeError('broken')",
    "/a/g",
    "Uint8Array.of(1)",
    "new Float32Array(2).buffer",
    "Promise.resolve(1)",
  ],
  [
    "NaN",
    "-Infinity",
    "5n",
    "Symbol('open')",
    "Object(Symbol('open'))",
    "new Number(NaN)",
    "() => 1",
    "[undefined]",
    "Object.create({ inherited: 1 })",
    "({ get late() { return new Set([1]); } })",
    'JSON.parse(\'{"__proto__":{"a":1}}\')',
    "[1].values()",
  ],
];

/** Only "structured" looks for these. */
const ODD_FIELDS = ["Object.assign(new Date(0), { zone: 'UTC' })"];

describe.each(["json", "structured"])("with %s", (encoding) => {
  const groups = ODD_VALUES.map((group) => (encoding === "json" ? group : [...group, ...ODD_FIELDS]));

  test.each(groups)(
    `an odd value in any place comes back, or its field is named (seed ${SEED}, %#)`,
    async (...odd) => {
      const nestings = fc.array(fc.constantFrom("[0, @]", "({ a: '', b: @ })"), { maxLength: 4 });
      const places = await fc.sample(nestings, { seed: SEED, numRuns: odd.length });
      const values = odd.map((source, index) =>
        (places[index] ?? [])
          .reduce((inner, outer) => outer.replace("@", inner), `({ odd${index}: @ })`)
          .replace("@", source.replace("late", `late${index}`)),
      );
      const program = new Program(
        await newFolder(),
        `const { isDeepStrictEqual } = await import("node:util");
      const db = await open(":memory:", { encoding: "${encoding}" });
      const silent = [];
      for (const [index, value] of [${values.join()}].entries()) {
        const told = await db.put("k", value).then(() => "", ({ message }) => message);
        if (!told.includes(".odd" + index) && !isDeepStrictEqual(await db.get("k"), value)) silent.push(index);
      }
      console.log(JSON.stringify(silent));`,
      );

      const silent = JSON.parse((await program.line()) ?? "") as number[];

      expect(silent.map((index) => odd[index])).toEqual([]);
    },
  );

  const opened = (): ReturnType<typeof openHere> => openHere(":memory:", { encoding: encoding as "json" });

  test("a large cyclic value is refused after a few passes, with the name of the field", async () => {
    let readsCount = 0;
    const rows = new Proxy(
      Array.from({ length: 1000 }, (_, id) => ({ id })),
      {
        get: (target, name): unknown => ((readsCount += Number(name === "0")), Reflect.get(target, name)),
      },
    );
    const table = { rows, owner: {} };
    table.owner = { table };

    await expect((await opened()).put("k", table)).rejects.toThrow("value.owner.table is a cycle");

    expect(readsCount).toBe(encoding === "json" ? 1 : 3);
  });

  test("a value that is too deep, or that repeats its parts beyond any size, is refused with the name of a field", async () => {
    const db = await opened();
    const nested = (depth: number, wrap: (inner: unknown) => unknown): unknown =>
      Array.from({ length: depth }).reduce(wrap, "x".repeat(1000));
    const tooLong = { code: "ERR_HOLDFAST_VALUE_TOO_LONG", message: expect.stringContaining("value.tree") };

    await expect(db.put("k", { list: nested(100_000, (next) => ({ next })) })).rejects.toThrow(
      /value\.list\.next.* nested/,
    );
    for (const tree of [
      Object.assign([], { length: 2 ** 32 - 1 }),
      Array.from({ length: 10_000 }).fill("x".repeat(2 ** 20)),
      nested(50, (inner) => [inner, inner]),
    ])
      await expect(db.put("k", { tree })).rejects.toMatchObject(tooLong);
  });

  test("an object in two places is no cycle, and a getter is read once", async () => {
    const db = await opened();
    let readsCount = 0;
    const shared = { a: 1 };

    await db.put("k", {
      one: shared,
      more: [[shared], shared],
      get count() {
        return (readsCount += 1);
      },
    });

    expect(await db.get("k")).toEqual({ one: shared, more: [[shared], shared], count: 1 });
    expect(readsCount).toBe(1);
  });

  test("an instance with private fields is stored as its toJSON gives it", async () => {
    class Amount {
      readonly #stored: unknown;
      constructor(stored: unknown) {
        this.#stored = stored;
      }
      toJSON(): unknown {
        return this.#stored;
      }
    }
    const db = await opened();

    await db.put("order", { total: new Amount({ cents: 1999 }) });
    await db.put("count", new Amount(5));

    expect([await db.get("order"), await db.increment("count")]).toEqual([{ total: { cents: 1999 } }, 6]);
    await expect(db.put("k", new Amount(undefined))).rejects.toThrow(TypeError);
  });
});

test('"structured" keeps the leading U+FEFF of a long string or name, in the bytes that it has always had', async () => {
  const db = await openHere(":memory:", { encoding: "structured" });
  const value = { [CSV]: [CSV, Buffer.from(CSV), new Map([[CSV, new Set([CSV])]])] };
  const text = Buffer.from(CSV);

  await db.put("nested", value);
  await db.put("alone", [CSV, Uint8Array.of(7)]);

  expect(await db.getMany(["nested", "alone"])).toEqual([value, [CSV, Uint8Array.of(7)]]);
  expect(await (await db.dataset("main", { encoding: "bytes" })).get("alone")).toEqual(
    Uint8Array.of(0xc1, 0x92, 0xda, text.length >> 8, text.length, ...text, 0xc4, 1, 7),
  );
});
