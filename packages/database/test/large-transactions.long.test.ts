/* Transactions that are large, but within their limit. `limits.long.test.ts` has those beyond it. */
import { expect, test } from "vitest";
import { all, openHere } from "./stage.ts";

const MIB = 1024 * 1024;

test("a transaction with very many short writes reads and commits each of them", async () => {
  const db = await openHere<Uint8Array>(":memory:", { encoding: "bytes" });
  const keyOf = (number: number): string => `a key that is longer than its head/é${number}`;
  const [bytes, none] = [Uint8Array.of(0, 128, 255), new Uint8Array()];
  const expected = [
    { key: "z/empty", value: none },
    { key: "z/replaced", value: bytes },
  ];
  await db.put("z/deleted", bytes);

  await db.transaction(async (transaction) => {
    for (let number = 0; number < 66_000; number += 1) transaction.put(keyOf(number), bytes);
    transaction.put("z/empty", none);
    transaction.put("z/replaced", none);
    transaction.put("z/replaced", bytes);
    transaction.delete("z/deleted");
    expect(await transaction.getMany([keyOf(65_999), "z/deleted"])).toEqual([bytes, undefined]);
    expect(await all(transaction.scan({ prefix: "z/" }))).toEqual(expected);
  });

  expect(await all(db.scan({ prefix: "z/" }))).toEqual(expected);
  expect(await db.get(keyOf(65_999))).toEqual(bytes);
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
