import { sleep, UNKNOWN_PROCESS } from "@holdfast/environment/internal";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import * as scenarios from "./scenarios.ts";
import { Stage } from "./stage.ts";

const without = await importMutants<typeof scenarios>(new URL("scenarios.ts", import.meta.url), [
  "receipt-finds-entry",
  "receipt-counts-entries",
  "receipt-after-removal",
  "receipt-has-slots",
  "slots-outlast-member",
  "next-member-takes-moment",
]);

const OWN = { subject: "follows", range: "own" } as const;
const SHIPPED = { subject: "follows", range: "served" } as const;

test.each<[string, scenarios.Story]>([
  ["a write to the member's journal (W12)", OWN],
  ["a write to the member's journal while the server dies (W12)", { ...OWN, killsServer: true }],
  ["a write of the server (W12)", { subject: "serves", range: "own" }],
  ["a write of the server to a range that it serves (W12)", { subject: "serves", range: "served" }],
  ["a write that races the replay (W13)", { ...OWN, wakesEarly: true }],
  ["a shipped write (W14)", SHIPPED],
  ["a shipped write while the server dies (W14)", { ...SHIPPED, killsServer: true }],
])("%s happens once, at whichever step its member is stopped and evicted", async (_name, story) => {
  expect(await scenarios.stopAtEachStep(story)).toEqual({ faults: [], ends: ["found", "repeated"] });
});

test.each<[string, scenarios.Story, RegExp]>([
  ["receipt-finds-entry", OWN, /the calls gave 12,22/],
  ["receipt-counts-entries", OWN, /the items are 0,/],
  ["receipt-after-removal", { ...OWN, wakesEarly: true }, /outcome is unknown/],
  ["receipt-has-slots", SHIPPED, /the calls gave/],
  ["slots-outlast-member", SHIPPED, /the calls gave/],
])("the steps show the lack of the rule %s", async (rule, story, fault) => {
  expect((await without(rule).stopAtEachStep(story)).faults.join()).toMatch(fault);
});

test.each([{}, { reverse: true }, { limit: 70 }])(
  "a scan with %j goes on in its moment (W15)",
  async (options) => {
    const all = Array.from({ length: 100 }, (_, index) => `k${1000 + index}=old`);
    const expected = ("reverse" in options ? all.toReversed() : all).slice(0, options.limit);

    expect(await scenarios.scanThroughEviction(options)).toEqual([...expected, "then new"]);
  },
);

test("a scan that takes a new moment mixes two states (W15)", async () => {
  expect(await without("next-member-takes-moment").scanThroughEviction({})).toContain("k1099=new");
});

/** The subject's increment is in its journal, unanswered, and the subject is evicted. */
async function evictedInWrite(
  hasExited: () => boolean,
): Promise<{ stage: Stage; sum: Promise<number>; rid: bigint }> {
  const processes = { own: UNKNOWN_PROCESS, isGone: async () => false, hasExited: async () => hasExited() };
  const stage = await Stage.open("follows", { processes });
  const { items, member } = await stage.subject();
  await stage.world.finish(items.increment("c"));
  let writeCount = 0;
  stage.onWritten = () => void ((writeCount += 1) === 1 && stage.stop());
  const sum = items.increment("c");
  sum.catch(() => {});
  await stage.removal(member.rid);
  return { stage, sum, rid: member.rid };
}

test("a process that has exited leaves no receipt", async () => {
  const { stage } = await evictedInWrite(() => true);

  expect(await stage.keptReceipts()).toEqual([]);
});

test("the next server drops the receipt of a process that has exited since its eviction", async () => {
  let hasExited = false;
  const { stage, rid } = await evictedInWrite(() => hasExited);
  expect(await stage.keptReceipts()).toEqual([rid]);

  hasExited = true;
  await stage.world.close(...stage.others.slice(0, 1));
  await stage.world.finish(sleep(stage.world.clock, 1000));

  expect(await stage.keptReceipts()).toEqual([]);
});

test("a write whose receipt is missing has an unknown outcome, and is not reported as unwritten", async () => {
  const { stage, sum } = await evictedInWrite(() => true);
  const { member } = await stage.subject();

  await stage.world.finish(stage.resume());
  await stage.world.until(() => member.ending.aborted);
  const { items } = await stage.world.finish(stage.subject());

  await expect(stage.world.finish(sum)).rejects.toMatchObject({ code: "ERR_HOLDFAST_OUTCOME_UNKNOWN" });
  expect(textOf(await stage.world.finish(items.get("c")))).toBe("2");
});

test("an evicted member closes while its write waits, and the write ends when no member follows", async () => {
  const { stage, sum } = await evictedInWrite(() => false);
  const { member } = await stage.subject();
  await stage.world.finish(stage.resume());
  await stage.world.until(() => member.ending.aborted);

  await expect(stage.world.finish(member.close())).rejects.toMatchObject({ code: "ERR_HOLDFAST_EVICTED" });
  stage.receipts.giveUp(new Error("closed"));

  await expect(sum).rejects.toMatchObject({ code: "ERR_HOLDFAST_OUTCOME_UNKNOWN" });
});
