import { importMutants } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import type { MemberTiming } from "../../src/index.ts";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { HASTY, PATIENT, readsStale, USUAL } from "./mixed-times.ts";

const STANDSTILLS = [
  "member",
  "member, and the server dies",
  "member, and is fenced",
  "member, and is fenced at a new server",
  "server",
] as const;

describe.each([
  ["longer times than the others", { reader: PATIENT, others: USUAL }],
  ["the usual times among hasty members", { reader: USUAL, others: HASTY }],
  ["shorter times than the others", { reader: HASTY, others: PATIENT }],
])("a process with %s reads nothing stale (G5)", (_, cast) => {
  test.each(STANDSTILLS)("after it stood still as a %s", async (standstill) => {
    expect(await readsStale(standstill, cast)).toBe(false);
  });
});

const BREAKS = [
  ["timeout-of-the-member", "member"],
  ["timeout-of-the-member", "member, and is fenced"],
  ["grace-of-the-member", "member, and the server dies"],
  ["grace-of-the-member", "member, and is fenced at a new server"],
  ["times-are-recorded", "member, and the server dies"],
  ["lease-of-the-former-server", "server"],
] as const;

const without = await importMutants<{ readsStale: typeof readsStale }>(
  new URL("mixed-times.ts", import.meta.url),
  [...new Set(BREAKS.map(([rule]) => rule))],
);

test.each(BREAKS)("without the rule %s it reads a stale value as a %s", async (rule, standstill) => {
  expect(await without(rule).readsStale(standstill, { reader: PATIENT, others: USUAL })).toBe(true);
});

test("a member that computes for less than its own time-out goes on, though others wait for its lock", async () => {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  const [server, busy] = [await world.open(), await world.open({ timing: PATIENT, loop })];
  const [theirs, own] = [await server.member.dataset(), await busy.member.dataset()];
  await world.finish(own.put("k", "1"));

  loop.block();
  const written = theirs.put("k", "2");
  await world.clock.advance(PATIENT.memberTimeoutMs - 100);
  await loop.unblock();
  await world.finish(written);

  expect([textOf(await world.finish(own.get("k"))), busy.losses]).toEqual(["2", []]);
});

test("a new server gives up each silent member after that member's own time (Recovery 22)", async () => {
  const world = await MemberWorld.format();
  const [server, next] = [await world.open(), await world.open()];
  const silent = [await world.open({ timing: PATIENT }), await world.open()];
  const evictedCount = (): number => next.host.events.filter((event) => event === "member.evicted").length;

  for (const { host } of [server, ...silent]) host.kill();
  await world.until(() => next.host.events.includes("server.opened"));
  await world.clock.advance(PATIENT.recoveryMs - 100);
  const early = evictedCount();
  await world.clock.advance(500);

  expect([early, evictedCount()]).toEqual([2, 3]);
});

const DROWSY: MemberTiming = {
  ...PATIENT,
  session: { ...USUAL.session, heartbeatMs: 1000, peerTimeoutMs: 4000 },
  quorum: { ...USUAL.quorum, heartbeatMs: 1000, electionTimeoutMs: 4000 },
};

test.each([
  ["server", DROWSY, PATIENT],
  ["member", USUAL, DROWSY],
])(
  "idle connections last, and no election takes place, if the %s has a slow heartbeat",
  async (_, first, second) => {
    const world = await MemberWorld.format();
    const members = [await world.open({ timing: first }), await world.open({ timing: second })];
    const lineCounts = members.map(({ host }) => host.lines.length);

    await world.clock.advance(10_000);

    const events = members.flatMap(({ host }, index) => host.events.slice(lineCounts[index]));
    expect(events.filter((event) => /^(session|server)\./.test(event ?? ""))).toEqual([]);
  },
);
