import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as rigs from "./served-rig.ts";
import { fromText, key, text } from "./world.ts";

const RULES = [
  [
    "a range is not handed on before its shipped writes are committed (D1)",
    "served-until-committed",
    "readBehindShippedWrite",
    "shipped",
  ],
  ["a sweep leaves the slots of members (D8)", "slots-outlive-callers", "slotsAfterSweep", 1],
  [
    "a lock of a later term serves no operation of an earlier one (D9)",
    "operations-end-with-term",
    "writerAfterTheTerm",
    "guest",
  ],
  [
    "without a lease the reign is checked for each read (D15)",
    "shipped-reads-need-lease",
    "checksWithoutLease",
    2,
  ],
  [
    "a server that skips enclosed requests does not commit a transaction without them (D51)",
    "enclosed-not-skipped",
    "enclosedAtEarlierServer",
    "order 1 1",
  ],
  [
    "an enclosed request whose reads have changed runs again, and its transaction's body does not (D51)",
    "enclosed-validated",
    "enclosedOvertaken",
    "order 11 1",
  ],
] as const;

const original = { ...rigs };
const mutant = await importMutant<typeof rigs>(
  new URL("served-rig.ts", import.meta.url),
  RULES.map(([, rule]) => rule),
);

test.each(RULES)("%s, unless %s is broken", async (_, _rule, story, expected) => {
  expect(await original[story]()).toBe(expected);
  expect(await mutant[story]()).not.toBe(expected);
});

test("on a full volume a shipped put is refused as full, and a deletion still works (D10)", async () => {
  const rig = new rigs.ServedRig();
  rig.server.isFull = true;
  rig.host.pledgedBlocks = 0;
  rig.guest.pledgedBlocks = 0;

  const outcomes = await Promise.allSettled([
    rig.put("v"),
    rig.guest.store.transact([{ key: key("other") }]),
  ]);

  expect(outcomes).toMatchObject([{ reason: { code: "ERR_HOLDFAST_NO_SPACE" } }, { status: "fulfilled" }]);
  expect(rig.host.checkCount).toBe(0);
});

test("a write whose outcome cannot be learned says so, and is not repeated (D10)", async () => {
  const rig = new rigs.ServedRig();
  const cause = new Error("the check failed");
  rig.host.checkCommitted = () => Promise.reject(cause);

  await expect(rig.put("v")).rejects.toMatchObject({ code: "ERR_HOLDFAST_OUTCOME_UNKNOWN", cause });
  expect(rig.guest.checkCount).toBe(0);
});

test("a transaction that has only read a tentative value ends no sooner than its write (D19)", async () => {
  const rig = new rigs.ServedRig();
  const check = rig.holdCheck();
  const events: unknown[] = [];
  const put = rig.put("taken");
  await check.reached;

  const claim = rig.guest.store
    .transaction(async (transaction) => {
      const owner = fromText(await transaction.get(key("k")));
      events.push(owner);
      if (owner === undefined) transaction.put(key("k"), text("mine"));
    })
    .then(() => events.push("ended"));
  for (let turn = 0; turn < 5; turn += 1) await rig.server.clock.yield();
  events.push("checked");
  check.pass();
  await Promise.all([put, claim]);

  expect(events).toEqual([undefined, "taken", "checked", "ended"]);
});

test("a value that is too long for the volume is refused, and does not end the server", async () => {
  const rig = new rigs.ServedRig({ valueBytesMax: 70_000 });

  await expect(rig.put("v".repeat(70_001))).rejects.toMatchObject({ code: "ERR_HOLDFAST_VALUE_TOO_LONG" });
});

test("puts that are not awaited share messages, and are refused beyond the queue's limit (D16)", async () => {
  const rig = new rigs.ServedRig({ queueBytesMax: 20_000 });

  const outcomes = await Promise.allSettled(Array.from({ length: 1000 }, (_, index) => rig.put(`${index}`)));

  const last = outcomes.findLastIndex(({ status }) => status === "fulfilled");
  expect(outcomes[last + 1]).toMatchObject({ reason: { code: "ERR_HOLDFAST_COMMIT_QUEUE_FULL" } });
  expect(fromText(await rig.guest.store.get(key("k")))).toBe(`${last}`);
  expect(rig.host.checkCount).toBe(1);
  await rig.put("there is room again");
});

test("a put that is cancelled while it waits for a slot never leaves", async () => {
  const rig = new rigs.ServedRig();
  const { store } = rig.guest;
  const check = rig.holdCheck();
  const aborter = new AbortController();
  const others = Array.from({ length: 64 }, () =>
    store.transaction(async (transaction) => transaction.del(key("other"))),
  );
  await check.reached;
  const put = store.transact([{ key: key("k"), value: text("late") }], aborter.signal);
  await rig.server.clock.yield();

  aborter.abort();
  await expect(put).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  check.pass();
  await Promise.all([...others, store.transact([{ key: key("k2") }])]);

  expect(await store.get(key("k"))).toBeUndefined();
});

test("gets of a served range that begin together share one operation, unless its answer would be too long", async () => {
  const rig = new rigs.ServedRig();
  const names = ["ka", "kb", "kc"];
  const getAll = async (): Promise<unknown> =>
    (await Promise.all(names.map((name) => rig.guest.store.get(key(name))))).map((value) => value?.length);
  const putTwo = async (length: number): Promise<void> => {
    await rig.host.store.transact([{ key: key("ka"), value: new Uint8Array(length) }]);
    await rig.host.store.transact([{ key: key("kc"), value: new Uint8Array(length + 1) }]);
  };
  await putTwo(1);
  await getAll();
  // Each operation then checks the reign once.
  rig.host.isLeaseValid = false;

  expect(await getAll()).toEqual([1, undefined, 2]);
  expect(rig.confirmCount).toBe(1);

  await putTwo(150_000);
  expect(await getAll()).toEqual([150_000, undefined, 150_001]);
});

test("on a full volume a shipped transaction that counts as a deletion is committed by the server", async () => {
  const rig = new rigs.ServedRig();
  rig.server.isFull = true;
  rig.host.pledgedBlocks = 0;
  rig.guest.pledgedBlocks = 0;

  await rig.guest.store.transaction(async (transaction) => {
    transaction.useReserve();
    transaction.put(key("k"), text("v"));
  });

  expect([rig.host.checkCount, rig.guest.checkCount]).toEqual([1, 0]);
});
