/* The fields that a validator does not know. `SEED=7` draws other records, and `SCHEMAS=1000` more of them. */
import { isDeepStrictEqual } from "node:util";
import type { RecordSchema } from "@holdfast/collection";
import { importMutants } from "@holdfast/mutants";
import { timeOptions } from "@holdfast/workplace/times";
import { type } from "arktype";
import * as v from "valibot";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import * as subject from "../order/subject.ts";
import { openHere } from "../stage.ts";
import { Choices } from "./model/choices.ts";
import type { Value } from "./model/schemas.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PAIRS_COUNT = 25 * Number(process.env["SCHEMAS"] ?? 16);

/** Puts `given` over `stored`. Resolves with the field of the refusal, or with undefined if `given` is stored. */
async function refusedField(
  validator: RecordSchema,
  stored: object | undefined,
  given: object,
): Promise<Value> {
  const db = await openHere(":memory:");
  const plain = await db.collection<Value>("things");
  if (stored !== undefined) await plain.put("key", stored);
  const things = await db.collection<Value>("things", { validator });

  const error = await things.put("key", given).catch((thrown: Value) => thrown);

  expect(isDeepStrictEqual(await plain.get("key"), error === undefined ? given : stored)).toBe(true);
  if (error === undefined) return undefined;
  expect(error).toMatchObject({ code: "ERR_HOLDFAST_RECORD_INVALID" });
  expect(error.message).toContain(`at ${error.facts.field}: the validator does not know this field`);
  return error.message.includes("too many elements") ? "too many" : error.facts.field;
}

test.each<[string, RecordSchema, body: string, field: string | undefined]>([
  ["Zod", z.object({}), '{"isAdmin":true}', "isAdmin"],
  ["Valibot", v.object({}), '{"staus":null}', "staus"],
  ["ArkType", type({ "+": "delete" }), '{"isAdmin":true}', "isAdmin"],
  ["a name of Object.prototype", z.object({}), '{"toString":1}', "toString"],
  ["a loose object of Zod", z.looseObject({}), '{"a":{"b":1},"constructor":1}', undefined],
  ["a loose object of Valibot", v.looseObject({}), '{"a":{"b":1}}', undefined],
  ["a loose object of ArkType", type({}), '{"a":{"b":1}}', undefined],
  ["what Zod skips", z.record(z.string(), z.number()), '{"__proto__":{"isAdmin":true}}', "__proto__"],
  ["what Valibot skips", v.record(v.string(), v.number()), '{"constructor":"text"}', "constructor"],
])("a request cannot store a field that nothing has checked: %s", async (_, validator, body, field) => {
  expect(await refusedField(validator, undefined, JSON.parse(body))).toBe(field);
});

const part = z.object({ id: z.number().optional() });
const NESTED = z
  .object({
    id: z.number(),
    home: part,
    list: z.array(part.extend({ list: z.array(part).optional() })),
    set: z.set(part),
    map: z.map(z.union([z.string(), part]), part),
  })
  .partial();

class Admin {
  x = 1;
}

const mapOf = (...entry: [unknown, unknown]) => ({ map: new Map([entry]) });
const rich = () => ({
  at: new Date(1),
  big: 1n,
  bytes: Uint8Array.of(1),
  all: new Set([new Map([[1, /a/]])]),
});

test.each<[string, stored: object, given: object, field: string | undefined]>([
  [
    "keeps a field",
    { id: 1, x: rich(), home: { x: 2 } },
    { id: 2, x: rich(), home: { id: 1, x: 2 } },
    undefined,
  ],
  ["removes a field", { x: 1, y: 1 }, { x: 1 }, undefined],
  ["reorders an unknown object", { x: { a: 1, b: 2 } }, { x: { b: 2, a: 1 } }, undefined],
  ["changes a field", { x: 1 }, { x: 2 }, "x"],
  ["changes a type", { x: 1 }, { x: 1n }, "x"],
  ["changes a date", { x: rich() }, { x: { ...rich(), at: new Date(2) } }, "x"],
  ["reorders an unknown array", { x: [1, 2] }, { x: [2, 1] }, "x"],
  ["moves a field", { x: 1 }, { home: { x: 1 } }, "home.x"],
  ["adds an instance", {}, { home: new Admin() }, "home.x"],
  [
    "moves and edits elements",
    { list: [{ x: 1 }, { x: 2 }] },
    { list: [{}, { id: 1, x: 2 }, { x: 1 }] },
    undefined,
  ],
  ["copies an element", { list: [{ x: 1 }, {}] }, { list: [{ x: 1 }, { x: 1 }] }, "list.1.x"],
  ["joins two elements", { list: [{ x: 1 }, { y: 1 }] }, { list: [{ x: 1, y: 1 }] }, "list.0.x"],
  ["adds a field beside a stored one", { list: [{ x: 1 }] }, { list: [{ x: 1, y: 1 }] }, "list.0.y"],
  [
    "removes a field from each element",
    {
      list: [
        { x: 1, y: 1 },
        { x: 1, z: 1 },
      ],
    },
    { list: [{ x: 1 }, { y: 1 }] },
    undefined,
  ],
  [
    "keeps a member of a set",
    { set: new Set([{ x: 1 }]) },
    { set: new Set([{}, { id: 1, x: 1 }]) },
    undefined,
  ],
  [
    "copies a member of a set",
    { set: new Set([{ x: 1 }]) },
    { set: new Set([{ x: 1 }, { x: 1 }]) },
    "set.1.x",
  ],
  ["keeps an entry of a map", mapOf("a", { x: 1 }), mapOf("a", { id: 1, x: 1 }), undefined],
  ["gives an entry another key", mapOf("a", { x: 1 }), mapOf("b", { x: 1 }), "map.b.x"],
  ["keeps a field in a key", mapOf({ x: 1 }, {}), mapOf({ x: 1 }, {}), undefined],
  ["adds a field to a key", mapOf({}, {}), mapOf({ x: 1 }, {}), "map.0"],
])("an older release that %s is judged by the stored record", async (_, stored, given, field) => {
  expect(await refusedField(NESTED, stored, given)).toBe(field);
});

test("a deleted record excuses nothing, also within a transaction", async () => {
  const db = await openHere(":memory:");
  await (await db.collection("things")).put("key", { x: 1 });
  const things = await db.collection<Value>("things", { validator: NESTED });

  const again = db.transaction(async (tx) => {
    await tx.in(things).delete("key");
    await tx.in(things).insert("key", { x: 1 });
  });

  await expect(again).rejects.toMatchObject({ facts: { field: "x" } });
});

test("a long array may be reversed, and only elements that have also lost fields meet the limit of the search", async () => {
  const list = Array.from({ length: 5000 }, (_, x) => ({ x, y: 1 }));
  const thinned = list.map((element, x) => (x === 0 ? element : { x }));

  expect(await refusedField(NESTED, { list }, { list: list.toReversed() })).toBeUndefined();
  expect(await refusedField(NESTED, { list }, { list: thinned })).toBeUndefined();
  expect(await refusedField(NESTED, { list }, { list: thinned.toReversed() })).toBe("too many");
  const alike = list.map(({ x }) => ({ x: x % 2 }));
  expect(await refusedField(NESTED, { list: alike }, { list: [...alike, { x: 1 }] })).toBe("list.5000.x");
});

/** The rule, by trying each assignment of elements. */
function isExcused({ id: _id, list = [], ...unknown }: Value, stored: Value): boolean {
  const assign = ([first, ...rest]: Value[], left: Value[]): boolean =>
    first === undefined ||
    (isExcused(first, {}) && assign(rest, left)) ||
    left.some((element, at) => isExcused(first, element) && assign(rest, left.toSpliced(at, 1)));
  return (
    Object.entries(unknown).every(([name, value]) => stored[name] === value) &&
    assign(list, stored.list ?? [])
  );
}

/** Resolves with the numbers of stored and refused writes. */
async function play({ open }: typeof subject): Promise<number[]> {
  const db = await open(":memory:", { volume: { ...timeOptions() } });
  onTestFinished(() => db.close());
  const [plain, things] = [
    await db.collection("things"),
    await db.collection("things", { validator: NESTED }),
  ];
  let storedCount = 0;
  for (let seed = SEED; seed < SEED + PAIRS_COUNT; seed += 1) {
    const choices = new Choices(seed);
    const draw = (depth: number): Value => ({
      ...Object.fromEntries(["x", "y", "z"].filter(() => choices.below(3) > 0).map((name) => [name, 1])),
      ...(depth < 2 && { list: Array.from({ length: choices.below(5 - depth) }, () => draw(depth + 1)) }),
    });
    const edit = ({ list, ...fields }: Value): Value => ({
      ...Object.fromEntries(Object.entries(fields).filter(() => choices.below(4) > 0)),
      ...(choices.below(20) === 0 && { [choices.one(["x", "y", "z"])]: 1 + choices.below(2) }),
      id: choices.below(9),
      ...(list && {
        list: list
          .flatMap((element: Value) =>
            Array.from({ length: choices.one([0, 1, 1, 1, 1, 2]) }, () => edit(element)),
          )
          .toSorted((one: Value, other: Value) => one.id - other.id),
      }),
    });
    const stored = draw(0);
    const given = edit(stored);
    await plain.put("key", stored);

    const code = await things.put("key", given).catch((error: Value) => error.code ?? error);

    expect([code, await plain.get("key")], `seed ${seed} differs from the model`).toEqual(
      isExcused(given, stored) ? [undefined, given] : ["ERR_HOLDFAST_RECORD_INVALID", stored],
    );
    if (code === undefined) storedCount += 1;
  }
  return [storedCount, PAIRS_COUNT - storedCount];
}

test("a write is stored exactly if each element finds its unknown fields in a stored element of its own", async () => {
  expect(Math.min(...(await play(subject)))).toBeGreaterThan(PAIRS_COUNT / 5);
});

test("the model catches the mutant validator-excuses-once", { tags: "long" }, async () => {
  const rule = "validator-excuses-once";
  const mutants = await importMutants<typeof subject>(new URL("../order/subject.ts", import.meta.url), [
    rule,
  ]);

  await expect(play(mutants(rule))).rejects.toThrow("differs from the model");
});
