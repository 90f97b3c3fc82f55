/* Long work on a collection leaves room for the other writers. */
import { ItemStore } from "@holdfast/sharing";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { Growth } from "../../src/growth/growth.ts";
import { evictable, openHere } from "../stage.ts";
import { INDEXES, manyUsers, migrateUsers, type User } from "./users.ts";

const ADA = { email: "ada@x", team: "red", points: 9 };

/** Makes the next wait for merges last until `end` is called. */
function lagMerges() {
  const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  // The declarations leave out internal methods.
  const stores = ItemStore.prototype as unknown as { awaitMerges: (signal?: AbortSignal) => Promise<void> };
  const { awaitMerges } = stores;
  const spy = vi.spyOn(stores, "awaitMerges");
  spy.mockImplementationOnce(async function (this: ItemStore, signal) {
    begun.resolve();
    await ended.promise;
    await awaitMerges.call(this, signal);
  });
  onTestFinished(() => {
    ended.resolve();
    spy.mockRestore();
  });
  return { begun: begun.promise, end: () => ended.resolve() };
}

test.each(["build", "migration", "removal"])(
  "a %s waits for lagging merges, and writers do not",
  async (work) => {
    const db = await openHere(await newFolder());
    const users = await db.collection<User>(
      "users",
      work === "removal" ? { indexes: INDEXES } : { anyShape: true },
    );
    await users.batch(manyUsers(100));
    const lag = lagMerges();
    const events: string[] = [];

    const working = (
      work === "build"
        ? db.collection<User>("users", { indexes: INDEXES })
        : work === "migration"
          ? migrateUsers(db, (user) => ({ ...user, team: "blue" }))
          : users.dropIndex("email")
    ).then(() => events.push("done"));
    await Promise.race([lag.begun, working]);
    await users.put("ada", ADA);
    events.push("written");
    lag.end();
    await working;

    expect(events).toEqual(["written", "done"]);
    expect(await users.check()).toMatchObject({ recordsCount: 101, problemsCount: 0 });
  },
);

test("a build goes on if its member is evicted while it waits for merges", async () => {
  const { db, evict } = await evictable();
  await (await db.collection<User>("users")).batch(manyUsers(100));
  const lag = lagMerges();

  const building = db.collection<User>("users", { indexes: INDEXES });
  await lag.begun;
  await evict();
  lag.end();

  expect(await (await building).check()).toMatchObject({ recordsCount: 100, problemsCount: 0 });
});

test("writers do not run out of space behind a migration, because the folder hears how much it writes", async () => {
  const db = await openHere(await newFolder());
  await (await db.collection<User>("users")).batch(manyUsers(200));
  const wrote = vi.spyOn(Growth.prototype, "wrote");
  onTestFinished(() => wrote.mockRestore());

  await migrateUsers(db, (user) => ({ ...user, note: "x".repeat(10_000) }));

  const heardBytes = wrote.mock.calls.reduce((sum, [, sizeBytes]) => sum + sizeBytes, 0);
  expect(heardBytes).toBeGreaterThan(1_500_000);
});
