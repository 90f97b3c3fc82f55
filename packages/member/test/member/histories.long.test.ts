import { importMutants } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { openNewestCommit } from "../../src/internal.ts";
import { collect, restoredFrom } from "../receiving/backup-rig.ts";
import { complete, guidOf } from "../receiving/receive-rig.ts";
import type { MemberWorld } from "../world/member-world.ts";
import * as stories from "./histories.ts";

const { DAY_MS, History, positionsOf, resumed, tokenOf } = stories;

const EXPIRED = "ERR_HOLDFAST_WATCH_EXPIRED";

async function backupAtRest({ device, clock }: MemberWorld): Promise<Uint8Array[]> {
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  return await collect((await openNewestCommit(superBlock, { device, clock })).backup());
}

describe("on a volume that was put back from a copy (J9)", () => {
  test.each(["before", "after"] as const)(
    "a position of the lost history expires, if the copy was made %s the first watch",
    async (copied) => {
      expect(await stories.resumedInOtherHistory(copied)).toBe(EXPIRED);
    },
  );

  test("the starting position of a log that only the lost history had expires", async () => {
    const history = await History.begin();
    const copy = history.copy();
    const lost = await history.run((_, items) => items.watch().ready);
    history.putBack(copy);
    await history.run((_, items) => positionsOf(items, ["kept"]));

    expect(await history.run((_, items) => resumed(items, lost))).toBe(EXPIRED);
  });

  test("each position from before the copy goes on with the history that is kept", async () => {
    const history = await History.begin();
    const start = await history.run((_, items) => items.watch().ready);
    const shared = await history.run((_, items) => positionsOf(items, ["a", "b", "c"]));
    const copy = history.copy();
    await history.run((_, items) => items.put("lost", "1"));
    history.putBack(copy);
    await history.run((_, items) => items.put("kept", "1"));

    const next: unknown[] = [];
    for (const from of [start, ...shared]) next.push(await history.run((_, items) => resumed(items, from)));

    expect(next).toEqual(["a", "b", "c", "kept"]);
  });

  test("a position from behind a snapshot of the running disk expires, also in a member that has the changes around it", async () => {
    const history = await History.begin();
    const { shared, copy, lost } = await history.run(async (_, items) => ({
      shared: await positionsOf(items, ["a", "b"]),
      copy: history.copy(),
      lost: await positionsOf(items, ["lost"]),
    }));
    history.putBack(copy);

    const seen = await history.run(async (_, items) => {
      await items.put("kept", "1");
      return [await resumed(items, shared[0]), await resumed(items, lost[0])];
    });

    expect(seen).toEqual(["b", EXPIRED]);
  });
});

test("a position of the original expires on a volume that was restored from its backup", async () => {
  const history = await History.begin();
  const [from] = await history.run((_, items) => positionsOf(items, ["a"]));
  const backup = await history.run((member) => collect(member.backup()));
  const { world } = history;
  const items = await (await world.finish(restoredFrom(world, backup))).dataset();
  await world.finish(positionsOf(items, ["b", "c"]));

  expect(await world.finish(resumed(items, from))).toBe(EXPIRED);
});

describe("tokens go on rising (K11)", () => {
  test("on a volume that was put back from a copy", async () => {
    expect(await stories.risesBehindCopy()).toBe(true);
  });

  test("at a server whose wall clock is behind that of its predecessor", async () => {
    expect(await stories.risesBehindWrongClock()).toBe(true);
  });

  test("after a restore, above those that were granted after the backup", async () => {
    const history = await History.begin();
    const backup = await history.run((member) => collect(member.backup()));
    for (let count = 0; count < 5; count += 1) await history.run(tokenOf);
    const last = await history.run(tokenOf);
    const { world } = history;

    expect(await world.finish(restoredFrom(world, backup).then(tokenOf))).toBeGreaterThan(last);
  });

  test("after a restore on a host whose wall clock is behind, above those from before the backup", async () => {
    const history = await History.begin();
    const { token, backup } = await history.run(
      async (member) => ({ token: await tokenOf(member), backup: await collect(member.backup()) }),
      { clock: history.clockAhead(DAY_MS) },
    );
    const { world } = history;

    expect(await world.finish(restoredFrom(world, backup).then(tokenOf))).toBeGreaterThan(token);
  });

  test.each(["a member", "a reader"])(
    "after a restore, above those from a clock that was set back before %s wrote the backup",
    async (writer) => {
      const history = await History.begin();
      const { world } = history;
      const token = await history.run(tokenOf, { clock: history.clockAhead(DAY_MS) });
      const backup = await (writer === "a member"
        ? history.run((member) => collect(member.backup()))
        : world.finish(backupAtRest(world)));

      const restored = await world.finish(restoredFrom(world, backup));

      expect(await world.finish(tokenOf(restored))).toBeGreaterThan(token);
      expect((await world.finish(restored.datasetInfos())).map(({ user }) => user)).toEqual([{}]);
    },
  );

  test("after a promotion, above those from a clock that was set back before the snapshot", async () => {
    expect(await stories.risesBehindCorrectedSource()).toBe(true);
  });

  test.each([
    ["after the last transfer", 0],
    ["before it, by a clock that is ahead", DAY_MS],
  ])("after a promotion on a volume in use, above those that the source granted %s", async (_, aheadMs) => {
    const history = await History.begin();
    const { world } = history;
    const device = history.copy();
    const { member: standby } = await world.open({ device });
    await world.finish(tokenOf(standby));
    await world.clock.advance(100);
    const clock = history.clockAhead(aheadMs);
    const last = await history.run(tokenOf, { clock });
    const to = { name: "s1", guid: guidOf(1), createdMs: aheadMs === 0 ? 0 : clock.wallMs() };
    await world.finish(complete(standby.receiving.begin("replica", { to }), { k: "1" }));

    await world.finish(standby.dataset("replica").then((replica) => replica.promote()));

    expect(await world.finish(tokenOf(standby))).toBeGreaterThan(last);
  });
});

test("tokens fit a signed integer of 64 bits in the year 2247", async () => {
  const history = await History.begin();

  const token = await history.run(tokenOf, { clock: history.clockAhead(Date.UTC(2247, 11, 31)) });

  expect(token).toBeLessThan(2n ** 63n);
});

const BREAKS = [
  ["position-is-in-log", "resumedInOtherHistory", expect.stringMatching(/^(kept|last)$/)],
  ["places-differ-by-history", "resumedInOtherHistory", "last"],
  ["tokens-follow-the-clock", "risesBehindCopy", false],
  ["token-epoch-is-recorded", "risesBehindWrongClock", false],
  ["token-epoch-is-received", "risesBehindCorrectedSource", false],
] as const;

const without = await importMutants<typeof stories>(
  new URL("histories.ts", import.meta.url),
  BREAKS.map(([rule]) => rule),
);

test.each(BREAKS)("without the rule %s, %s goes wrong", async (rule, story, outcome) => {
  expect(await without(rule)[story]()).toEqual(outcome);
});
