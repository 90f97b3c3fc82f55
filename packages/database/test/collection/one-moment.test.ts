/* A query by an index reads one moment, although it needs no transaction (W29 in docs/internals/protocols/scans.md). */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "@holdfast/environment";
import { importMutants } from "@holdfast/mutants";
import { newFolder, Program } from "@holdfast/workplace";
import { openWithTimes, timeOptions } from "@holdfast/workplace/times";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { OpenOptions } from "../../src/index.ts";
import * as subject from "../order/subject.ts";
import { openHere } from "../stage.ts";
import { manyUsers, openUsers } from "./users.ts";

type Subject = typeof subject;

const decode = Reflect.get(TextDecoder.prototype, "decode");

const INDEXES = { team: { fields: ["team"] } } as const;
const KEYS = Array.from({ length: 40 }, (_, at) => `member-${at}`);

interface Member {
  team: string;
  round: number;
}

/** The numbers of rounds that the pages show while transactions move all members to the next round together. */
async function roundsOnOnePage({ open }: Subject): Promise<number[]> {
  const db = await open(":memory:");
  onTestFinished(() => db.close());
  const members = await db.collection<Member, typeof INDEXES>("members", { indexes: INDEXES });
  const state = { round: 0, isOver: false };
  const nextRound = (): Promise<void> =>
    db.transaction((tx) =>
      tx.in(members).batch(KEYS.map((key) => ({ key, value: { team: "red", round: state.round } }))),
    );
  await nextRound();
  const counts = new Set<number>();
  const writer = (async () => {
    for (; !state.isOver; state.round += 1) await nextRound();
  })();
  // The queries yield to the event loop now and then, in the middle of their records. Only then does a write take effect.
  for (let count = 0; count < 300 || state.round < 10; count += 1) {
    const { items } = await members.by("team").page({ prefix: ["red"], limit: KEYS.length });
    expect(items).toHaveLength(KEYS.length);
    counts.add(new Set(items.map(({ value }) => value.round)).size);
  }
  state.isOver = true;
  await writer;
  return [...counts];
}

/** Replaces Ada by Bob in the red team when the file "move" appears, and then makes the file "moved". */
const MOVER = `
  const { existsSync, writeFileSync } = await import("node:fs");
  const db = await open(folder + "/data", { volume: { usesServerThread: false } });
  const members = await db.collection("members", { indexes: ${JSON.stringify(INDEXES)} });
  console.log("open");
  for (let round = 0; !existsSync(folder + "/move"); round += 1) {
    await members.batch([{ key: "adá", value: { team: "red", round } }, { key: "eve", value: { team: "t" + round } }]);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  await members.batch([{ key: "adá", value: { team: "blue" } }, { key: "bob", value: { team: "red" } }]);
  writeFileSync(folder + "/moved", "");
  process.stdin.resume();`;

/** The red team, if another process replaces its only member after the query has read the entry, and before it reads the record. */
async function teamDuringMove({ open }: Subject): Promise<string[]> {
  const folder = await newFolder();
  await new Program(folder, MOVER).line();
  const events: unknown[] = [];
  const note = (facts: object): void => void events.push(Reflect.get(facts, "event"));
  const log: Logger = { debug: note, info: note, warn: note, error: note };
  const db = await openWithTimes(
    (timed?: OpenOptions) => open(join(folder, "data"), timed),
    { volume: { log } },
    timeOptions(),
  );
  onTestFinished(() => db.close());
  const members = await db.collection<Member, typeof INDEXES>("members", { indexes: INDEXES });
  const red = async (): Promise<string[]> =>
    (await members.by("team").page({ prefix: ["red"], limit: 5 })).items.map(({ key }) => key);
  const round = async (): Promise<number> => (await members.get("adá"))?.round ?? 0;
  while (!events.includes("follow.began")) await red().then(() => sleep(5));
  // Further writes take the locks that this process may still have, for which the move would wait.
  for (const first = await round(); (await round()) < first + 3;) await red().then(() => sleep(5));
  let isInOnePass = false;
  // The value of the entry is the key of its record. It is decoded between the two reads, and by this decoder because it is not ASCII.
  const spy = vi.spyOn(TextDecoder.prototype, "decode").mockImplementation(function (
    this: InstanceType<typeof TextDecoder>,
    bytes,
  ) {
    const text = decode.call(this, bytes);
    if (text !== "adá" || !isInOnePass) return text;
    writeFileSync(join(folder, "move"), "");
    while (!existsSync(join(folder, "moved")))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
    return text;
  });
  onTestFinished(() => spy.mockRestore());
  for (;;) {
    isInOnePass = true;
    const found = red();
    isInOnePass = false;
    const keys = await found;
    if (existsSync(join(folder, "moved"))) return keys;
    await sleep(5);
  }
}

test("a page never shows half of a transaction", async () => {
  expect(await roundsOnOnePage(subject)).toEqual([1]);
});

test("a write of another process between the entry and its record is not seen", async () => {
  // A query that has to wait afterwards begins anew, and finds Bob.
  expect([["adá"], ["bob"]]).toContainEqual(await teamDuringMove(subject));
});

test("queries of items in memory need no transaction", async () => {
  const { db, users } = await openUsers();
  await users.batch(manyUsers(30));
  const query = async (): Promise<unknown[]> => [
    (await users.by("email").get("7@example.org"))?.key,
    await users.by("email").get("nobody@example.org"),
    (await users.by("rank").page({ prefix: ["red"], after: 9, limit: 10 })).items.length,
  ];
  await query();
  const { ItemStore } = await import("@holdfast/sharing");
  const transactions = vi.spyOn(
    ItemStore.prototype as unknown as { trustingTransaction(): void },
    "trustingTransaction",
  );
  onTestFinished(() => transactions.mockRestore());

  for (let count = 0; count < 200; count += 1) expect(await query()).toEqual(["00007", undefined, 10]);
  // On a busy machine, a pass may have to let timers run twice in a row, and is then given up.
  expect(transactions.mock.calls.length).toBeLessThan(20);

  transactions.mockClear();
  await db.transaction(() => {});
  expect(transactions).toHaveBeenCalledOnce();
});

test("a loop of look-ups lets timers run", async () => {
  const { users } = await openUsers();
  await users.batch(manyUsers(3));
  const timer = { hasRun: false };
  setImmediate(() => (timer.hasRun = true));

  for (let count = 0; count < 5000 && !timer.hasRun; count += 1) await users.by("email").get("1@example.org");

  expect(timer.hasRun).toBe(true);
});

test("a caller that changes the list of indexes or the bytes of a record changes no later query", async () => {
  const db = await openHere(":memory:");
  const files = await db.collection<{ name: string; data: Uint8Array }>("files", {
    indexes: { name: { fields: ["name"] } },
  });
  await files.put("a", { name: "logo", data: Uint8Array.of(1, 2) });

  Reflect.set((await files.indexes())[0]?.fields ?? [], 0, "other");
  (await files.by("name").get("logo"))?.value.data.fill(0);

  expect((await files.by("name").get("logo"))?.value.data).toEqual(Uint8Array.of(1, 2));
});

describe("a query mixes two moments", { tags: "long" }, () => {
  let mutants: Promise<(rule: string) => Subject> | undefined;
  const without = async (rule: string): Promise<Subject> =>
    (
      await (mutants ??= importMutants<Subject>(new URL("../order/subject.ts", import.meta.url), [
        "query-one-pass",
        "query-one-look",
      ]))
    )(rule);

  test("if it goes on after a wait", async () => {
    expect(await roundsOnOnePage(await without("query-one-pass"))).not.toEqual([1]);
  });

  test("if each of its reads looks at the feed", async () => {
    const mutant = await without("query-one-look");

    // A query that happens to wait begins anew, and hides the fault.
    await expect.poll(() => teamDuringMove(mutant), { timeout: 60_000 }).toEqual([]);
  });
});
