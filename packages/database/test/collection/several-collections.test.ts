/* One release covers several collections, and a call without options has a list too. */
import type { CollectionRehearsal } from "@holdfast/collection";
import { newFolder } from "@holdfast/workplace";
import { expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import type { CollectionOptions } from "../../src/index.ts";
import { Items } from "../../src/items/items.ts";
import { openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";

const UNLISTED = { code: "ERR_HOLDFAST_MIGRATION_LIST" };
const country = { migrations: [{ name: "country", change: (one: Value) => ({ ...one, country: "DE" }) }] };
const cents = { migrations: [{ name: "cents", change: ({ price }: Value) => ({ price: 100 * price }) }] };
const only = (change: (thing: Value) => object) => ({ migrations: [{ name: "only", change }] });

async function shop() {
  const folder = await newFolder();
  const db = await openHere(folder);
  const tool = await db.collections({ customers: { anyShape: true }, products: { anyShape: true } });
  await tool.customers.put("ada", { name: "Ada" });
  await tool.products.put("tea", { price: 5 });
  const stored = async () => [await tool.customers.get("ada"), await tool.products.get("tea")];
  return { folder, db, tool, stored };
}

test("a release whose second collection fails its rehearsal changes and creates none", async () => {
  const { db, tool, stored } = await shop();
  const first = { fresh: {}, customers: { ...country, indexes: { name: { fields: ["name"] } } } };

  await expect(
    db.collections({ ...first, products: only((product) => product.lines.at(0)) }),
  ).rejects.toMatchObject({ facts: { collection: "products", migration: "only" } });

  expect([await stored(), await tool.customers.indexes(), await db.datasets()]).toEqual([
    [{ name: "Ada" }, { price: 5 }],
    [],
    ["customers", "main", "products"],
  ]);
  const tasks = new Set<string>();
  const { fresh, customers } = await db.collections(
    { ...first, products: cents },
    { onProgress: ({ collection, task }) => tasks.add(`${collection} ${task}`) },
  );
  expect(await stored()).toEqual([{ name: "Ada", country: "DE" }, { price: 500 }]);
  expect([await fresh.count(), await customers.by("name").count()]).toEqual([0, 1]);
  expect([...tasks]).toEqual(["customers migration", "customers build", "products migration"]);
});

test("a release that stops at its second collection does not say that nothing was written", async () => {
  const { db, tool } = await shop();
  const products = only(({ price }) => ({ price: price.toFixed(2) }));
  const onProgress = () => void tool.products.put("tea", {});

  await expect(db.collections({ customers: country, products }, { onProgress })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_STOPPED",
    message: expect.stringMatching(/migrated before keeps its new shape.*correct that record/),
  });
});

test("a dry run tells the work of each collection, and writes nothing", async () => {
  const { db, stored } = await shop();

  const work = await db.collections({ products: cents, fresh: country }, { dryRun: true });

  expectTypeOf(work.products).toEqualTypeOf<CollectionRehearsal>();
  expect(work).toEqual({
    products: { migrations: ["cents"], indexes: [], recordsCount: 1, changedCount: 1 },
    fresh: { migrations: ["country"], indexes: [], recordsCount: 0, changedCount: 0 },
  });
  expect([(await stored())[1], await db.datasets()]).toEqual([
    { price: 5 },
    ["customers", "main", "products"],
  ]);
});

test("a function may not read a collection that its release migrates, also after a stop between the two", async () => {
  const { db, tool } = await shop();
  const reading = only(async (customer) => ({ ...customer, ...(await tool.products.get("tea")) }));
  const refusal = /get\(\) reads "products".*migrate it in an earlier call/;
  const stop = new AbortController();

  await expect(db.collection("products", reading)).rejects.toThrow(refusal);
  await expect(db.collections({ products: cents, customers: reading })).rejects.toThrow(refusal);
  await expect(
    db.collections(
      { products: cents, customers: only((customer) => customer) },
      { signal: stop.signal, onProgress: () => stop.abort() },
    ),
  ).rejects.toThrow("cancelled");
  await expect(db.collections({ products: cents, customers: reading })).rejects.toThrow(refusal);

  await db.collection("products", cents);
  expect(await (await db.collection("customers", reading)).get("ada")).toEqual({ name: "Ada", price: 500 });
});

test("a function may read a collection that an earlier release has migrated", async () => {
  const { folder, db: earlier } = await shop();
  await earlier.collections({ products: cents, customers: country });
  const db = await openHere(folder);
  const { migrations } = only(async () => ({ ...(await (await db.collection("products")).get("tea")) }));

  const { customers } = await db.collections({
    products: cents,
    customers: { migrations: [...country.migrations, ...migrations] },
  });

  expect(await customers.get("ada")).toEqual({ price: 500 });
});

test.each<[unknown, unknown, string]>([
  [["products"], undefined, "an object with the options of each collection"],
  [new Map([["products", {}]]), undefined, "an object with the options of each collection"],
  [{ fresh: {}, products: { dryRun: true } }, undefined, "collections.products"],
  [{ fresh: {}, products: { ...cents, anyShape: true } }, undefined, "both anyShape and migrations"],
  [{ fresh: {} }, { migrations: [] }, '"migrations"'],
  [{ fresh: {}, missing: { create: false } }, undefined, "missing"],
  [{ fresh: {}, main: {} }, undefined, "is a plain dataset"],
])("wrong options are refused before anything is created (%#)", async (collections, options, message) => {
  const { db } = await shop();

  await expect(db.collections(collections as never, options as never)).rejects.toThrow(message);

  expect(await db.datasets()).toEqual(["customers", "main", "products"]);
});

test("each handle has the type of its validator or its options, and its own indexes", async () => {
  const db = await openHere(":memory:");
  const validator = z.object({ email: z.string() });
  const declared: CollectionOptions<{ cents: number }> = {};

  const { users, bills, notes } = await db.collections({
    users: { validator, indexes: { email: { fields: ["email"], unique: true } } },
    bills: declared,
    notes: { migrations: [{ name: "a", change: (note) => ({ text: note["body"] }) }] },
  });

  expectTypeOf(await users.by("email").get("a")).toExtend<{ value: { email: string } } | undefined>();
  expectTypeOf(await bills.get("a")).toEqualTypeOf<{ cents: number } | undefined>();
  expectTypeOf(await notes.get("a")).toEqualTypeOf<Record<string, unknown> | undefined>();
  expectTypeOf(() => [
    // @ts-expect-error -- a misspelt index
    users.by("emial"),
    // @ts-expect-error -- a misspelt field
    db.collections({ users: { validator, indexes: { email: { fields: ["emial"] } } } }),
  ]).toBeFunction();
  expect(await db.datasets()).toEqual(["bills", "main", "notes", "users"]);
});

test("a request that opens a collection does not wait for the build of an index", async () => {
  const { db } = await shop();
  const [rehearsing, opened] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const scan = vi.spyOn(Items.prototype, "scan").mockImplementationOnce(async function* (
    this: Items,
    range: object,
  ) {
    rehearsing.resolve();
    await opened.promise;
    yield* this.scan(range);
  } as never);
  onTestFinished(() => scan.mockRestore());

  const building = db.collection("products", { indexes: { price: { fields: ["price"] } } });
  await rehearsing.promise;
  const products = await db.collection("products").finally(opened.resolve);

  expect([await products.count(), await (await building).by("price").count()]).toEqual([1, 1]);
});

test("the function of update that opens its collection is refused, and does not wait for ever", async () => {
  const { db, tool } = await shop();

  await expect(
    tool.products.update("tea", async (tea) => (await db.collection("products"), tea)),
  ).rejects.toMatchObject({ code: "mistake.transaction" });
});

test("a release without options does not sell 7 euros for 7 cents after a rollback", async () => {
  const { folder, db } = await shop();
  const running = await (await openHere(folder)).collection("products");

  await db.collection("products", cents);

  await expect(running.put("coffee", { price: 7 })).rejects.toMatchObject(UNLISTED);
  await expect((await openHere(folder)).collection("products")).rejects.toThrow(/"cents".*anyShape: true/);
});

test("a call without options has the list of the last call that has succeeded, also if that is still running", async () => {
  const { db } = await shop();
  const longer = { migrations: [...cents.migrations, ...only(() => JSON.parse("{")).migrations] };

  const [, early] = await Promise.all([db.collection("products", cents), db.collection("products")]);
  await expect(db.collection("products", longer)).rejects.toThrow("JSON");
  await db.collection("products", { migrations: [...cents.migrations, ...country.migrations], dryRun: true });
  await db.collection("products", { anyShape: true });

  const late = await db.collection("products");
  expect([await early.get("tea"), await late.get("tea")]).toEqual([{ price: 500 }, { price: 500 }]);
});
