/* A program steps from Keyv 5 to Keyv 6, and keeps its folder. */
import { all, openHere } from "@holdfast/database/test/stage";
import { describe, expect, test } from "vitest";
import { createKeyv } from "../src/keyv.ts";
import { KEYV_5 } from "./keyv-versions.ts";

const LONG_KEY = "k".repeat(2000);

describe.each([undefined, "users", "größe/1"])("in the namespace %s", (namespace) => {
  async function upgraded() {
    const db = await openHere(":memory:");
    const [old, other] = [
      KEYV_5.createKeyv(db, { namespace }),
      KEYV_5.createKeyv(db, { namespace: "other" }),
    ];
    await Promise.all([old.set("ada", { born: 1815 }), old.set("bo", ":b"), old.set(LONG_KEY, Buffer.of(1))]);
    await other.set("ada", "other");
    return { db, other, keyv: createKeyv(db, { namespace }) };
  }

  test("the entries of Keyv 5 are not missing after the step to Keyv 6", async () => {
    const { keyv } = await upgraded();
    await keyv.set("bo", "new");

    expect(await keyv.get("ada")).toEqual({ born: 1815 });
    expect(await keyv.getMany(["bo", "cy", LONG_KEY])).toEqual(["new", undefined, Buffer.of(1)]);
    expect(await keyv.hasMany(["ada", "cy"])).toEqual([true, false]);
    expect((await all(keyv.iterator())).map(([key]) => key).toSorted()).toEqual(["ada", "bo", LONG_KEY]);
  });

  test("an entry of Keyv 5 does not come back after it was replaced, deleted or cleared", async () => {
    const { db, other, keyv } = await upgraded();
    const items = await db.dataset("keyv");

    await keyv.set("ada", "new");
    const replacedCount = await items.count();
    const deleted = await keyv.deleteMany(["ada", "bo", "cy"]);
    const found = await keyv.getMany(["ada", "bo"]);
    await keyv.clear();

    expect([replacedCount, deleted, found]).toEqual([4, [true, true, false], [undefined, undefined]]);
    expect([await items.count(), await other.get("ada")]).toEqual([1, "other"]);
  });

  test("a key of Keyv 6 that begins with its namespace is not taken for another key", async () => {
    const { keyv } = await upgraded();
    const key = `${namespace ?? "keyv"}:cy`;

    await keyv.set(key, "long");
    const before = await keyv.get("cy");
    await keyv.set("cy", "short");
    await keyv.delete("cy");

    expect([before, await keyv.get(key)]).toEqual([undefined, "long"]);
    expect(await all(keyv.iterator())).toContainEqual([key, "long"]);
  });
});
