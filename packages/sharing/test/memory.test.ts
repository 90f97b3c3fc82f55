/* The set-up of all tests overwrites each returned buffer, so a view that outlives its buffer changes. */
import { KIB, MIB, sealedBytes } from "@holdfast/environment/internal";
import { FIRST_KEY, LAST_KEY } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { ItemTable, ownOperations } from "@holdfast/item-store/internal";
import { key, openMember, Server } from "./world.ts";

const valueOf = (byte: number): Uint8Array => new Uint8Array(100 * KIB).fill(byte);

function tableOf(...bytes: readonly number[]): ItemTable {
  const table = new ItemTable();
  for (const byte of bytes) table.put(key(`k${byte}`), 1n, valueOf(byte));
  return table;
}

test("the next table uses the memory of a released one, except that of a value which was read", () => {
  const table = tableOf(1, 2);
  const [read, unread] = [table.read(0), table.valueAt(1)];

  table.release();

  expect(new Set(unread)).toEqual(new Set([0xdb]));
  expect(() => table.valueAt(1)).toThrow(TypeError);
  expect(tableOf(3, 4).valueAt(0)?.[0]).toBe(3);
  expect(read).toEqual(valueOf(1));
});

test("a scan keeps its rows after their table was released", () => {
  const table = tableOf(1);
  const cursorOf = table.snapshot();

  table.release();

  const cursor = cursorOf({ start: FIRST_KEY, end: LAST_KEY }, false);
  expect(cursor.nextSync() && cursor.value).toEqual(valueOf(1));
});

test("a long value is copied once on its way into a store, and its caller may change it at once", () => {
  const given = valueOf(1);
  const [first] = ownOperations([{ key: key("a"), value: given }]);
  const sealed = sealedBytes("value", given);
  given.fill(2);

  expect([first?.value, sealed]).toEqual([valueOf(1), valueOf(1)]);
  expect(ownOperations([{ key: key("a"), value: sealed }])[0]?.value).toBe(sealed);
  expect(sealedBytes("value", given)).toEqual(valueOf(2));
});

test("writers wait for a slow flush once the budget is used up, and a closed store uses none of it", async () => {
  const server = new Server();
  const writeBudget = { bytesMax: 2 * MIB, usedBytes: 0 };
  const member = openMember(server, 11n, { halfBlocks: 2048, writeBudget });
  const [{ store }, flushed] = [member, Promise.withResolvers<void>()];
  member.beforeRecord = () => flushed.promise;

  let writtenCount = 0;
  const writing = (async () => {
    for (; writtenCount < 50; writtenCount += 1)
      await store.transact([{ key: key(`k${writtenCount}`), value: valueOf(writtenCount) }]);
  })();
  for (let turn = 0; turn < 500; turn += 1) await server.clock.yield();

  expect(writtenCount).toBe(21);
  flushed.resolve();
  await writing;
  expect(await store.get(key("k49"))).toEqual(valueOf(49));
  await store.close();
  expect(writeBudget.usedBytes).toBe(0);
});
