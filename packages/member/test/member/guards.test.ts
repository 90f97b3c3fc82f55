import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as stories from "./guards.ts";

const { LEASE_MS, waitBehindGuard } = stories;

test.each(["server", "member"] as const)(
  "the lock of a killed %s lasts until its guard has ended (K7)",
  async (victim) => {
    const waitedMs = await waitBehindGuard(victim, 2000);

    expect(waitedMs).toBeGreaterThanOrEqual(2000);
    expect(waitedMs).toBeLessThan(2500);
  },
);

test("a guard that never ends keeps the lock for one lease", async () => {
  expect(await waitBehindGuard("member", Infinity)).toBeLessThan(1.1 * LEASE_MS);
});

const without = await importMutants<typeof stories>(new URL("guards.ts", import.meta.url), [
  "guard-keeps-lease",
]);

test("without the rule guard-keeps-lease, the next holder starts beside the guard", async () => {
  expect(await without("guard-keeps-lease").waitBehindGuard("member", 2000)).toBeLessThan(2000);
});
