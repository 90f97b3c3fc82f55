import { SILENT_LOGGER } from "@holdfast/environment";
import { ManualClock } from "@holdfast/memory-ports";
import { DEFAULT_MEMBER_TIMING, NoSpaceError } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { AWAY_MEMBERS_MAX, Courtesy, Roster } from "../src/internal.ts";

/** Members 1 to `count` fall silent in this order. Each commit of a note ends as `commit` says. */
async function afterSilence(count: number, commit: () => Promise<never>) {
  const clock = new ManualClock();
  const ports = { clock, timing: DEFAULT_MEMBER_TIMING, log: SILENT_LOGGER };
  const roster = new Roster({ ...ports, own: 0n });
  const evicted: bigint[] = [];
  const courtesy = new Courtesy({
    ...ports,
    roster,
    committer: { mutate: commit },
    isWanted: () => false,
    evict: async (rid) => {
      roster.bar(rid);
      evicted.push(rid);
    },
    onFatal: (error) => expect.unreachable(String(error)),
  });
  roster.listen({ onSilent: (rid) => void courtesy.begin(rid) });
  for (let rid = 1n; rid <= count; rid++) roster.enter(rid);
  await clock.advance(DEFAULT_MEMBER_TIMING.memberTimeoutMs);
  return { clock, roster, courtesy, evicted };
}

test("above the limit, the members that have been away longest are evicted (Y4)", async () => {
  const { clock, roster, courtesy, evicted } = await afterSilence(
    AWAY_MEMBERS_MAX + 2,
    () => new Promise(() => {}),
  );

  expect([evicted, roster.away.size]).toEqual([[1n, 2n], AWAY_MEMBERS_MAX]);
  expect([roster.workers(), roster.hasAwaitedMembers]).toEqual([[], false]);
  courtesy.close();
  expect(clock.timersCount).toBe(0);
});

test("there is no courtesy without room for its note (Y3)", async () => {
  const { evicted } = await afterSilence(1, () => Promise.reject(new NoSpaceError(1, "a commit")));

  expect(evicted).toEqual([1n]);
});
