/* Calls that a transaction's function makes past its transaction on purpose. */
import { expect, onTestFinished, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { outsideRequests } from "../order/outside-requests.ts";
import { openHere } from "../stage.ts";

const REFUSED = { name: "TypeError", code: "mistake.transaction" };
const indexes = { user: { fields: ["user"] } } as const;
const newDatabase = (): Promise<Database> => openHere(":memory:");

async function stores(db: Database) {
  return {
    dataset: await db.dataset("tokens", { independent: true }),
    collection: await db.collection("sessions", { independent: true, indexes }),
  };
}

test("an independent store of sessions works within a transaction, and its writes outlast a failure", async () => {
  const db = await newDatabase();
  const { dataset, collection } = await stores(db);

  const outcome = db.transaction(async (tx) => {
    tx.put("ada", 1815);
    await dataset.put("token", "ada");
    await dataset.transaction((own) => own.increment("logins"));
    await collection.put("token", { user: await dataset.get("token") });
    throw new Error("no mail");
  });

  await expect(outcome).rejects.toThrow("no mail");
  expect([await db.get("ada"), await dataset.get("logins")]).toEqual([undefined, 1]);
  expect(await collection.by("user").get("ada")).toMatchObject({ key: "token" });
});

test("other handles stay checked, and their refusal names the option", async () => {
  const db = await openHere(":memory:", { independent: true });
  await stores(db);

  for (const handle of [await db.dataset("tokens"), await db.collection("sessions")])
    await expect(db.transaction(() => handle.has("token"))).rejects.toMatchObject({
      ...REFUSED,
      message: expect.stringContaining("independent: true"),
    });
  expect(await db.transaction(() => db.has("token"))).toBe(false);
});

test("the function of update cannot use such a handle, and is not told to use an argument that it lacks", async () => {
  const db = await newDatabase();
  const { dataset, collection } = await stores(db);

  for (const handle of [db, dataset, collection])
    await expect(
      collection.update("token", async () => ({ isKnown: await handle.has("token") }), { initial: {} }),
    ).rejects.toMatchObject({ ...REFUSED, message: expect.stringContaining("both in one db.transaction()") });
});

test("a contended transaction commits although each of its runs uses such handles and migrates", async () => {
  const db = await newDatabase();
  const { dataset, collection } = await stores(db);
  const { arrive, end } = outsideRequests(() =>
    Promise.all([db.increment("stock"), dataset.increment("logins")]),
  );
  onTestFinished(end);
  let runsCount = 0;

  await db.transaction(async (tx) => {
    const stock = Number((await tx.get("stock")) ?? 0);
    await arrive();
    await dataset.increment("logins");
    await collection.add({ user: "ada" });
    runsCount += 1;
    const migrations = Array.from({ length: runsCount }, (_, at) => ({
      name: `${at}`,
      change: () => ({ at }),
    }));
    await (await db.collection("steps", { migrations, independent: true })).add({});
    tx.put("stock", stock - 1);
  });

  expect(runsCount).toBeGreaterThan(1);
  expect(await collection.by("user").count()).toBe(runsCount);
});

test("a transaction that changes what it has read through such a handle fails, and does not repeat forever", async () => {
  const db = await newDatabase();
  const { dataset, collection } = await stores(db);

  const byKey = db.transaction(async (tx) => {
    tx.put("a", (await tx.in(dataset).get("logins")) ?? 0);
    await dataset.increment("logins");
  });
  await expect(byKey).rejects.toThrow("would repeat that write");
  const byIndex = db.transaction(async (tx) => {
    tx.put("a", await tx.in(collection).by("user").count());
    await collection.add({ user: "ada" });
  });

  await expect(byIndex).rejects.toThrow(/would repeat that write|conflict/);
  expect(await db.get("a")).toBeUndefined();
});

test("a collection that is opened and migrated at its first use may be first used in a transaction", async () => {
  const db = await newDatabase();
  await db.put("level", 1);
  await (await db.collection("users")).put("ada", { user: "ada" });
  const start = async () => {
    const users = await db.collection("users", {
      indexes,
      migrations: [
        { name: "add-level", change: async (user) => ({ ...user, level: await db.get("level") }) },
      ],
    });
    await users.rebuild();
    await users.dropIndex("former");
    await users.check();
    return users;
  };

  const ada = await db.transaction(
    async (tx) =>
      await tx
        .in(await start())
        .by("user")
        .get("ada"),
  );

  expect(ada?.value).toEqual({ user: "ada", level: 1 });
});
