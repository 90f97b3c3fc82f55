import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { linesOf, openVoters, SlowDevice } from "../world/hosts.ts";
import { MemberWorld } from "../world/member-world.ts";
import { readsStaleAfterStretch } from "./stretched-leases.ts";

test.each(["lives", "dies"] as const)(
  "a stretched lease reads nothing stale if the server %s (G5)",
  async (fate) => {
    expect(await readsStaleAfterStretch(fate)).toBe(false);
  },
);

const BREAKS = [
  ["stretch-is-learnt", "lives"],
  ["stretch-is-recorded", "dies"],
] as const;

const without = await importMutants<{ readsStaleAfterStretch: typeof readsStaleAfterStretch }>(
  new URL("stretched-leases.ts", import.meta.url),
  BREAKS.map(([rule]) => rule),
);

test.each(BREAKS)("without the rule %s it reads a stale value if the server %s", async (rule, fate) => {
  expect(await without(rule).readsStaleAfterStretch(fate)).toBe(true);
});

test("leases have their usual length again when the device is quick again", async () => {
  const world = await MemberWorld.format();
  const slow = new SlowDevice(world);
  const members = await openVoters(world, 2, { device: slow.device });
  const data = await members[0]?.member.dataset();
  slow.readMs = 450;
  await world.finish(data?.get("k") ?? Promise.reject(new Error("no member")));
  await world.clock.advance(5000);

  slow.readMs = 0;
  await world.clock.advance(20_000);

  const { memberTimeoutMs, ownLeaseMs } = DEFAULT_MEMBER_TIMING;
  const changes = linesOf(members, "member.times-changed");
  for (const { member } of members) {
    const own = changes.filter((facts) => "rid" in facts && facts.rid === member.rid);
    expect(own[0]).not.toMatchObject({ ownLeaseMs });
    expect(own.at(-1)).toMatchObject({ memberTimeoutMs, ownLeaseMs });
  }
});
