import { SILENT_LOGGER } from "@holdfast/environment";
import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { Roster } from "../src/index.ts";

const OWN = 1n;
const MEMBER = 2n;

function fixture(): { clock: ManualClock; silent: bigint[]; roster: Roster } {
  const clock = new ManualClock();
  const silent: bigint[] = [];
  const onSilent = (rid: bigint): void => {
    silent.push(rid);
  };
  const timing = { memberTimeoutMs: 100, recoveryMs: 50 };
  const roster = new Roster({ clock, own: OWN, timing, log: SILENT_LOGGER });
  roster.listen({ onSilent });
  return { clock, silent, roster };
}

test("a member that reports in time and stays connected is never silent", async () => {
  const { clock, silent, roster } = fixture();
  roster.expect([MEMBER]);
  roster.connected(MEMBER);
  await clock.advance(49);

  roster.enter(MEMBER);
  await clock.advance(1000);

  expect(silent).toEqual([]);
  expect(roster.workers()).toEqual([MEMBER]);
});

test("a member that connects and does not report is silent at its deadline", async () => {
  const { clock, silent, roster } = fixture();
  roster.expect([MEMBER]);
  roster.connected(MEMBER);

  await clock.advance(50);

  expect(silent).toEqual([MEMBER]);
});

test("a member whose connection broke is waited for, and forgiven when it comes back", async () => {
  const { clock, silent, roster } = fixture();
  roster.connected(MEMBER);
  roster.enter(MEMBER);
  roster.disconnected(MEMBER);
  expect(roster.workers()).toEqual([]);
  await clock.advance(99);

  roster.connected(MEMBER);
  await clock.advance(1000);
  expect(silent).toEqual([]);

  roster.disconnected(MEMBER);
  await clock.advance(100);
  expect(silent).toEqual([MEMBER]);
});

test("a member whose connection broke before its join was committed is waited for too", async () => {
  const { clock, silent, roster } = fixture();
  roster.connected(MEMBER);
  roster.disconnected(MEMBER);

  roster.enter(MEMBER);
  await clock.advance(100);

  expect(silent).toEqual([MEMBER]);
});

test("the server's own member is never waited for", async () => {
  const { clock, silent, roster } = fixture();
  roster.expect([OWN]);
  roster.enter(OWN);
  roster.connected(OWN);
  roster.disconnected(OWN);

  await clock.advance(1000);

  expect(silent).toEqual([]);
  expect(clock.timersCount).toBe(0);
});

test("a member that left is not waited for", async () => {
  const { clock, silent, roster } = fixture();
  roster.enter(MEMBER);
  roster.leave(MEMBER);
  roster.disconnected(MEMBER);

  await clock.advance(1000);

  expect(silent).toEqual([]);
  expect(roster.isPresent(MEMBER)).toBe(false);
});

test("a condemned member is silent after one time-out, however often it comes back", async () => {
  const { clock, silent, roster } = fixture();
  roster.connected(MEMBER);
  roster.enter(MEMBER);

  expect(roster.condemn(MEMBER)).toBe(true);
  expect([roster.isBarred(MEMBER), roster.isPresent(MEMBER)]).toEqual([true, false]);
  await clock.advance(60);
  roster.connected(MEMBER);
  expect(roster.condemn(MEMBER)).toBe(false);
  await clock.advance(40);

  expect(silent).toEqual([MEMBER]);
});

test("closed, it waits for nobody", async () => {
  const { clock, silent, roster } = fixture();
  roster.enter(MEMBER);
  roster.close();
  roster.expect([MEMBER]);

  await clock.advance(1000);

  expect(silent).toEqual([]);
  expect(clock.timersCount).toBe(0);
});

test("a server that stood still during the grace period reads the waiting reports before it evicts (Y7)", async () => {
  const { clock, silent, roster } = fixture();
  roster.expect([MEMBER]);
  const now = clock.now.bind(clock);
  Object.assign(clock, { now: () => now() + 40 });

  await clock.advance(50);
  expect(silent).toEqual([]);

  Object.assign(clock, { now });
  await clock.advance(100);
  expect(silent).toEqual([MEMBER]);
});

test("a missing crowd has more time than a missing member, until most of it has reported (Y7)", async () => {
  const { clock, silent, roster } = fixture();
  const crowd = Array.from({ length: 1000 }, (_, index) => BigInt(100 + index));
  roster.expect([MEMBER, ...crowd]);
  await clock.advance(200);
  expect(silent).toEqual([]);

  for (const rid of crowd) {
    roster.reporting(rid);
    roster.enter(rid);
  }
  await clock.advance(30);

  expect(silent).toEqual([MEMBER]);
});
