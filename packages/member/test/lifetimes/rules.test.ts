import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { play } from "./scenarios.ts";

const RULES = [
  ["Z1: a value that begins like a lifetime is kept as it is", "lookalike", 33, "lifetime-lookalike"],
  [
    "Z2: an item is absent at its time, before it is deleted",
    "readAfterEnd",
    [undefined, 0],
    "read-judges-end",
  ],
  [
    "Z3: a key that is written while its old value is reaped keeps the new one",
    "renewalUnderWay",
    ["k=new"],
    "reap-validates",
  ],
  [
    "Z4, Z5: after all members died, the next one sees no ephemeral item, and deletes what ends",
    "allDie",
    [["b=1", "d=1"], ["d"]],
    "segment-names-end",
  ],
  [
    "Z6: a fail-over ends only the server's items, and revives none",
    "failOver",
    ["member=1", "open=1"],
    "scopes-reported",
  ],
  ["Z7: a silent owner gets no courtesy", "silentOwner", [["k=1"], []], "no-courtesy-for-owners"],
  ["Z15: items that end tomorrow, or with a living owner, cost no round", "nothingDue", 0, "reap-waits"],
  [
    "Z15: an item that ends before the earlier ones is deleted in time",
    "earlierEnd",
    ["late"],
    "reap-earlier-end",
  ],
  [
    "Z15: items are deleted soon after the wall clock has stepped past their end",
    "clockStep",
    [],
    "reap-checks-clock",
  ],
  [
    "Z15: the end of an owner wakes the reapers",
    "lateEnds",
    [["flushed", "member"], ["member"], []],
    "reap-ended-owner",
  ],
  [
    "Z15: a member deletes the item of another owner that it has rewritten",
    "foreignOwner",
    [],
    "reap-foreign-owner",
  ],
  ["Z15: a segment whose commit is slow is reaped", "slowCommit", [], "reap-after-commit"],
] as const;

const without = await importMutants<{ play: typeof play }>(
  new URL("scenarios.ts", import.meta.url),
  RULES.map((rule) => rule[3]),
);

test.each(RULES)("%s", async (_name, story, seen, rule) => {
  expect(await play(story)).toEqual(seen);
  expect(await without(rule).play(story)).not.toEqual(seen);
});
