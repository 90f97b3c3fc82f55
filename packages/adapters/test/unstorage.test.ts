/* unstorage with its real package. */
import { createStorage, type Storage } from "unstorage";
import { expect, onTestFinished, test } from "vitest";
import { holdfastDriver, type HoldfastDriverOptions } from "../src/unstorage.ts";
import { openHere } from "@holdfast/database/test/stage";

function storageWith(options: HoldfastDriverOptions): Storage {
  const storage = createStorage({ driver: holdfastDriver(options) });
  onTestFinished(() => storage.dispose());
  return storage;
}

test("a storage keeps values, raw bytes and long keys, and lists and clears its own base", async () => {
  const db = await openHere(":memory:");
  const [storage, other] = [
    storageWith({ db, driver: "holdfast/unstorage" }),
    storageWith({ db, base: "other" }),
  ];
  const long = `pages:${"é".repeat(900)}`;
  await other.setItem("users:bob", 1);

  await storage.setItems<object | string>([
    { key: "users:ada", value: { born: 1815 } },
    { key: long, value: "text" },
  ]);
  await storage.setItemRaw("users:photo", Uint8Array.of(0, 255));

  expect([
    await storage.getItem("users:ada"),
    await storage.getItem(long),
    await storage.getItem("none"),
  ]).toEqual([{ born: 1815 }, "text", null]);
  expect(await storage.getItemRaw("users:photo")).toEqual(Uint8Array.of(0, 255));
  expect([await storage.getKeys("users"), await storage.getKeys("pages")]).toEqual([
    ["users:ada", "users:photo"],
    [long],
  ]);
  await storage.removeItem("users:ada");
  expect([await storage.hasItem("users:ada"), await storage.hasItem(long)]).toEqual([false, true]);
  await storage.clear();
  expect([await storage.getKeys(), await other.getKeys()]).toEqual([[], ["users:bob"]]);
});

test("items end after their ttl in seconds", async () => {
  const time = { nowMs: 0 };
  const storage = storageWith({
    db: await openHere(":memory:", { clock: () => time.nowMs }),
    ttl: 10,
  });
  await Promise.all([
    storage.setItem("a", 1),
    storage.setItem("b", 1, { ttl: 60 }),
    storage.setItem("c", 1, { ttl: 0 }),
  ]);

  time.nowMs = 10_000;

  expect([await storage.getKeys(), (await storage.getMeta("b")).ttl]).toEqual([["b", "c"], 50]);
});

test("a watch tells the changes of another storage", async () => {
  const db = await openHere(":memory:");
  const [storage, other] = [storageWith({ db }), storageWith({ db })];
  const events: string[] = [];
  await storage.watch((event, key) => events.push(`${event} ${key}`));

  await other.setItem("a:b", 1);
  await other.removeItem("a:b");

  await expect.poll(() => events).toEqual(["update a:b", "remove a:b"]);
});

test("a long text keeps its leading U+FEFF, and getItem returns raw values that are no text", async () => {
  const storage = storageWith({ location: ":memory:" });
  const values = [`\ufeff${"name;city\n".repeat(30)}`, Uint8Array.of(0xff), new Map([["id", 7n]])];

  for (const value of values) {
    await storage.setItemRaw("upload", value);
    expect([await storage.getItemRaw("upload"), await storage.getItem("upload")]).toEqual([value, value]);
  }
  await storage.setItemRaw("upload", Buffer.from('{"a":1}'));
  expect(await storage.getItem("upload")).toEqual({ a: 1 });
});
