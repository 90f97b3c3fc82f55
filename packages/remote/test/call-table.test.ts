import { expect, test } from "vitest";
import { CALLS, NAMED_CALLS } from "../src/calls/call-table.ts";
import { allocateIds } from "../src/calls/dataset-calls.ts";

test("each call has its own number", () => {
  expect(CALLS.size).toBe(NAMED_CALLS.size);
});

test("these calls, and no others, are refused to every key", () => {
  const local = [...NAMED_CALLS].filter(([, call]) => call.needs === undefined);

  expect(local.map(([name]) => name).toSorted()).toEqual(["fenceMember", "tuneVolume"]);
});

test.each([
  [2 ** 32, "write"],
  [2 ** 32 + 1, "manage"],
])("%d ids at once need the right to %s", (count, access) => {
  expect(allocateIds.needs?.({ dataset: { name: "main" }, count, pooled: false })).toMatchObject([
    { access },
  ]);
});
