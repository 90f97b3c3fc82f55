/* A field of an index has one type, and sorts as its values do. */
import { runInThisContext } from "node:vm";
import { instant, PATIENT, runs, SEED, zonedTime } from "@holdfast/values/test/arbitraries";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { all, openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";

const DUE = { due: { fields: ["due"] } } as const;
const [MARCH, APRIL] = [new Date("2026-03-01"), new Date("2026-04-01")];

class Decimal {
  readonly #digits: string;
  constructor(digits: string) {
    this.#digits = digits;
  }
  toJSON(): string {
    return this.#digits;
  }
}

function refusal(key: string, field: string, words: string | RegExp): object {
  return { code: "ERR_HOLDFAST_NOT_INDEXABLE", facts: { key, field }, message: expect.stringMatching(words) };
}

/** A collection whose index has both types, as earlier releases allowed. */
async function mixedBills() {
  const db = await openHere(":memory:");
  const migrations = [{ name: "later", upcoming: true }] as const;
  const lenient = await db.collection("bills", { indexes: DUE, migrations });
  await lenient.batch([MARCH, APRIL, "2026-03-02"].map((due, at) => ({ key: `b${at}`, value: { due } })));
  return { db, bills: await db.collection("bills", { indexes: DUE }) };
}

function exactOf(value: Date | Temporal.Instant | Temporal.ZonedDateTime): Temporal.Instant {
  return value instanceof Date ? value.toTemporalInstant() : Temporal.Instant.from(value);
}

const inRange = <T extends Temporal.Instant | Temporal.ZonedDateTime>(
  values: fc.Arbitrary<T>,
): fc.Arbitrary<T> => values.filter(({ epochMilliseconds }) => Math.abs(epochMilliseconds) < 2 ** 52);

const ORDERED: [string, fc.Arbitrary<unknown>, (one: Value, other: Value) => number][] = [
  [
    "dates, instants and zoned times",
    fc.oneof(
      inRange(instant),
      inRange(zonedTime),
      instant.map((at) => new Date(at.epochMilliseconds)),
    ),
    (one, other) => Temporal.Instant.compare(exactOf(one), exactOf(other)),
  ],
  [
    "plain dates",
    zonedTime.map((at) => at.toPlainDate()),
    (one, other) => Temporal.PlainDate.compare(one, other),
  ],
  [
    "plain dates with times",
    zonedTime.map((at) => at.toPlainDateTime()),
    (one, other) => Temporal.PlainDateTime.compare(one, other),
  ],
  [
    "plain times",
    zonedTime.map((at) => at.toPlainTime()),
    (one, other) => Temporal.PlainTime.compare(one, other),
  ],
  [
    "months",
    zonedTime.map((at) => at.toPlainDate().toPlainYearMonth()),
    (one, other) => Temporal.PlainYearMonth.compare(one, other),
  ],
];

test.for(ORDERED)(
  `an index has %s in their own order (seed ${SEED})`,
  PATIENT,
  async ([, arbitrary, compare]) => {
    const db = await openHere(":memory:");
    const fields = (descending: boolean) => [{ path: "at", descending }, "rank"];
    const events = await db.collection("events", {
      indexes: { up: { fields: fields(false) }, down: { fields: fields(true) } },
    });
    const property = fc.property(fc.array(arbitrary, { minLength: 1, maxLength: 12 }), async (values) => {
      const records = values.map((at, rank) => ({ key: `e${rank}`, value: { at: at as Date, rank } }));
      await events.deleteRange({ all: true });
      await events.batch(records);
      const from = values[0] as Date;
      for (const [index, sign] of [
        ["up", 1],
        ["down", -1],
      ] as const) {
        const sorted = records.toSorted((one, other) => sign * compare(one.value.at, other.value.at));
        const later = sorted.filter(({ value }) => compare(value.at, from) >= 0);
        expect(await all(events.by(index).keys())).toEqual(sorted.map(({ key }) => key));
        expect((await all(events.by(index).scan({ from }))).map(({ key }) => key)).toEqual(
          later.map(({ key }) => key),
        );
      }
    });

    await fc.assert(property, runs(15));
  },
);

test.each([Temporal.Duration.from("P1M"), Temporal.PlainMonthDay.from("12-24")])(
  "%s has no order, and is refused",
  async (due) => {
    const bills = await (await openHere(":memory:")).collection("bills", { indexes: DUE });

    await expect(bills.put("a", { due })).rejects.toMatchObject(refusal("a", "due", "must be a string"));
  },
);

test("an index on decimals does not put 100 before 9, and other fields keep the rule of toJSON", async () => {
  const db = await openHere(":memory:");
  const price = new Decimal("9.5");
  const indexes = {
    price: { fields: ["price"], where: { isSold: true } },
    parts: { fields: [{ path: "parts.price", each: true }] },
  } as const;
  const goods = await db.collection("goods", { indexes });

  await expect(goods.put("a", { price, isSold: true })).rejects.toMatchObject(
    refusal("a", "price", "toJSON"),
  );
  await expect(goods.put("a", { parts: [{}, { price }] })).rejects.toMatchObject(
    refusal("a", "parts.price", "toJSON"),
  );
  await goods.put("a", { price, tax: price, parts: { toJSON: () => [{ price: 9.5, tax: price }] } });

  expect(await goods.get("a")).toEqual({ price: "9.5", tax: "9.5", parts: [{ price: 9.5, tax: "9.5" }] });
  const migrations = [{ name: "sell", change: () => ({ price, isSold: true }) }];
  await expect(db.collection("goods", { migrations })).rejects.toMatchObject({
    ...refusal("a", "price", "toJSON"),
    problemsCount: 1,
  });
});

test("a text among dates does not vanish from the queries of its index", async () => {
  const db = await openHere(":memory:");
  const bills = await db.collection("bills", { indexes: DUE });
  const [bare, value] = [await db.collection("bills"), { due: MARCH.toJSON() }];
  await bills.batch([
    { key: "a", value: { due: MARCH } },
    { key: "c", value: { due: APRIL } },
  ]);

  for (const write of [
    () => bills.put("b", value),
    () => bare.update("b", () => value, { initial: {} }),
    () => db.transaction((tx) => tx.in(bills).put("b", value)),
    () => bills.batch([{ key: "a" }, { key: "b", value }]),
  ])
    await expect(write()).rejects.toMatchObject(
      refusal("b", "due", "is text, but other records have a Date"),
    );

  await expect(bills.put("a", value)).rejects.toMatchObject(refusal("a", "due", "is text"));
  expect(await bills.by("due").count({ to: APRIL })).toBe(2);
});

test("a later field has one type for all tenants, also in a descending field with nulls", async () => {
  const db = await openHere(":memory:");
  const fields = [
    { path: "tenant", descending: true },
    "size",
    { path: "due", nulls: true, descending: true },
  ];
  const bills = await db.collection("bills", { indexes: { due: { fields } } });
  await bills.put("a", { tenant: "ä\0", size: 2n ** 70n + 1n });
  await bills.put("b", { tenant: "b", size: -(2n ** 70n) - 1n, due: MARCH });

  await expect(bills.put("c", { tenant: "c", size: 1, due: "soon" })).rejects.toMatchObject(
    refusal("c", "due", "is text"),
  );
  await bills.put("c", { tenant: "c", size: 1, due: null });
});

test("of two first writes with different types, one is refused, also within one batch", async () => {
  const bills = await (await openHere(":memory:")).collection("bills", { indexes: DUE });
  const changes = [MARCH, "soon"].map((due, at) => ({ key: `b${at}`, value: { due } }));

  await expect(bills.batch(changes)).rejects.toMatchObject(refusal("b1", "due", "is text"));
  const results = await Promise.allSettled(changes.map(({ key, value }) => bills.put(key, value)));

  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});

test("a write may change the type of all records, and the former type is refused from then on", async () => {
  const bills = await (await openHere(":memory:")).collection("bills", { indexes: DUE });
  await bills.put("a", { due: "soon" });

  await bills.put("a", { due: MARCH });

  await expect(bills.put("b", { due: "soon" })).rejects.toMatchObject(refusal("b", "due", "is text"));
});

test("an index that is mixed already takes both types, until the last record of one is corrected", async () => {
  const { db, bills } = await mixedBills();

  await bills.setLifetime("b2", { expiresMs: 3_600_000 });
  await bills.batch([
    { key: "c", value: { due: "soon" } },
    { key: "d", value: { due: MARCH } },
  ]);
  await bills.rebuild();
  await db.collection("bills", {
    indexes: DUE,
    migrations: [{ name: "mark", change: (bill) => ({ ...bill, isSeen: true }) }],
  });
  const bare = await db.collection("bills");
  await expect(bare.put("e", { due: 5 })).rejects.toMatchObject(refusal("e", "due", "is a number"));
  await bare.batch([{ key: "b2" }, { key: "c" }]);

  await expect(bare.put("e", { due: "soon" })).rejects.toMatchObject(refusal("e", "due", "is text"));
});

test("a new index is not built over two types, and the error names a record of the rarer one", async () => {
  const { db, bills } = await mixedBills();
  await bills.dropIndex("due");

  await expect(db.collection("bills", { indexes: DUE })).rejects.toMatchObject(
    refusal("b2", "due", "is text"),
  );
});

test("mixedTypes is stored with an existing index, and holds for handles that do not name it", async () => {
  const db = await openHere(":memory:");
  const bills = await db.collection("bills", { indexes: DUE });
  await bills.put("a", { due: MARCH });

  await db.collection("bills", { indexes: { due: { fields: ["due"], mixedTypes: true } } });
  await (await db.collection("bills", { indexes: DUE })).put("b", { due: "soon" });

  expect(await bills.by("due").get(7)).toBeUndefined();
  expect(await bills.indexes()).toEqual([
    { name: "due", fields: ["due"], unique: false, mixedTypes: true, state: "ready" },
  ]);
});

test("a migration may change the type of a field, but not of only some records", async () => {
  const db = await openHere(":memory:");
  const bills = await db.collection("bills", { indexes: DUE });
  await bills.batch(
    Array.from({ length: 100 }, (_, at) => ({ key: `b${at}`, value: { due: MARCH.toJSON() } })),
  );
  const open = (skipped: string) =>
    db.collection("bills", {
      indexes: DUE,
      migrations: [
        { name: "dates", change: (bill, key) => (key === skipped ? bill : { due: new Date(bill["due"]) }) },
      ],
    });

  await expect(open("b7")).rejects.toMatchObject({ ...refusal("b7", "due", "is text"), problemsCount: 1 });
  const migrated = await open("");

  expect(await migrated.by("due").count({ to: MARCH })).toBe(100);
  await expect(migrated.put("c", { due: "soon" })).rejects.toMatchObject(refusal("c", "due", "is text"));
});

test("the refusal of an instant among the texts of release 0.7 shows a migration that works", async () => {
  const db = await openHere(":memory:");
  const indexes = { at: { fields: ["trip.first day"] } };
  const at = MARCH.toTemporalInstant();
  const trips = await db.collection("trips", { indexes });
  await trips.batch([
    { key: "a", value: { trip: { "first day": at.toJSON() } } },
    { key: "draft", value: {} },
  ]);

  const message = await trips
    .put("b", { trip: { "first day": at } })
    .then(String, (error: Error) => error.message);
  const migration = runInThisContext(`(${/\{ name: .*/.exec(message)?.[0]})`);
  const migrated = await db.collection("trips", { indexes, migrations: [migration] });
  await migrated.put("b", { trip: { "first day": at } });

  expect(await all(migrated.by("at").keys({ from: at }))).toEqual(["a", "b"]);
});

test("a validator and compareAndSet tell two instants apart, and find two equal ones equal", async () => {
  const db = await openHere(":memory:");
  const [at, later] = [MARCH.toTemporalInstant(), APRIL.toTemporalInstant()];
  const validator = { "~standard": { version: 1, validate: () => ({ value: { at } }) } } as const;
  const events = await db.collection("events", { validator });
  await db.put("event", { at, rank: 1 });

  await events.put("a", { at });
  await expect(events.put("a", { at: later })).rejects.toMatchObject({ code: "ERR_HOLDFAST_RECORD_INVALID" });

  expect(await db.compareAndSet("event", { rank: 1, at: later }, 0)).toBe(false);
  expect(await db.compareAndSet("event", { rank: 1, at }, 0)).toBe(true);
});

test("an index whose types depend on an earlier field does not begin to refuse writes as it grows", async () => {
  const db = await openHere(":memory:");
  const indexes = { kinds: { fields: ["kind", "value"] } };
  const lenient = await db.collection("facts", { indexes, migrations: [{ name: "later", upcoming: true }] });
  await lenient.batch(
    Array.from({ length: 2000 }, (_, value) => ({ key: `${value}`, value: { kind: "age", value } })),
  );
  await lenient.put("name", { kind: "name", value: "Ada" });
  const facts = await db.collection("facts", { indexes });

  await facts.put("zip", { kind: "zip", value: "01067" });

  await expect(facts.put("flag", { kind: "zip", value: true })).rejects.toMatchObject(
    refusal("flag", "value", "is a boolean"),
  );
});

test("a query with another type of time is not empty in silence after an empty one with the right type", async () => {
  const bills = await (await openHere(":memory:")).collection("bills", { indexes: DUE });
  await bills.put("a", { due: Temporal.PlainDate.from("2026-03-01") });

  expect(await bills.by("due").get(Temporal.PlainDate.from("2026-03-02"))).toBeUndefined();

  await expect(bills.by("due").get(MARCH)).rejects.toThrow("holds a Temporal.PlainDate");
});
