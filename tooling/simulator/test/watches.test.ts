import { expect, test } from "vitest";
import { MemberCluster, planRun, runPlan, WatchJudge } from "../src/index.ts";

test.each([
  ["abc", undefined],
  ["ac", "a watcher saw c without the earlier b"],
  ["abb", "watchers saw b twice"],
  ["ax", "a watcher saw x, which nobody wrote"],
])("the judge decides on a watcher that sees %s of the writes abc", async (names, complaint) => {
  const complaints: string[] = [];
  const judge = new WatchJudge((message) => complaints.push(message));
  const progress = judge.start("start");
  for (const name of "abc") await judge.during([name], () => Promise.resolve());

  for (const name of names) judge.see(progress, { name, position: name });

  expect(complaints[0]).toBe(complaint);
});

test("watchers miss nothing while servers crash", async () => {
  const plan = planRun(1n, {
    membersMin: 3,
    membersMax: 3,
    faults: ["crash-server"],
    chaosMs: 2500,
    isForWatchers: true,
  });

  const { violations, counters } = await runPlan(plan, { cluster: new MemberCluster() });

  expect(violations).toEqual([]);
  expect(new Map(counters).get("watch change seen")).toBeGreaterThan(10);
});
