/* Volumes that deaths have left without a free block, a spare or a term, and the commands that bring them back. */
import { blockOffset } from "@holdfast/environment";
import { describe, expect, test } from "vitest";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { openNewestCommit, unconfirmedEnds } from "../../src/internal.ts";
import { type MemberWorld, textOf } from "../world/member-world.ts";
import {
  ABSENT,
  confirm,
  crashLoop,
  dieAfterOpeningRecord,
  hasNoSpare,
  renew,
  ruinedBy,
  RUINS,
  SMALL,
  stateOf,
  withAda,
} from "./ruin-rig.ts";
import { check, enlarge } from "./upkeep-rig.ts";

describe.each(Object.keys(RUINS))("a volume that is used up by %s", (name) => {
  const ruined = (): Promise<MemberWorld> => ruinedBy(name);

  test("refuses an opening with the command that confirms all ends", async () => {
    const world = await ruined();

    await expect(world.open()).rejects.toThrow(/run "holdfast fence \S+ --absent --yes"$/);
  });

  test("is read without a member", async () => {
    const world = await ruined();
    const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);

    const reader = await world.finish(openNewestCommit(superBlock, world));

    expect(textOf(await world.finish((await reader.dataset()).get("ada")))).toBe("1815");
  });

  test("is whole after one confirmation of all that are absent, which names them", async () => {
    const world = await ruined();
    const { processes } = await world.finish(unconfirmedEnds(world));

    const { fenced, shortage } = await confirm(world, ABSENT);

    expect(fenced.map(({ rid }) => rid)).toEqual(processes.map(({ rid }) => rid));
    expect([shortage, fenced.every(({ isReleased }) => isReleased)]).toEqual([undefined, true]);
    await expectWhole(world);
  });

  test("takes the confirmations one at a time too", async () => {
    const world = await ruined();
    const { processes } = await world.finish(unconfirmedEnds(world));

    for (const { rid } of processes) {
      const { fenced } = await confirm(world, { type: "member", rid, isForced: false });
      expect(fenced).toMatchObject([{ rid }]);
      expect((await check(world)).findings).toEqual([]);
    }

    await expectWhole(world);
  });

  test("is whole after a renewal", async () => {
    const world = await ruined();

    await renew(world);

    expect((await check(world)).findings).toEqual([]);
    await expectWhole(world);
  });

  test("grows, and keeps the blocks of the unconfirmed", async () => {
    const world = await ruined();
    const before = (await world.finish(unconfirmedEnds(world))).processes;

    const grown = await world.open({ growsToBlocks: enlarge(world, 128) });
    await world.finish(grown.member.dataset().then((main) => main.put("after", "1")));
    await world.close(grown);

    const after = (await world.finish(unconfirmedEnds(world))).processes;
    expect(after.map(({ rid }) => rid).toSorted(ascending)).toEqual(
      before.map(({ rid }) => rid).toSorted(ascending),
    );
    expect((await stateOf(world)).spares).toHaveLength(16);
    expect((await check(world)).findings).toEqual([]);
  });
});

describe("a server that has borrowed its blocks and dies at once", () => {
  const NO_BLOCK = "servers that died after members had";

  test.each([
    ["a confirmation", (world: MemberWorld) => confirm(world, ABSENT)],
    ["a renewal", renew],
  ])("is followed by %s", async (_name, mend) => {
    for (const name of ["servers that died at once", NO_BLOCK]) {
      const world = await ruinedBy(name);
      const fenced = new Set((await world.finish(unconfirmedEnds(world))).processes.map(({ rid }) => rid));
      for (let death = 0; death < 2; death += 1) {
        await dieAfterOpeningRecord(world, { fencesFirst: { fenced, ask: () => Promise.resolve() } });
        expect((await check(world)).findings).toEqual([]);
      }

      await mend(world);

      await expectWhole(world);
    }
  });

  test.each([
    ["a confirmation", (world: MemberWorld) => confirm(world, ABSENT)],
    ["a renewal", renew],
  ])("in a growth is followed by %s", async (_name, mend) => {
    const world = await ruinedBy(NO_BLOCK);
    const formerBytes = world.device.sizeBytes;
    await dieAfterOpeningRecord(world, { growsToBlocks: enlarge(world, 64) });
    const [loan] = (await stateOf(world)).metadataGrants;
    expect(blockOffset(loan?.start ?? 0n)).toBeGreaterThan(formerBytes);

    await mend(world);
    await world.close(await world.open({ growsToBlocks: enlarge(world, 64) }));

    await expectWhole(world);
  });
});

test("a server never borrows the blocks of a process that is not confirmed dead", async () => {
  const world = await ruinedBy("servers that died after members had");

  const opening = world.open({ fencesFirst: { fenced: new Set(), ask: () => Promise.resolve() } });

  await expect(opening).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPARE" });
});

test("openings that are refused for lack of room use up neither spares nor blocks", async () => {
  const world = await ruinedBy("members that wrote and died");
  // A refused server that is not killed tidies as it leaves. A further member takes that room, and dies.
  for (let attempt = 0; attempt < 12; attempt += 1) {
    const [opened] = await Promise.allSettled([world.open()]);
    if (opened.status === "fulfilled") opened.value.host.kill();
  }
  const before = await world.finish(unconfirmedEnds(world));

  for (let opening = 0; opening < 12; opening += 1)
    await expect(world.open()).rejects.toMatchObject({ code: "ERR_HOLDFAST_SPACE_QUARANTINED" });

  expect((await world.finish(unconfirmedEnds(world))).processes).toHaveLength(before.processes.length);
});

test("a confirmation renews the terms if none is left", async () => {
  const world = await withAda({ ...SMALL, termsMax: 16 });
  await crashLoop(world, { dies: "server.opened", until: hasNoSpare });
  for (let code: unknown; code !== "ERR_HOLDFAST_TERMS_EXHAUSTED";)
    code = await world.open().catch((error: { readonly code: string }) => error.code);

  const { fenced } = await confirm(world, ABSENT);

  expect(fenced).toHaveLength(4);
  await expectWhole(world);
});

test("a confirmation of the absent spares the living, and works beside a server that admits nobody", async () => {
  const world = await withAda(SMALL);
  const [server, silent] = [await world.open(), await world.open({ listenAddress: undefined })];
  const dead: bigint[] = [];
  for (;;) {
    const next = await world.open().catch(() => undefined);
    if (next === undefined) break;
    next.host.kill();
    dead.push(next.member.rid);
  }

  const { fenced, living } = await confirm(world, ABSENT);

  expect(fenced.map(({ rid }) => rid).toSorted(ascending)).toEqual(dead.toSorted(ascending));
  expect(living.map(({ name }) => name).toSorted()).toEqual(["host-2", "host-3"]);
  expect([dead.length > 0, server.losses, silent.losses]).toEqual([true, [], []]);
  await world.close(silent, server);
  await expectWhole(world);
});

test("a confirmation for one host leaves the members of others unconfirmed", async () => {
  const world = await withAda({ termsMax: 128 });
  for (const [index, hostName] of ["left", "right", "left"].entries()) {
    const own = { hostName, bootId: `boot-${hostName}`, namespace: 1n, pid: index + 1, startTime: 1n };
    const { host } = await world.open({ processes: { own, isGone: () => Promise.resolve(false) } });
    host.kill();
  }

  const { fenced } = await confirm(world, { type: "host", hostName: "left" });

  expect(fenced.map(({ pid }) => pid).toSorted((a, b) => a - b)).toEqual([1, 3]);
  expect((await world.finish(unconfirmedEnds(world))).processes).toMatchObject([
    { hostName: "right", pid: 2 },
  ]);
});

/** It serves, has its item and all its spares, and nothing stays in quarantine. */
async function expectWhole(world: MemberWorld): Promise<void> {
  const opened = await world.open();
  const main = await world.finish(opened.member.dataset());
  await world.finish(main.put("new", "1"));
  expect(textOf(await world.finish(main.get("ada")))).toBe("1815");
  await world.clock.advance(1000);
  await world.close(opened);
  const { quarantine, spares } = await stateOf(world);
  expect([quarantine.blocks, spares.length >= 4]).toEqual([0, true]);
  expect((await world.finish(unconfirmedEnds(world))).processes).toEqual([]);
  expect((await check(world)).findings).toEqual([]);
}

function ascending(a: bigint, b: bigint): number {
  return a < b ? -1 : 1;
}
