import { expect, test } from "vitest";
import { lagOf } from "../src/backup/backup-status.ts";

test.each([
  ["one large object holds back later writes", 1000, 6001, true],
  ["a round has just begun after a restart", 1000, 100, false],
  ["only flushes send", 0, 6001, false],
])("a lag of 10 s while %s (every %i ms, round of %i ms) is late: %s", (_, everyMs, roundMs, isLate) => {
  expect(lagOf({ everyMs, sinceMs: 0 }, 10_000, roundMs).isLate).toBe(isLate);
});
