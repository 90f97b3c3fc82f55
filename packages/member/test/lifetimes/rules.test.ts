import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { play } from "./scenarios.ts";

const RULES = [
  ["a value that begins like a lifetime is kept as it is (Z1)", "lookalike", 33, "lifetime-lookalike"],
  [
    "an item is absent at its time, before it is deleted (Z2)",
    "readAfterEnd",
    [undefined, 0],
    "read-judges-end",
  ],
  [
    "a key that is written while its old value is reaped keeps the new one (Z3)",
    "renewalUnderWay",
    ["k=new"],
    "reap-validates",
  ],
  [
    "after all members died, the next one sees no ephemeral item, and deletes what ends (Z4, Z5)",
    "allDie",
    [["b=1", "d=1"], ["d"]],
    "segment-names-end",
  ],
  [
    "a fail-over ends only the server's items, and revives none (Z6)",
    "failOver",
    ["member=1", "open=1"],
    "scopes-reported",
  ],
  ["a silent owner gets no courtesy (Z7)", "silentOwner", [["k=1"], []], "no-courtesy-for-owners"],
  ["items that end tomorrow, or with a living owner, cost no round (Z15)", "nothingDue", 0, "reap-waits"],
  [
    "an item that ends before the earlier ones is deleted in time (Z15)",
    "earlierEnd",
    ["late"],
    "reap-earlier-end",
  ],
  [
    "items are deleted soon after the wall clock has stepped past their end (Z15)",
    "clockStep",
    [],
    "reap-checks-clock",
  ],
  [
    "the end of an owner wakes the reapers (Z15)",
    "lateEnds",
    [["flushed", "member"], ["member"], []],
    "reap-ended-owner",
  ],
  [
    "a member deletes the item of another owner that it has rewritten (Z15)",
    "foreignOwner",
    [],
    "reap-foreign-owner",
  ],
  ["a segment whose commit is slow is reaped (Z15)", "slowCommit", [], "reap-after-commit"],
] as const;

const without = await importMutants<{ play: typeof play }>(
  new URL("scenarios.ts", import.meta.url),
  RULES.map((rule) => rule[3]),
);

test.each(RULES)("%s", async (_name, story, seen, rule) => {
  expect(await play(story)).toEqual(seen);
  expect(await without(rule).play(story)).not.toEqual(seen);
});
