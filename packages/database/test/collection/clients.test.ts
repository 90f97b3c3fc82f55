/* Collections through a member. */
import { makeClientKey } from "@holdfast/volume-node";
import { KEY, serve, volumeOfFile, wireTo } from "@holdfast/volume-node/test/remote/stage";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { connect, type RemoteCollection, type RemoteVolume } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";
import { type Post, POST_INDEXES } from "./posts.ts";
import { INDEXES, keysOf, manyUsers, type User } from "./users.ts";

const LONG = { tags: "long" };
const ADA = { email: "ada@x", team: "red", points: 9 };
const READER = makeClientKey("reader");
const WRITER = makeClientKey("writer");
const NOT_UNIQUE = { code: "ERR_HOLDFAST_NOT_UNIQUE" };

const { url, volume } = await volumeOfFile("collections-of-clients");

async function clientOf(addresses: readonly { address: string }[], key: string = KEY): Promise<RemoteVolume> {
  const client = await connect(
    addresses.map(({ address }) => address),
    { key },
  );
  onTestFinished(() => client.close());
  return client;
}

function usersOf(client: RemoteVolume, name: string): Promise<RemoteCollection<User, typeof INDEXES>> {
  return client.collection<User, typeof INDEXES>(name, { indexes: INDEXES });
}

async function opened(name: string) {
  const service = await serve(volume, [
    { key: KEY, manage: ["*"] },
    { key: READER, read: ["*"] },
    { key: WRITER, write: [name] },
  ]);
  const client = await clientOf([service]);
  return { service, client, users: await usersOf(client, name) };
}

test("a client knows the options of indexes, swaps unique values, and deletes ranges", async () => {
  const { client } = await opened("options");
  const posts = await client.collection<Post, typeof POST_INDEXES>("posts", { indexes: POST_INDEXES });
  await Promise.all(["a", "b", "c"].map((slug, at) => posts.insert(slug, { slug, tags: ["db", slug], at })));

  await expect(posts.insert("a", { slug: "z" })).rejects.toMatchObject(NOT_UNIQUE);
  await expect(client.transaction((tx) => tx.in(posts).put("d", { slug: "A" }))).rejects.toMatchObject(
    NOT_UNIQUE,
  );
  await client.transaction(async (tx) => {
    await tx.in(posts).update("a", (post) => ({ ...post, slug: "B" }));
    await tx.in(posts).update("b", (post) => ({ ...post, slug: "A" }));
  });

  expect((await posts.by("slug").get("a"))?.key).toBe("b");
  expect(await posts.by("tag").deleteRange({ prefix: ["db"], limit: 2 })).toBe(2);
  expect([keysOf(await all(posts.scan())), await posts.deleteRange({ all: true })]).toEqual(["a", 1]);
});

test("a client replaces and deletes a batch of 9 MB, which is within its limit", LONG, async () => {
  const { client } = await opened("large");
  const pages = await client.collection<{ text: string }>("pages");
  const keys = Array.from({ length: 90 }, (_, at) => `page/${at}`);
  const fill = async (): Promise<void> => {
    for (const key of keys) await pages.put(key, { text: "x".repeat(100_000) });
  };

  await fill();
  await pages.batch(keys.map((key) => ({ key, value: { text: "short" } })));
  expect(await pages.get("page/89")).toEqual({ text: "short" });

  await fill();
  await pages.batch(keys.map((key) => ({ key })));
  expect(await pages.count()).toBe(0);
});

test("a client and a member read each other's records", async () => {
  const { users } = await opened("both");
  const local = await (await openHere(url)).collection<User, typeof INDEXES>("both", { indexes: INDEXES });
  await local.put("ada", ADA);

  await users.put("alan", { email: "alan@x", team: "red", points: 7 }, { expiresMs: 3_600_000 });
  await users.update("alan", (user) => ({ ...user, points: 10 }));

  const range = { prefix: ["red"], reverse: true, limit: 1 } as const;
  const { items, cursor } = await users.by("rank").page(range);
  expect([await users.get("ada"), await users.count(), await users.has("bob")]).toEqual([ADA, 2, false]);
  expect(await users.by("email").get("ada@x")).toEqual({ key: "ada", value: ADA });
  expect(keysOf([...items, ...(await local.by("rank").page({ ...range, cursor })).items])).toBe("alan ada");
  expect((await users.lifetime("alan"))?.expiresAtMs).toBe((await local.lifetime("alan"))?.expiresAtMs);
  expect(await local.check()).toMatchObject({ recordsCount: 2, entriesCount: 4, problemsCount: 0 });
});

test("dataset refuses a collection, and collection a plain dataset", async () => {
  const { client } = await opened("kinds");

  await expect(client.dataset("kinds")).rejects.toThrow('open it with volume.collection("kinds")');
  await expect(client.collection("main")).rejects.toThrow("is a plain dataset");
  await expect(client.collection("none", { create: false })).rejects.toThrow("there is no dataset");
  expect((await client.collection("new/below")).name).toBe("new/below");
});

test("a key has a collection as far as its rights go", async () => {
  const { service, users } = await opened("shop/users");
  const [reader, writer] = [await clientOf([service], READER), await clientOf([service], WRITER)];
  await (await usersOf(writer, "shop/users")).put("ada", ADA);

  const read = await usersOf(reader, "shop/users");

  expect(keysOf(await all(read.by("rank").scan()))).toBe("ada");
  expect(await reader.transaction((tx) => tx.in(read).get("ada"))).toEqual(ADA);
  await expect(read.delete("ada")).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLIENT_DENIED" });
  await expect(reader.collection("missing")).rejects.toMatchObject({ code: "ERR_HOLDFAST_DATASET_UNKNOWN" });
  await expect(reader.collection("shop/users", { indexes: { email: { fields: ["team"] } } })).rejects.toThrow(
    "is declared as",
  );
  expect(await users.count()).toBe(1);
});

test("calls that are not awaited keep their order, and only the refused one fails", async () => {
  const { client, users } = await opened("order");
  const watcher = users.watch();
  await watcher.ready;

  const outcomes = await Promise.allSettled([
    users.put("ada", ADA),
    users.put("copy", ADA),
    users.get("ada"),
    users.update("ada", (user) => ({ ...user, points: 1 })),
    users.get("ada"),
    users.delete("ada"),
    users.put("ada", { points: 2 }),
    users.put("bob", { email: "bob@x" }),
    users.count(),
    users.by("email").get("bob@x"),
    client.transaction((tx) => tx.in(users).has("bob")),
  ]);

  const changed = { ...ADA, points: 1 };
  expect(
    outcomes.map((outcome) => (outcome.status === "fulfilled" ? outcome.value : outcome.reason.code)),
  ).toEqual([
    undefined,
    NOT_UNIQUE.code,
    ADA,
    changed,
    changed,
    undefined,
    undefined,
    undefined,
    2,
    { key: "bob", value: { email: "bob@x" } },
    true,
  ]);
  const seen: unknown[] = [];
  for await (const { key, value } of watcher) if (key === "ada" && seen.push(value?.points) === 4) break;
  expect(seen).toEqual([9, 1, undefined, 2]);
});

test("a collection commits together with the datasets of a transaction, or not at all", async () => {
  const { client, users } = await opened("joined");
  const log = (await client.createDataset("log")).as("text");
  const signUp = (key: string): Promise<void> =>
    client.transaction(async (tx) => {
      tx.in(log).put(key, "signed up");
      void tx.in(users).put(key, ADA);
      expect(await tx.in(users).by("email").get("ada@x")).toBeDefined();
    });

  await signUp("ada");
  await expect(signUp("copy")).rejects.toMatchObject(NOT_UNIQUE);

  expect([await log.count(), await users.count()]).toEqual([1, 1]);
  await expect(client.transaction(() => users.get("ada"))).rejects.toThrow("tx.in(collection)");
  await expect(users.update("ada", () => client.transaction(async () => ADA))).rejects.toThrow("forever");
  const other = await clientOf([await serve(volume)]);
  await expect(other.transaction((tx) => tx.in(users).get("ada"))).rejects.toThrow(
    "belongs to another volume",
  );
});

test("a client has validators, migrations and snapshots", async () => {
  const { client } = await opened("past");
  const users = await client.collection("past", { anyShape: true });
  await users.put("ada", ADA);
  void users.put("bob", { email: "bob@x" });
  await users.snapshot("one");
  const validator = z.object({ email: z.string() });
  const checked = await client.collection("past", { validator });

  await expect(checked.put("eve", { email: 1 as never })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_RECORD_INVALID",
  });
  await expect(checked.put("eve", { email: "eve@x", isAdmin: true } as never)).rejects.toMatchObject({
    facts: { field: "isAdmin" },
  });
  await checked.update("ada", (user) => ({ ...user }));
  const migrations = [{ name: "teams", change: (user: object) => ({ ...user, team: "blue", points: 0 }) }];
  expect(await client.collection("past", { migrations, dryRun: true })).toMatchObject({ changedCount: 2 });
  await client.collection("past", { migrations });

  expect(await users.by("rank").count({ prefix: ["blue"] })).toBe(2);
  expect(keysOf(await all(users.at("one").by("rank").scan()))).toBe("ada");
  expect(await users.at("one").has("bob")).toBe(true);
  await users.rollback("one");
  expect(await users.get("ada")).toEqual(ADA);
});

test("a client builds a declared index again that a rollback has removed", async () => {
  const { client } = await opened("unused");
  const bare = await client.collection("rolled");
  await bare.put("ada", ADA);
  await bare.snapshot("bare");
  const users = await usersOf(client, "rolled");

  await bare.rollback("bare");
  await expect(users.put("copy", ADA)).rejects.toMatchObject(NOT_UNIQUE);
  await bare.rollback("bare");
  await client.transaction((tx) => tx.in(users).put("bob", { email: "bob@x" }));

  expect(await users.by("email").count()).toBe(2);
});

test("close finishes the writes that were begun", async () => {
  const { client, users } = await opened("closing");
  const writes = manyUsers(20).map(({ key, value }) => users.put(key, value));

  await client.close();

  await Promise.all(writes);
  expect(await (await (await openHere(url)).collection("closing")).count()).toBe(20);
});

test("an update runs again at the next member when its session ends", async () => {
  const { service } = await opened("moving");
  const wire = await wireTo(service);
  const users = await usersOf(await clientOf([wire, await serve(volume)]), "moving");
  await users.put("ada", ADA);
  let runsCount = 0;

  await users.update("ada", (user) => {
    if ((runsCount += 1) === 1) wire.end();
    return { ...user, email: "lovelace@x" };
  });

  expect([runsCount, (await users.by("email").get("lovelace@x"))?.key]).toEqual([2, "ada"]);
});

test(
  "thousands of calls at once, and a batch with more changes than a message has, all succeed",
  LONG,
  async () => {
    const { client, users } = await opened("crowd");
    const records = manyUsers(5000);
    const addPoint = (user: User): User => ({ ...user, points: (user.points ?? 0) + 1 });

    await Promise.all([
      users.batch(records.slice(0, 3000)),
      ...records.slice(3000).map(({ key, value }) => users.put(key, value)),
      ...records.slice(0, 50).map(() => users.update("00000", addPoint)),
      ...records
        .slice(1, 100)
        .map(({ key }) => client.transaction((tx) => tx.in(users).update(key, addPoint))),
    ]);

    expect(await users.get("00000")).toMatchObject({ points: 50 });
    expect(await all(users.by("rank").scan())).toHaveLength(5000);
    expect(await users.check()).toMatchObject({ entriesCount: 10_000, problemsCount: 0 });
  },
);

/** More than a member sends in one answer. */
const PRICED = Array.from({ length: 700 }, (_, at) => ({
  key: `p${at}`,
  value: { price: 100 + (at % 10), tags: ["a"] },
}));

async function products(name: string) {
  const { client } = await opened("unused");
  const handle = await client.collection<{ price: number; tags: string[] }>(name, {
    indexes: { price: { fields: ["price"] } },
  });
  await handle.batch(PRICED);
  return handle;
}

test.each([
  ["upwards", {}, 1],
  ["downwards", { reverse: true }, -1],
  ["within bounds", { from: 100, to: 1000 }, 1],
])(
  "a scan of an index ends although its loop moves records ahead and adds some: %s",
  async (name, range, sign) => {
    const handle = await products(`moved-${name.replace(" ", "-")}`);
    const expected = await all(handle.by("price").scan(range));
    const seen = [];

    for await (const found of handle.by("price").scan(range)) {
      if (seen.push(found) > expected.length) break;
      if (seen.length % 50 !== 0) continue;
      const value = { price: found.value.price + 20 * sign, tags: [] };
      await handle.batch([
        { key: found.key, value },
        { key: `new-${found.key}`, value },
      ]);
    }

    expect([seen.length, seen]).toEqual([PRICED.length, expected]);
  },
);

test("a scan of an index gives a record that has moved once, and none that has left its range, also through a rebuild", async () => {
  const handle = await products("left");
  const scan = handle.by("price").scan({ from: 100, limit: 698 });
  const { value: first } = await scan.next();

  await handle.batch([
    { key: "p9" },
    { key: "p19", value: { price: 1, tags: [] } },
    { key: "p29", value: { price: 100, tags: [] } },
  ]);
  const early = [
    first,
    ...(await Promise.all(Array.from({ length: 150 }, async () => (await scan.next()).value))),
  ];
  await handle.rebuild();
  const keys = [...early, ...(await all(scan))].map((found) => found?.key);

  expect(keys).toHaveLength(698);
  expect(new Set(keys)).toEqual(
    new Set(PRICED.map(({ key }) => key).filter((key) => key !== "p9" && key !== "p19")),
  );
});

test("a client has a validator and migrations, and one that only reads waits for a writer", async () => {
  const { service, client, users } = await opened("listed");
  await users.put("ada", ADA);
  const reader = await clientOf([service], READER);
  const options = {
    validator: z.object({ level: z.number().default(1) }),
    migrations: [{ name: "level", change: (user: object) => ({ level: 2, ...user }) }],
    indexes: { level: { fields: ["level"] } },
  } as const;

  await expect(reader.collection("listed", options)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_PENDING",
    facts: { migration: "level" },
  });
  const listed = await client.collection("listed", options);

  await expect(listed.put("bob", {} as never)).rejects.toMatchObject({ facts: { field: "level" } });
  expect(await (await reader.collection("listed", options)).by("level").get(2)).toEqual({
    key: "ada",
    value: { ...ADA, level: 2 },
  });
});
