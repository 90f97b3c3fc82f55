/* The collections of a release answer queries, and work goes on with them. `make-collections.mjs` says what they hold. */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { all, openHere } from "@holdfast/database/test/stage";
import { newFolder, unpackFixture } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { FAR_END_MS } from "../fixtures/contents.mjs";
import {
  CODE_INDEXES,
  ORDERS_COUNT,
  POST_INDEXES,
  SORTED,
  USER_INDEXES,
} from "../fixtures/folder-contents.mjs";
import { runHere } from "../run-here.ts";
import { withFixture } from "./released-fixture.ts";

interface User {
  readonly email: string | null;
  readonly team?: { readonly name: string };
  readonly points?: number;
}

interface Order {
  readonly cents: number;
  readonly passes: number;
}

const ANY_SHAPE = { anyShape: true } as const;

const RED_LIST = { where: { "team.name": "red" }, orderBy: ["points"] } as const;

const keysOf = (records: readonly { key: string }[]): string[] => records.map(({ key }) => key);

describe.each(["0.4.0", "0.5.0", "0.6.0", "0.7.0"])("the collections of release %s", (release) => {
  test("are whole in a folder whose process was killed during a build", () =>
    withFixture(`${release}/collections`, async (db) => {
      const monday = (await db.collection("users", ANY_SHAPE)).at("monday");
      expect(keysOf(await all(monday.by("rank").scan()))).toEqual(["alan", "ada"]);
      expect(await (await db.collection("orders", ANY_SHAPE)).indexes()).toMatchObject([
        { state: "building" },
      ]);

      await expectUsers(db);
      await expectValues(db);
      await expectPassesToEnd(db);
    }));

  test("are whole after a restore", async () => {
    const folder = await newFolder();
    const [backup, data] = [join(folder, "backup"), join(folder, "data/")];
    await mkdir(folder);
    await unpackFixture(new URL(`../fixtures/${release}/collections.backup.br`, import.meta.url), backup);

    expect(await runHere(["restore", backup, data])).toMatchObject({ code: 0 });

    const db = await openHere(data);
    await expectUsers(db);
    // Notes need format 8, which the folder above gets only once the end of its killed process is confirmed.
    const plan = await (await db.collection("users")).explain(RED_LIST);
    expect(plan).toMatchObject({ index: "rank", sorts: false });
    await expectValues(db);
    for (const words of [
      ["export", data, join(folder, "orders.jsonl"), "--collection", "orders"],
      ["import", data, join(folder, "orders.jsonl"), "--collection", "copy"],
    ])
      expect(await runHere(words)).toMatchObject({ code: 0 });
    await expectPassesToEnd(db);
    await expectPassesToEnd(db, "copy");
  });
});

describe.each(["0.5.0", "0.6.0", "0.7.0"])("in the collections of release %s", (release) => {
  test("the indexes with options answer, and are kept", () =>
    withFixture(`${release}/collections`, async (db) => {
      const posts = await db.collection("posts", {
        indexes: POST_INDEXES,
        onProgress: () => expect.unreachable("a stored index is built again"),
      });
      expect(await posts.by("slug").get("STRASSE")).toMatchObject({ key: "first" });
      expect(await posts.by("slug").get("Two")).toMatchObject({ key: "second" });
      expect(keysOf(await all(posts.by("tag").scan({ prefix: ["NODE"] })))).toEqual(["first", "second"]);
      expect(keysOf(await all(posts.by("best").scan()))).toEqual(["deleted", "second", "first", "draft"]);

      await posts.delete("first");

      expect(await posts.check()).toMatchObject({ recordsCount: 3, problems: [] });
    }));
});

// The collection "codes" has a blind pass that has written over the entry of a duplicate. From 0.7 on, a rehearsal refuses such a build.
describe.each(["0.5.0", "0.6.0"])("in the codes of release %s", (release) => {
  test("a blind pass that is resumed still finds its duplicate", () =>
    withFixture(`${release}/collections`, async (db) => {
      await expect(db.collection("codes", { indexes: CODE_INDEXES })).rejects.toMatchObject({
        facts: { key: "1020", otherKey: "1000" },
      });
    }));
});

async function expectUsers(db: Database): Promise<void> {
  const users = await db.collection<User, typeof USER_INDEXES>("users", {
    indexes: USER_INDEXES,
    migrations: [{ name: "add-level", change: () => expect.unreachable("a finished migration runs again") }],
    onProgress: () => expect.unreachable("a stored index is built again"),
  });
  const rank = users.by("rank");
  const cursor = String(await (await db.dataset("told")).get("cursor"));
  expect(await users.indexes()).toMatchObject([{ name: "email" }, { name: "rank" }]);
  expect(await users.by("email").get("ada@example.org")).toEqual({
    key: "ada",
    value: { email: "ada@example.org", team: { name: "red" }, points: 9, level: 1 },
  });
  expect(keysOf(await all(rank.scan()))).toEqual(["grace", "ada", "alan"]);
  expect(keysOf((await rank.page({ prefix: ["red"], cursor, limit: 9 })).items)).toEqual(["ada", "alan"]);
  expect(await users.lifetime("grace")).toMatchObject({ expiresAtMs: FAR_END_MS });

  await expect(users.put("twin", { email: "ada@example.org" })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_NOT_UNIQUE",
  });
  await users.put("heir", { email: "ended@example.org" });
  await users.update("alan", (user) => ({ ...user, points: 1 }));
  await users.delete("ada");

  expect(keysOf(await all(rank.scan()))).toEqual(["alan", "grace"]);
  await users.put("new", { email: null, team: { name: "red" } });
  expect(await all(users.keys(RED_LIST))).toEqual(["new", "alan", "grace"]);
  expect(await users.explain({ where: { "team.name": "red", points: 1 } })).toMatchObject({ index: "rank" });
  expect(await users.check()).toMatchObject({ recordsCount: 5, problems: [] });
}

async function expectValues(db: Database): Promise<void> {
  const values = await db.collection("values");
  const records = await all(values.by("value").scan());
  expect(records.map(({ value }) => value)).toEqual(SORTED.map((value) => ({ value })));
  expect(await Promise.all(SORTED.map((value) => values.by("value").get(value)))).toEqual(records);

  const key = await values.add({ value: 8 });

  expect(keysOf(await all(values.scan())).at(-1)).toBe(key);
}

/** The migration must not pass a record again that the release has passed. */
async function expectPassesToEnd(db: Database, name = "orders"): Promise<void> {
  const stored = await all((await db.collection<Order>(name, ANY_SHAPE)).scan());
  expect(new Set(stored.map(({ value }) => value.passes))).toEqual(new Set([0, 1]));
  expect((await db.status()).problems).toContainEqual(expect.stringContaining("The migration pass of"));
  const indexes = { cents: { fields: ["cents"] } } as const;
  await expect(db.collection(name, { indexes })).rejects.toMatchObject({ facts: { migration: "pass" } });

  const called: string[] = [];
  const change = (order: Order, key: string): Order => {
    called.push(key);
    return { ...order, passes: order.passes + 1 };
  };

  const orders = await db.collection<Order>(name, { indexes, migrations: [{ name: "pass", change }] });

  expect(called).toEqual(keysOf(stored.filter(({ value }) => value.passes === 0)));
  expect((await all(orders.by("cents").scan())).map(({ value }) => value)).toEqual(
    Array.from({ length: ORDERS_COUNT }, (_, cents) => ({ cents, passes: 1 })),
  );
}
