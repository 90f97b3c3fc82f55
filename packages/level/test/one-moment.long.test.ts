import { Dataset } from "@holdfast/datasets";
import { ScanExpiredError } from "@holdfast/item-store";
import { expect, onTestFinished, test, vi } from "vitest";
import type { HoldfastLevel } from "../src/index.ts";
import { closing, newVolume, patientLevel } from "./rig.ts";

const KEYS = Array.from(
  { length: 2500 },
  (_, index) => `${String.fromCodePoint(97 + (index % 26))}${index}`,
).toSorted();

function generation(value: string): { type: "put"; key: string; value: string }[] {
  return KEYS.map((key) => ({ type: "put", key, value }));
}

/** Two databases of different members, with the generation "old". */
async function pair(): Promise<{ db: HoldfastLevel; other: HoldfastLevel }> {
  const { url, volume } = await newVolume();
  const dataset = await volume.dataset();
  const [db, other] = [closing(patientLevel(dataset)), closing(patientLevel(url))];
  await Promise.all([db.open(), other.batch(generation("old"))]);
  return { db, other };
}

/** Lets the next `count` scans expire after their first page, and counts the open ones. */
function observe(count = 0): { openCount: number; readCount: number } {
  const pages = Reflect.get(Dataset.prototype, "pages");
  const scans = { openCount: 0, readCount: 0, expiringCount: count };
  const spy = vi.spyOn(Dataset.prototype, "pages").mockImplementation(async function* (
    this: Dataset,
    ...call
  ) {
    scans.openCount += 1;
    try {
      for await (const page of pages.apply(this, call)) {
        scans.readCount += page.length;
        yield page;
        if (scans.expiringCount-- > 0) throw new ScanExpiredError();
      }
    } finally {
      scans.openCount -= 1;
    }
  });
  onTestFinished(() => spy.mockRestore());
  return scans;
}

test.each([{}, { reverse: true }, { limit: 2400 }])(
  "an iterator tears no batch of another process (%j)",
  async (options) => {
    const { db, other } = await pair();
    const iterator = db.values(options);

    const first = await iterator.next();
    await other.batch(generation("new"));
    await db.batch(generation("own"));

    expect([first, ...(await iterator.all())]).toEqual(KEYS.slice(0, options.limit).map(() => "old"));
  },
);

test("an iterator that was not read yet has its moment before its database writes in the range", async () => {
  const { db, other } = await pair();
  const iterator = db.values();

  await db.put(KEYS[7] ?? "", "own");
  await other.batch(generation("new"));

  expect(await iterator.all()).toEqual(KEYS.map(() => "old"));
});

test("after a seek an iterator shows a new moment, without the later writes of its database", async () => {
  const { db, other } = await pair();
  const iterator = db.values();
  await iterator.next();
  await other.batch(generation("new"));
  await db.del(KEYS[2000] ?? "");

  iterator.seek("");
  const first = await iterator.next();
  await other.batch(generation("newer"));
  await db.del(KEYS[2001] ?? "");

  expect([first, ...(await iterator.all())]).toEqual(KEYS.map(() => "new"));
});

test("an iterator whose scan has expired keeps failing until it seeks", async () => {
  const { db } = await pair();
  observe(1);
  const iterator = db.keys();

  for (let attempt = 0; attempt < 2; attempt += 1)
    await expect(iterator.nextv(KEYS.length)).rejects.toMatchObject({ code: "ERR_HOLDFAST_SCAN_EXPIRED" });
  iterator.seek("");

  expect(await iterator.all()).toEqual(KEYS);
});

test("clear goes on when its scans expire", async () => {
  const { db } = await pair();
  observe(2);

  await db.clear();

  expect(await db.keys().all()).toEqual([]);
});

test("an iterator that gives one entry reads a short page, also after a seek", async () => {
  const { db } = await pair();
  const scans = observe();
  const iterator = db.keys();

  await iterator.next();
  iterator.seek("m");
  await iterator.next();

  expect(scans.readCount).toBe(32);
});

test("an iterator frees its scan when it seeks or closes", async () => {
  const { db } = await pair();
  const scans = observe();
  const iterator = db.keys();

  await iterator.next();
  iterator.seek("m");
  await iterator.next();
  expect(scans.openCount).toBe(1);
  await iterator.close();

  expect(scans.openCount).toBe(0);
});
