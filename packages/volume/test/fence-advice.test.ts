import { expect, test } from "vitest";
import { fenceRemedy, longWaitText } from "../src/remedies.ts";

test("the advice to fence with --yes does not leave out the writes in flight, about which the command would have asked", () => {
  expect(fenceRemedy("/dev/sdb")).toMatch(
    /none of its writes is in flight, run "holdfast fence \/dev\/sdb --absent --yes"$/,
  );
  expect(longWaitText({ rid: 1n, name: "", remainingMs: 1000, othersCount: 0 })).toContain(
    "no write in flight, run",
  );
});
