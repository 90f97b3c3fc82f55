import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { type Standing } from "../../src/internal.ts";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";
import { handedOver, stopPair } from "./hand-overs.ts";

const { quorum, recoveryMs, memberTimeoutMs } = DEFAULT_MEMBER_TIMING;

const without = await importMutants<{ stopPair: typeof stopPair }>(
  new URL("hand-overs.ts", import.meta.url),
  ["lease-of-the-principal"],
);

function countOf(event: string, members: readonly TestMember[]): number {
  return members.flatMap(({ host }) => host.events).filter((other) => other === event).length;
}

test("each named voter is the only candidate, and many hand-overs in a row are not held back as flapping", async () => {
  const world = await MemberWorld.format({ termsMax: 64 });
  const members = [await world.open(), await world.open(), await world.open()];
  const tookMs: number[] = [];

  for (let turn = 0; turn < 24; turn += 1) {
    const [from, to] = [members[turn % 3]?.member, members[(turn + 1) % 3]?.member];
    await world.clock.advance(300);
    const beganMs = world.clock.now();
    expect(await world.finish(Promise.resolve(from?.handOver(to?.rid ?? 0n)))).toBe(true);
    await world.until(() => to?.report().isServing === true);
    tookMs.push(world.clock.now() - beganMs);
  }

  expect(Math.max(...tookMs)).toBeLessThan(quorum.heartbeatMs);
  expect([countOf("election.started", members), countOf("member.evicted", members)]).toEqual([25, 0]);
  await world.close(...members);
});

test.each(["dies", "stands still"])("an ordinary election follows if the named voter %s", async (fate) => {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  const [server, named] = [await world.open(), await world.open({ loop })];
  const dataset = await server.member.dataset();
  await world.finish(dataset.put("k", "1"));

  const handed = server.member.handOver(named.member.rid);
  if (fate === "dies") named.host.kill();
  else loop.block();
  await world.finish(handed);
  await world.finish(dataset.put("l", "2"));

  expect([server.member.report().isServing, textOf(await world.finish(dataset.get("k")))]).toEqual([
    true,
    "1",
  ]);
});

test("the former server may be busy during the hand-over for as long as any member", async () => {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  const [server, named] = [await world.open({ loop }), await world.open()];
  const dataset = await named.member.dataset();

  await world.finish(server.member.handOver(named.member.rid).then(() => loop.block()));
  const written = dataset.put("k", "1");
  await world.clock.advance(recoveryMs - 100);
  await loop.unblock();
  await world.finish(written);

  expect([server.losses, countOf("member.evicted", [named])]).toEqual([[], 0]);
});

test("a server does not hand over to a stranger, to itself, or while that would evict a member that is away", async () => {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  const [{ member }, named] = [await world.open(), await world.open()];
  await world.open({ loop });
  const results = [await member.handOver(7n), await member.handOver(member.rid)];

  loop.block();
  for (const waitMs of [1000, memberTimeoutMs]) {
    await world.clock.advance(waitMs);
    results.push(await member.handOver(named.member.rid));
  }

  expect([...results, member.report().isServing]).toEqual([false, false, false, false, true]);
});

test("a served range stays served across a hand-over, and each increment counts once", async () => {
  const world = await MemberWorld.format();
  const members = [await world.open(), await world.open(), await world.open()];
  const deputy = await world.open();
  const state = { isOver: false, count: 0 };
  const counting = members.map(async ({ member }) => {
    const dataset = await member.dataset();
    while (!state.isOver) {
      await dataset.increment("count");
      state.count += 1;
      await new Promise<void>((resolve) => world.clock.at(world.clock.now() + 10, resolve));
    }
  });
  await world.clock.advance(500);

  expect(await world.finish(Promise.resolve(members[0]?.member.handOver(deputy.member.rid)))).toBe(true);
  await world.clock.advance(500);
  state.isOver = true;
  await world.finish(Promise.all(counting));

  const reasons = deputy.host.lines.flatMap(({ facts }) =>
    "reason" in facts && facts.event?.startsWith("range.") ? [facts.reason] : [],
  );
  expect(reasons).toEqual(["inherited"]);
  expect(textOf(await world.finish((await deputy.member.dataset()).get("count")))).toBe(String(state.count));
});

test("writes after a hand-over do not wait for the former server once for each served range", async () => {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  const folder = { servesDatasets: true };
  const former = await world.open({ ...folder, loop });
  const [other, deputy] = [await world.open(folder), await world.open(folder)];
  const [own, theirs] = [await former.member.dataset(), await other.member.dataset()];
  const keys = ["a", "b", "c"];
  for (const key of keys) for (const dataset of [own, theirs]) await world.finish(dataset.increment(key));
  expect((await world.finish(other.member.status())).served).toHaveLength(keys.length);

  await world.finish(former.member.handOver(deputy.member.rid));
  await world.clock.advance(300);
  loop.block();
  const counting = Promise.all(keys.map((key) => theirs.increment(key)));
  await world.clock.advance(300);

  expect(await Promise.race([counting, Promise.resolve("waiting")])).toEqual([3, 3, 3]);
});

test("a principal and its deputy are one member in the status, and the principal is told when others need its server", async () => {
  const standings: Standing[] = [];
  const { world, principal, deputy, other } = await handedOver({ onStanding: (now) => standings.push(now) });

  const { server, members } = await world.finish(other.member.status());

  expect([server, principal.member.report().isServing]).toEqual([principal.member.rid, true]);
  expect(new Map(members.map(({ rid, deputy: named }) => [rid, named]))).toEqual(
    new Map([
      [principal.member.rid, deputy.member.rid],
      [other.member.rid, undefined],
    ]),
  );
  expect([...new Set(standings)]).toEqual(["alone", "needed", "member"]);
});

test("a process that stands still with its thread is given up without the grace period, and reads nothing stale (G6)", async () => {
  const { isStale, waitedMs } = await stopPair();

  expect(isStale).toBe(false);
  expect(waitedMs).toBeLessThan(quorum.electionTimeoutMs + 3 * quorum.heartbeatMs);
});

test("without the short lease of the principal it reads a stale value (G6)", async () => {
  expect((await without("lease-of-the-principal").stopPair()).isStale).toBe(true);
});

test("a member that has dismissed its deputy has the whole grace period again (G6)", async () => {
  const loop = new EventLoop();
  const { world, principal, deputy, other } = await handedOver({ loop });
  await world.finish(principal.member.appoint(undefined));

  loop.block();
  deputy.host.kill();
  const written = (await other.member.dataset()).put("k", "1");
  await world.clock.advance(recoveryMs);
  await loop.unblock();
  await world.finish(written);

  expect(principal.losses).toEqual([]);
});
