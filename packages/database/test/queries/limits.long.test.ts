/* Queries at the limits of their memory, and one record beyond. The tests share one collection, because filling it is most of their cost. */
import { is, type RecordPage } from "@holdfast/collection";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Collection, Database } from "../../src/index.ts";
import { all, openPatiently } from "../stage.ts";

interface Row {
  readonly n: number;
  readonly group: number;
}

const COUNT = 100_001;
const DOWN = [{ path: "n", descending: true }] as const;

let db: Database;
let rows: Collection<Row>;

beforeAll(async () => {
  db = await openPatiently(":memory:");
  rows = await db.collection<Row>("rows");
  for (let first = 0; first < COUNT; first += 5000)
    await rows.batch(
      Array.from({ length: Math.min(5000, COUNT - first) }, (_, at) => ({
        key: String(first + at),
        value: { n: first + at, group: (first + at) % 50_001 },
      })),
    );
});

afterAll(() => db.close());

/** The keys of the records below `count`, from the greatest down. They are joined, which makes a comparison quick. */
const keysDown = (count: number): string => Array.from({ length: count }, (_, at) => count - 1 - at).join();

const below = (before: number) => ({ where: { n: is.within({ before }) }, orderBy: DOWN });

async function pagedKeys(pageAt: (cursor: string | undefined) => Promise<RecordPage<Row>>) {
  const keys: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await pageAt(cursor);
    keys.push(...page.items.map(({ key }) => key));
    ({ cursor } = page);
  } while (cursor !== undefined);
  return keys.join();
}

test("totals refuses 50,001 groups, and gives 50,000 once its condition is narrowed", async () => {
  await expect(rows.totals({ by: ["group"] })).rejects.toThrow(
    new RangeError(
      "totals has more than 50000 groups: narrow options.where, or scan in the order of an index",
    ),
  );

  const totals = await rows.totals({ by: ["group"], where: { group: is.not(50_000) }, sum: ["n"] });

  expect(totals).toHaveLength(50_000);
  expect(
    totals.find(({ group, count, sum }, at) => group[0] !== at || count !== 2 || sum.n !== 2 * at + 50_001),
  ).toBeUndefined();
});

test("in a transaction, a scan sorts 20,000 matches, and pages give one more", async () => {
  const keysBelow = (count: number): Promise<string[]> =>
    db.transaction((own) => all(own.in(rows).keys(below(count))));

  expect((await keysBelow(20_000)).join()).toBe(keysDown(20_000));
  await expect(keysBelow(20_001)).rejects.toThrow(/more than 20000 records.*read pages instead/);
  expect(
    await db.transaction((own) =>
      pagedKeys((cursor) => own.in(rows).page({ ...below(20_001), limit: 10_000, cursor })),
    ),
  ).toBe(keysDown(20_001));
});

test("a scan sorts 100,000 matches, and pages or the index that its refusal names give one more", async () => {
  expect((await all(rows.keys(below(100_000)))).join()).toBe(keysDown(100_000));
  await expect(all(rows.keys({ orderBy: DOWN }))).rejects.toThrow(
    new RangeError(
      'the scan would sort more than 100000 records: declare an index with the fields [{ path: "n", descending: true }], or read pages',
    ),
  );

  expect(await pagedKeys((cursor) => rows.page({ orderBy: DOWN, limit: 10_000, cursor }))).toBe(
    keysDown(COUNT),
  );
  await db.collection("rows", { indexes: { down: { fields: DOWN } } });
  expect((await all(rows.keys({ orderBy: DOWN }))).join()).toBe(keysDown(COUNT));
  // A scan in the order of the keys would have to sort the entries of this index, so it reads the collection.
  expect(await all(rows.keys({ where: { n: is.within({ from: 0 }) } }))).toHaveLength(COUNT);
});
