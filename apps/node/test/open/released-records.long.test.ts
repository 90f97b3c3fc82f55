/*
 * The records that release 0.7 has added mean the same today, and work goes on with them. The makers of `types`, `migrations`, `rules` and
 * `ids` say what they are.
 */
import { all } from "@holdfast/database/test/stage";
import { describe, expect, test } from "vitest";
import { CENTS, PLAYER_INDEXES, TYPED } from "../fixtures/folder-contents.mjs";
import { withFixture } from "./released-fixture.ts";

const WRONG_ENCODING = { message: expect.stringContaining("holdfast:values") };
const WRONG_LIST = { code: "ERR_HOLDFAST_MIGRATION_LIST" };

const finished = (name: string) => ({
  name,
  change: () => expect.unreachable("a finished migration runs again"),
});

describe.each(["0.7.0"])("among the records of release %s", (release) => {
  test("plain items have their types, and still match their values", () =>
    withFixture(`${release}/types`, async (db) => {
      const typed = await db.dataset("typed");

      expect(
        Object.fromEntries((await all(typed.scan())).map(({ key, value }) => [key, value])),
      ).toStrictEqual(TYPED);
      for (const [key, value] of Object.entries(TYPED))
        expect([key, await typed.compareAndSet(key, value, "new")]).toEqual([key, true]);
    }));

  test("a handle takes the recorded encoding of its dataset, or is refused", () =>
    withFixture(`${release}/types`, async (db) => {
      const priceIn = async (name: string, encoding?: "json" | "text") =>
        (await db.dataset(name, encoding && { encoding })).get("price");

      await expect(priceIn("json", "text")).rejects.toMatchObject(WRONG_ENCODING);
      await expect(priceIn("text", "json")).rejects.toMatchObject(WRONG_ENCODING);
      await expect(priceIn("bytes", "text")).rejects.toMatchObject(WRONG_ENCODING);
      await expect(priceIn("codec")).rejects.toMatchObject(WRONG_ENCODING);
      expect([await priceIn("json"), await priceIn("text")]).toEqual([1.1, "1.10"]);
      expect(await priceIn("bytes")).toEqual(new TextEncoder().encode("1.10"));
      expect(await (await db.dataset("codec", { encoding: CENTS })).get("price")).toBe(1.5);

      await (await db.dataset("text")).put("price", "2.20");

      expect(await priceIn("text", "text")).toBe("2.20");
    }));

  test("finished migrations keep their order, and the upcoming one runs when it arrives", () =>
    withFixture(`${release}/migrations`, async (db) => {
      const migrations = [finished("double"), finished("add-one")];
      // This list comes first, because it would fix the order of migrations that have none.
      await expect(db.collection("players", { migrations: migrations.toReversed() })).rejects.toMatchObject(
        WRONG_LIST,
      );
      await expect(db.collection("players", { migrations: [finished("double")] })).rejects.toMatchObject(
        WRONG_LIST,
      );

      const players = await db.collection("players", {
        indexes: PLAYER_INDEXES,
        migrations: [
          ...migrations,
          { name: "negate", change: (player) => ({ points: -Number(player["points"]) }) },
        ],
      });

      expect(await all(players.by("best").scan())).toEqual([
        { key: "grace", value: { points: -3 } },
        { key: "ada", value: { points: -5 } },
        { key: "alan", value: { points: -7 } },
      ]);
    }));

  test("each cursor continues its own order, and no other one", () =>
    withFixture(`${release}/migrations`, async (db) => {
      const [players, told] = [await db.collection("players", { anyShape: true }), await db.dataset("told")];
      const orders = [
        { name: "key", own: players, other: players.by("worst"), keys: ["ada", "alan", "grace"] },
        {
          name: "worst",
          own: players.by("worst"),
          other: players.by("best"),
          keys: ["grace", "ada", "alan"],
        },
        { name: "best", own: players.by("best"), other: players, keys: ["alan", "ada", "grace"] },
      ];

      for (const { name, own, other, keys } of orders)
        for (const reverse of [false, true]) {
          const cursor = String(await told.get(`${name}/${reverse ? "reverse" : "forwards"}`));
          const { items } = await own.page({ cursor, reverse, limit: 9 });
          expect(items.map(({ key }) => key)).toEqual((reverse ? keys.toReversed() : keys).slice(1));
          await expect(other.page({ cursor, reverse, limit: 9 })).rejects.toMatchObject({
            code: "ERR_HOLDFAST_CURSOR_INVALID",
          });
        }
    }));

  test("the rules of a new worker replace the stored ones, but not those that a job has named or started with", () =>
    withFixture(`${release}/rules`, async (db) => {
      const mail = await db.queue("mail", { attempts: 4, backoffMs: 1 });
      const attempts = new Map<string, number>();

      const worker = mail.work(({ id, attempt }) => {
        attempts.set(id, attempt);
        throw new Error("no route");
      });
      let failuresCount = 0;
      await new Promise((ended) =>
        worker.on("failed", () => (failuresCount += 1) === 3 && ended(worker.close())),
      );

      expect(Object.fromEntries(attempts)).toEqual({ started: 2, own: 3, left: 4 });
    }));

  test("ids go on behind the range that a killed server had reserved", () =>
    withFixture(`${release}/ids`, async (db) => {
      const id = await db.allocateIds(1);

      // It had handed out 1,000 ids, and reserves no more than that in advance.
      expect(id).toBeGreaterThan(1001n);
      expect(id).toBeLessThanOrEqual(2001n);
    }));
});
