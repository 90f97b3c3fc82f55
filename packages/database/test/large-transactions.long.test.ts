/* Transactions that are large, but within their limit. `limits.long.test.ts` has those beyond it. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { all, openHere } from "./stage.ts";

const MIB = 1024 * 1024;

test("a transaction with very many short writes reads and commits each of them", async () => {
  const db = await openHere<Uint8Array>(":memory:", { encoding: "bytes" });
  const numberedKey = (number: number): string => `a key that is longer than its head/é${number}`;
  const [bytes, none] = [Uint8Array.of(0, 128, 255), new Uint8Array()];
  const expected = [
    { key: "z/empty", value: none },
    { key: "z/replaced", value: bytes },
  ];
  await db.put("z/deleted", bytes);

  await db.transaction(async (transaction) => {
    for (let number = 0; number < 66_000; number += 1) transaction.put(numberedKey(number), bytes);
    transaction.put("z/empty", none);
    transaction.put("z/replaced", none);
    transaction.put("z/replaced", bytes);
    transaction.delete("z/deleted");
    expect(await transaction.getMany([numberedKey(65_999), "z/deleted"])).toEqual([bytes, undefined]);
    expect(await all(transaction.scan({ prefix: "z/" }))).toEqual(expected);
  });

  expect(await all(db.scan({ prefix: "z/" }))).toEqual(expected);
  expect(await db.get(numberedKey(65_999))).toEqual(bytes);
  expect(await db.count()).toBe(66_002);
});

test("writes that a transaction has replaced, and jobs that exist, do not count towards its limit", async () => {
  const db = await openHere(":memory:");
  const [pages, mail] = [await db.collection("pages"), await db.queue("mail")];
  const body = "x".repeat(MIB);

  await db.transaction(async (transaction) => {
    for (let round = 0; round < 40; round += 1) {
      transaction.put("a", body);
      transaction.put("b", body, { keepLifetime: true });
      await transaction.get("b");
      await transaction.in(pages).put("a", { body });
      await transaction.in(mail).add(body, { id: "a" });
    }
  });

  expect([await db.count(), await pages.count(), (await mail.counts()).waiting]).toEqual([2, 1, 1]);
});

test("a transaction that rewrites one key is not refused while its writes wait for an earlier call", async () => {
  const db = await openHere(":memory:");
  const body = "x".repeat(MIB);

  const earlier = db.put("a", "earlier");
  await db.transaction((transaction) => {
    for (let round = 0; round < 40; round += 1) {
      transaction.put("a", [round, body]);
      transaction.put("b", [round, body], { keepLifetime: true });
    }
  });
  await earlier;

  expect(await db.getMany(["a", "b"])).toEqual([
    [39, body],
    [39, body],
  ]);
});

test("a transaction that runs again after its folder has grown does not hold its writes twice", async () => {
  const program = new Program(
    await newFolder(),
    `const db = await open(folder);
    const heaps = [];
    await db.transaction((transaction) => {
      gc();
      heaps.push(process.memoryUsage().heapUsed);
      for (let number = 0; number < 200_000; number += 1) transaction.put("key" + number, "x".repeat(64));
    });
    console.log(JSON.stringify([await db.has("key199999"), heaps.length > 1, heaps.at(-1) - heaps[0]]));`,
    { command: [process.execPath, "--max-old-space-size=256", "--expose-gc", "--input-type=module", "-e"] },
  );

  const [isStored, hasRunAgain, keptBytes] = JSON.parse((await program.line()) ?? "[]");
  expect([isStored, hasRunAgain]).toEqual([true, true]);
  // The writes of one run take about 95 MiB.
  expect(keptBytes).toBeLessThan(20 * MIB);
});
