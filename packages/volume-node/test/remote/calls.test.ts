import { createHash, randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { all, clientOf, codeOf, serve, volumeOfFile } from "./stage.ts";

const { volume } = await volumeOfFile("remote-calls");

async function fresh(name: string) {
  const client = await clientOf([await serve(volume)]);
  const items = await client.createDataset(name);
  return { client, items, text: items.as("text"), local: await volume.dataset(name) };
}

test("a client reads and writes values in their encodings", async () => {
  const { items, text, local } = await fresh("values");

  await items.as("json").put("ada", { born: 1815 });
  await text.put("soon", "over", { expiresMs: 3_600_000 });

  expect(await local.as("json").get("ada")).toEqual({ born: 1815 });
  expect([await text.increment("n", -3), await text.increment("n")]).toEqual([-3, -2]);
  expect([await text.compareAndSet("n", "0", "1"), await text.compareAndSet("n", "-2", undefined)]).toEqual([
    false,
    true,
  ]);
  expect(await text.getMany(["n", "soon"])).toEqual([undefined, "over"]);
  expect((await text.lifetime("soon"))?.expiresMs).toBeGreaterThan(1_800_000);
  expect(await all(items.scan())).toStrictEqual(await all(local.scan()));
  await expect(text.increment("ada")).rejects.toMatchObject({
    code: "ERR_HOLDFAST_NOT_A_COUNTER",
    category: "conflict",
    facts: { key: expect.stringContaining("ada") },
  });
});

test("ranges of many pages are scanned, counted and deleted, and a snapshot keeps them", async () => {
  const { items, text } = await fresh("ranges");
  const keys = Array.from({ length: 2100 }, (_, index) => `k${String(index).padStart(4, "0")}`);
  await text.batch([...keys, "z"].map((key) => ({ key, value: key })));
  await items.snapshot("full");

  const last = await all(text.scan({ prefix: "k", reverse: true, limit: 600 }));

  expect(last.map(({ key }) => key)).toEqual(keys.toReversed().slice(0, 600));
  expect(await text.getMany(keys.slice(0, 600))).toEqual(keys.slice(0, 600));
  expect([await text.count(), await text.deleteRange({ prefix: "k" }), await text.count()]).toEqual([
    2101, 2100, 1,
  ]);
  expect(await items.at("full").get("k0007")).toHaveLength(5);
});

test("the longest values travel, beside short ones and in their order", async () => {
  const { items } = await fresh("long");
  const value = randomBytes(1 << 20);

  await Promise.all([items.put("a", value), items.put("b", value), items.put("b", "later")]);
  const [a, b, again] = await items.getMany(["a", "b", "a"]);

  expect([a && value.equals(a), b?.length, again && value.equals(again)]).toEqual([true, 5, true]);
  expect(await codeOf(items.put("c", new Uint8Array(value.length + 1)))).toBe("VALUE_TOO_LONG");
});

test("a batch over datasets does not overwrite the writes that were made after it", async () => {
  const { client, items, text } = await fresh("ordered");
  await text.put("a", "before");

  await Promise.all([
    client.batch(["a", "b", "c"].map((key) => ({ dataset: items, key, value: "first" }))),
    text.put("a", "second"),
    text.delete("b"),
  ]);

  expect(await text.getMany(["a", "b", "c"])).toEqual(["second", undefined, "first"]);
});

test("a transaction does not read back an item that it has put with a past end", async () => {
  const { items } = await fresh("past");

  const seen = await items.transaction((transaction) => {
    transaction.put("a", "1", { expiresAtMs: 1 });
    return transaction.get("a");
  });

  expect(seen).toBeUndefined();
});

test("more contending transactions than a member takes at a time all commit once", async () => {
  const { text } = await fresh("contended");

  await Promise.all(
    Array.from({ length: 40 }, () =>
      text.transaction(async (tx) => tx.put("n", `${(await tx.get("n")) ?? ""}x`)),
    ),
  );

  expect(await text.get("n")).toHaveLength(40);
});

test("a transaction spans datasets, reads its own writes, and writes nothing if its body throws", async () => {
  const { client, items } = await fresh("spanning");
  const main = await client.dataset();
  await client.batch([
    { dataset: items, key: "coin", value: "1" },
    { dataset: main, key: "coin" },
  ]);

  const seen = await client.transaction(async (tx) => {
    tx.in(main).put("coin", (await tx.in(items).get("coin")) ?? "");
    tx.in(items).delete("coin");
    return await tx.in(items).get("coin");
  });
  const failed = main.transaction(async (tx) => {
    tx.delete("coin");
    throw new SyntaxError("no");
  });

  expect([seen, await codeOf(failed), await main.as("text").get("coin")]).toEqual([
    undefined,
    "SyntaxError",
    "1",
  ]);
});

test("closing finishes the writes, and ends the ephemeral items and locks of this client alone", async () => {
  const { client, text, local } = await fresh("closing");
  await local.put("member", "", { ephemeral: true });
  await text.put("client", "", { ephemeral: true });
  const lock = await client.leader("closing");
  const written = Promise.all(Array.from({ length: 100 }, () => text.increment("n")));

  await client.close();

  expect((await all(local.as("text").scan())).map(({ key, value }) => key + value)).toEqual([
    "member",
    "n100",
  ]);
  expect([await codeOf(written), await codeOf(text.get("n")), lock.signal.aborted]).toEqual([
    "done",
    "CLOSED",
    true,
  ]);
  expect((await volume.tryLock("closing"))?.token).toBeGreaterThan(lock.token);
});

test("closing finishes the uploads, also those that wait for a place", async () => {
  const client = await clientOf([await serve(volume)]);
  const store = await client.objects("closing");
  const stored = Promise.all(Array.from({ length: 6 }, (_, index) => store.put(`a${index}`, ["streamed"])));
  const outcome = codeOf(stored);

  await client.close();

  expect([await outcome, await codeOf(store.put("b", ["late"]))]).toEqual(["done", "CLOSED"]);
});

test("a handle does not write into a new dataset of the same name", async () => {
  const { items } = await fresh("replaced");

  await volume.destroyDataset("replaced");
  await volume.createDataset("replaced");

  expect(await codeOf(items.put("a", "b"))).toBe("DATASET_DESTROYED");
});

test("a handle does not take a snapshot of a new dataset of the same name", async () => {
  const { items } = await fresh("succeeded");

  await volume.destroyDataset("succeeded");
  const successor = await volume.createDataset("succeeded");

  expect(await codeOf(items.snapshot("s"))).toBe("DATASET_DESTROYED");
  expect(await successor.snapshots()).toEqual([]);
});

test("objects are stored, read in ranges, listed and deleted", async () => {
  const store = await (await clientOf([await serve(volume)])).objects("files");
  const bytes = randomBytes(700_000);

  const info = await store.put("a/long", [bytes.subarray(0, 9), bytes.subarray(9)], { sha256: true });
  await store.put("b", "sh", { contentType: "text/plain" });
  await store.append("b", "ort");

  expect(info).toStrictEqual(await (await volume.objects("files")).stat("a/long"));
  expect(info.sha256).toBe(createHash("sha256").update(bytes).digest("hex"));
  expect(bytes.subarray(5, 600_000).equals(await store.read("a/long", { start: 5, end: 600_000 }))).toBe(
    true,
  );
  expect(await all(store.listFolder(""))).toMatchObject([
    { type: "folder", name: "a/" },
    { type: "object", size: 5 },
  ]);
  expect(await codeOf(store.put("b", bytes, { ifAbsent: true }))).toBe("OBJECT_EXISTS");
  expect([await store.delete("b"), await store.stat("b"), (await store.usage()).objectsCount]).toEqual([
    true,
    undefined,
    1,
  ]);
});

test("an upload whose source fails stores nothing, and throws that error", async () => {
  const store = await (await clientOf([await serve(volume)])).objects("broken");
  function* source(): Generator<string> {
    yield "half";
    throw new SyntaxError("no");
  }

  expect([await codeOf(store.put("a", source())), await store.stat("a")]).toEqual(["SyntaxError", undefined]);
});

test("a member and a client take a Blob as the source of an object", async () => {
  const store = await (await clientOf([await serve(volume)])).objects("blobs");

  await store.put("a", new Blob(["one"]));
  await (await volume.objects("blobs")).append("a", new Blob([" two"]));

  expect(new TextDecoder().decode(await store.read("a"))).toBe("one two");
});
