import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { EndedMembers } from "../../src/index.ts";
import { ENDED_MEMBERS_MAX } from "../../src/leaving/ended-members.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";
import type * as Rig from "./draining-rig.ts";
import {
  evict,
  failedWrite,
  FaultyDevice,
  hangingWrite,
  LONG_MS,
  openPausable,
  put,
  quarantined,
} from "./draining-rig.ts";

test("an evicted member that lives gives its blocks back, without being closed or opened again", async () => {
  const world = await MemberWorld.format();
  const [server, paused] = [await world.open(), await openPausable(world)];
  await evict(world, paused, server);
  expect(await quarantined(world, server)).toBeGreaterThan(0);

  await paused.loop.unblock();
  await world.clock.advance(LONG_MS);

  expect(paused.losses).toMatchObject([{ code: "ERR_HOLDFAST_EVICTED" }]);
  expect(await world.finish(server.member.status())).toMatchObject({ quarantinedBlocks: 0n, quarantine: [] });
});

test("the blocks of an evicted server are back when its close has settled, so its process may exit", async () => {
  const world = await MemberWorld.format();
  const [paused, next] = [await openPausable(world), await world.open()];
  await evict(world, paused, next);
  await paused.loop.unblock();
  await world.until(() => paused.losses.length > 0);

  await expect(world.finish(paused.member.close())).rejects.toMatchObject({ code: "ERR_HOLDFAST_EVICTED" });
  paused.host.kill();

  expect(await quarantined(world, next)).toBe(0);
  expect(textOf(await world.finish((await next.member.dataset()).get("k")))).toBe("k");
});

test("servers that are deposed again and again, and stay members, leave nothing in quarantine", async () => {
  const world = await MemberWorld.format();
  const members = [await openPausable(world), await openPausable(world)] as const;

  for (let round = 0; round < 4; round += 1) {
    const [server, other] = members[0].member.report().isServing ? members : [members[1], members[0]];
    server.loop.block();
    await world.until(() => other.member.report().isServing);
    await server.loop.unblock();
    await world.clock.advance(LONG_MS);

    expect(await quarantined(world, other)).toBe(0);
  }
  expect(members.flatMap(({ losses }) => losses)).toEqual([]);
});

test("a server whose write of metadata failed keeps only the blocks of that write in quarantine", async () => {
  const world = await MemberWorld.format();
  const faulty = new FaultyDevice(world.device);
  const server = await world.open({ device: faulty.device });
  await world.clock.advance(LONG_MS);

  faulty.fail();
  const other = await world.open();
  await world.clock.advance(LONG_MS);

  const { quarantine } = await world.finish(other.member.status());
  expect(quarantine).toMatchObject([{ rid: server.member.rid, isMember: true }]);
  expect(quarantine[0]?.blocks).toBeLessThan(8);
});

test("the next member of a process gives back the blocks of one that found no server", async () => {
  const world = await MemberWorld.format();
  const endedMembers = new EndedMembers();
  const former = await world.open({ endedMembers });
  await put(world, former, "k");
  await world.finish(former.member.abandon());

  const next = await world.open({ endedMembers });
  await world.clock.advance(LONG_MS);

  expect(await world.finish(next.member.status())).toMatchObject({
    quarantinedBlocks: 0n,
    members: [{ rid: next.member.rid }],
  });
  expect(textOf(await world.finish((await next.member.dataset()).get("k")))).toBe("k");
});

test("a member keeps its blocks while a write of it hangs, and gives them back when that has landed", async () => {
  const { before, after } = await hangingWrite();

  expect(before).toBeGreaterThan(0);
  expect(after).toBe(0);
});

test("a failed write keeps its own block in quarantine, and its member unconfirmed", async () => {
  expect(await failedWrite()).toMatchObject([{ blocks: 1, evidence: "none" }]);
});

test("without either rule, blocks come back where a write may still land", async () => {
  const without = await importMutants<typeof Rig>(new URL("draining-rig.ts", import.meta.url), [
    "notice-after-writes",
    "notice-excepts-doubts",
  ]);

  expect(await without("notice-after-writes").hangingWrite()).toMatchObject({ before: 0 });
  expect(await without("notice-excepts-doubts").failedWrite()).toEqual([]);
});

test("a process keeps a limited number of notices, the newest", () => {
  const ended = new EndedMembers();

  for (let rid = 0n; rid <= ENDED_MEMBERS_MAX; rid += 1n)
    ended.add({ volume: "v", notice: { rid, doubtful: [] }, onTaken: () => {} });

  expect(ended.of("v")).toHaveLength(ENDED_MEMBERS_MAX);
  expect(ended.of("v")[0]?.notice.rid).toBe(1n);
});
