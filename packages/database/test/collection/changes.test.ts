/* Builds and migrations. The model test has them beside other processes and kills. */
import { expect, test } from "vitest";
import { all, beside, openHere } from "../stage.ts";
import { INDEXES, manyUsers, migrateUsers, openUsers, type User, usersOf } from "./users.ts";

async function unindexed(count: number) {
  const db = await openHere(":memory:");
  const older = await db.collection<User>("users", { anyShape: true });
  await older.batch(manyUsers(count));
  return { db, older };
}

test("a build that was interrupted answers no query, is kept by a handle that does not know it, and resumes", async () => {
  const { db, older } = await unindexed(600);
  const [aborter, counts] = [new AbortController(), [] as number[]];
  const onProgress = ({ doneCount }: { doneCount: number }) => aborter.abort(counts.push(doneCount));
  await expect(
    db.collection("users", { indexes: INDEXES, onProgress, signal: aborter.signal }),
  ).rejects.toThrow("cancelled");
  await expect(older.by("email").count()).rejects.toThrow("not built yet");
  await older.put("00000", { email: "new" });

  const users = await db.collection("users", { indexes: INDEXES, onProgress });

  expect(counts).toEqual([...new Set(counts)].toSorted((a, b) => a - b));
  expect(counts.at(-1)).toBe(600);
  expect(await users.check()).toMatchObject({ entriesCount: 1199, problemsCount: 0 });
});

test("a unique index that meets duplicates fails with their keys, and leaves the collection as it was", async () => {
  const { db, older } = await unindexed(300);
  await older.put("twin", { email: "0@example.org" });

  await expect(usersOf(db)).rejects.toMatchObject({ facts: { key: "twin", otherKey: "00000" } });

  expect(await older.indexes()).toEqual([]);
  expect(await older.check()).toMatchObject({ recordsCount: 301, entriesCount: 0 });
});

test("declaring neither drops nor redefines an index, but dropIndex does", async () => {
  const { db, users } = await openUsers();
  await users.batch(manyUsers(3));
  const redefine = () => db.collection("users", { indexes: { rank: { fields: ["points"] } } });
  await expect(redefine()).rejects.toMatchObject({ code: "ERR_HOLDFAST_INDEX_DIFFERS" });

  expect([await users.dropIndex("rank"), await users.dropIndex("rank")]).toEqual([true, false]);

  expect(await (await redefine()).check()).toMatchObject({ entriesCount: 6, problemsCount: 0 });
  await expect(users.by("rank").count()).rejects.toMatchObject({ code: "ERR_HOLDFAST_INDEX_DIFFERS" });
});

test("a collection has at most 32 indexes", async () => {
  const { db } = await openUsers();
  const indexes = Object.fromEntries(Array.from({ length: 31 }, (_, at) => [`i${at}`, { fields: ["a"] }]));

  await expect(db.collection("users", { indexes })).rejects.toThrow("at most 32");
});

test("queries and cursors outlast a rebuild", async () => {
  const { users } = await openUsers();
  await users.batch(manyUsers(300));
  const { cursor } = await users.by("rank").page({ limit: 7 });
  const counts: Promise<number>[] = [];

  await users.rebuild({ onProgress: () => void counts.push(users.by("rank").count()) });

  expect(new Set(await Promise.all(counts))).toEqual(new Set([300]));
  expect((await users.by("rank").page({ limit: 1, cursor })).items).toMatchObject([{ key: "00007" }]);
  expect(await users.check()).toMatchObject({ entriesCount: 600, problemsCount: 0 });
});

test("a rollback to the time before an index builds that index again", async () => {
  const { db, older } = await unindexed(3);
  await older.snapshot("before");
  const users = await usersOf(db);
  await users.put("ada", { email: "a" });

  await users.rollback("before");

  expect(await all(users.by("email").scan())).toEqual(manyUsers(3));
});

test("a migration resumes after an error, and rewrites each record once for all its callers", async () => {
  const { db, older } = await unindexed(600);
  await usersOf(db);
  const migrate = (badKey?: string) =>
    migrateUsers(db, async (user, key) => {
      if (key === badKey && user.team === "bad") throw new Error("bad");
      if (key === badKey) await beside(() => older.put(key, { ...user, team: "bad" }));
      return { ...user, team: "red", points: Number(user.points) + 1000 };
    });
  await expect(migrate("00300")).rejects.toThrow(/has stopped after \d+ records.*bad/);

  await Promise.all([migrate(), migrate()]);
  await migrate();

  expect(await older.by("rank").count({ prefix: ["red"], from: 1000, before: 1600 })).toBe(600);
});
