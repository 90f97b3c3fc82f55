import { MIB } from "@holdfast/environment/internal";
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { PIECE, Rig } from "./rig.ts";

test("fifty readers of one range cause one fetch", () => {
  const rig = new Rig(1n, 2n);
  const tickets = Array.from({ length: 50 }, (_, index) =>
    rig.want(BigInt(1 + (index % 2)), { start: index * 100 }),
  );
  rig.drain();
  expect(rig.grants).toHaveLength(1);
  for (const ticket of tickets) expect(rig.replies.get(ticket)).toEqual({});
});

test("pieces grow from a small first one, and a read joins the prefetch of its range", () => {
  const rig = new Rig(1n);
  rig.want(1n, { bytes: 24 * MIB });
  rig.want(1n, { start: 20 * MIB });
  rig.drain();
  expect(rig.grants.map(({ range }) => (range?.end ?? 0) / MIB)).toEqual([
    0.25, 0.75, 1.75, 3.75, 7.75, 8, 24, 16,
  ]);
});

test("a reader is answered as soon as its own byte is recorded", () => {
  const rig = new Rig(1n);
  const early = rig.want(1n);
  rig.want(1n, { start: PIECE / 2 });
  rig.post({ type: "recorded", object: 1, range: { start: 0, end: PIECE / 2 } });
  expect([...rig.replies.keys()]).toEqual([early]);
});

test("the next fetcher goes on where a killed one stopped", () => {
  const rig = new Rig(1n, 2n);
  rig.want(1n);
  rig.want(2n, { start: PIECE - 1 });
  rig.post({ type: "recorded", object: 1, range: { start: 0, end: PIECE / 2 } });
  rig.post({ type: "disconnected", rid: 1n });
  expect(rig.last).toMatchObject({
    rid: 2n,
    atMs: 0,
    range: { start: PIECE / 2, end: PIECE, isResumed: true },
  });
});

test("a claim lasts while it is renewed, and then goes to another member", () => {
  const rig = new Rig(1n, 2n);
  rig.want(1n);
  rig.want(2n);
  rig.advance(9000);
  rig.post({ type: "renewed", rid: 1n, claim: rig.last.claim });
  rig.advance(10_000);
  expect(rig.grants).toMatchObject([{ rid: 1n }, { rid: 2n, atMs: 19_000 }]);
});

test("late, foreign and unknown reports change nothing", () => {
  const rig = new Rig(1n, 2n);
  rig.describe(1n);
  rig.describe(2n);
  const late = rig.last;
  rig.advance(10_000);
  const before = rig.effects.length;
  for (const grant of [late, { ...rig.last, rid: 1n }, { ...rig.last, claim: 99 }]) {
    rig.fail("not-found", grant);
    rig.succeed(grant);
  }
  expect(rig.effects).toHaveLength(before);
});

test("a report of success without recorded bytes answers nobody", () => {
  const rig = new Rig(1n);
  rig.want(1n);
  rig.post({ type: "reported", rid: 1n, claim: rig.last.claim });
  rig.untilGranted();
  expect([rig.replies.size, rig.last.atMs]).toEqual([0, 100]);
});

test("passing errors are retried with pauses that double up to five seconds", () => {
  const rig = new Rig(1n);
  rig.want(1n);
  for (let count = 0; count < 7; count += 1) {
    rig.fail("unavailable");
    rig.untilGranted();
  }
  expect(rig.grants.map(({ atMs }) => atMs)).toEqual([0, 100, 300, 700, 1500, 3100, 6300, 11_300]);
  expect(rig.replies.size).toBe(0);
});

test("Retry-After holds back every request to the origin, and readers learn it", () => {
  const rig = new Rig(1n);
  rig.want(1n);
  rig.fail("unavailable", rig.last, 7000);
  const other = rig.want(1n, { object: 2, waitedMs: 0 });
  rig.untilGranted();
  expect(rig.now).toBe(7000);
  expect(rig.replies.get(other)?.cause?.message).toContain("ends in 6 s");
});

test("a Retry-After of 100 minutes pauses the origin for 10", () => {
  const rig = new Rig(1n);
  rig.want(1n);
  rig.fail("unavailable", rig.last, 6_000_000);
  rig.advance(599_000);
  rig.want(1n);
  rig.untilGranted();
  expect(rig.now).toBe(600_000);
});

test("a permanent error fails the readers of that object only", () => {
  const rig = new Rig(1n);
  rig.want(1n, { object: 2 });
  const tickets = [rig.want(1n), rig.want(1n, { start: MIB })];
  rig.fail("changed");
  expect([...rig.replies].map(([ticket, { failure }]) => [ticket, failure?.kind])).toEqual(
    tickets.map((ticket) => [ticket, "changed"]),
  );
});

test("a filler is preferred, and a reader fetches for itself if the filler cannot reach the origin", () => {
  const rig = new Rig(1n, 2n);
  rig.offer(9n, "filler");
  rig.want(2n);
  rig.fail("unavailable");
  rig.untilGranted();
  expect(rig.grants.map(({ rid }) => rid)).toEqual([9n, 2n]);
});

test("a denial fails readers only when every candidate was denied", () => {
  const rig = new Rig(1n, 2n);
  const ticket = rig.describe(1n);
  rig.describe(2n);
  rig.fail("denied");
  expect([rig.last.rid, rig.replies.size]).toEqual([2n, 0]);
  rig.fail("denied");
  expect(rig.replies.get(ticket)?.failure?.kind).toBe("denied");
});

test("a stale version is served after three seconds of a hanging origin, and at once to later readers", () => {
  const rig = new Rig(1n);
  const first = rig.describe(1n, { hasStale: true });
  rig.advance(2999);
  expect(rig.replies.size).toBe(0);
  rig.advance(1);
  expect([rig.replies.get(first), rig.replies.get(rig.describe(1n, { hasStale: true }))]).toEqual([{}, {}]);
});

test("one failure of the origin does not bring a reader a stale version seconds later", () => {
  const rig = new Rig(1n);
  rig.describe(1n, { hasStale: true });
  rig.fail("unavailable");
  rig.advance(2000);
  expect(rig.replies.has(rig.describe(1n, { hasStale: true }))).toBe(false);
});

test.each([false, true])(
  "a question that found no fetcher does not bring later readers a stale version: %s",
  (hasStale) => {
    const rig = new Rig();
    rig.post({ type: "withdrawn", rid: 1n, ticket: rig.describe(1n, { hasStale }) });
    rig.advance(4000);
    rig.offer(1n, "reader");

    const tickets = [1, 2].map(() => rig.describe(1n, { hasStale: true }));

    expect(tickets.filter((ticket) => rig.replies.has(ticket))).toEqual([]);
  },
);

test("a small read does not wait behind a scan of another object", () => {
  const rig = new Rig(1n);
  for (let part = 0; part < 100; part += 1) rig.want(1n, { start: part * 100 * MIB, bytes: 64 * MIB });
  rig.want(1n, { object: 2 });
  expect(rig.last.name).toBe("object-2");
});

test("names take turns when all claims are in use", () => {
  const rig = new Rig(1n);
  for (const object of [1, 2, 3])
    for (let part = 0; part < 50; part += 1) rig.want(1n, { object, start: part * MIB });
  rig.want(1n, { object: 4 });
  expect(rig.held.size).toBe(8);
  rig.drain();
  expect(rig.grants.slice(8, 12).map(({ name }) => name)).toContain("object-4");
});

test("a claim whose answer is being committed makes room for the next, and answers nobody yet", () => {
  const rig = new Rig(1n);
  rig.describe(1n);
  const { claim } = rig.last;
  for (let object = 1; object <= 9; object += 1) rig.want(1n, { object });
  rig.post({ type: "committing", rid: 1n, claim });
  expect([rig.grants.length, rig.replies.size]).toEqual([9, 0]);
});

test("a cache has at most 32 claims, however many members ask", () => {
  const rids = Array.from({ length: 40 }, (_, index) => BigInt(index + 1));
  const rig = new Rig(...rids);
  for (const rid of rids) rig.want(rid, { object: Number(rid) });
  expect(rig.held.size).toBe(32);
});

test("a range that kills each fetcher is reported, and the others get through", () => {
  const rig = new Rig();
  rig.want(1n);
  const innocent = [2, 3, 4].map((object) => rig.want(1n, { object }));
  for (let rid = 10n; rid < 20n; rid += 1n) {
    rig.offer(rid, "filler");
    rig.untilGranted();
    while (![...rig.held.values()].some(({ name }) => name === "object-1")) {
      rig.succeed([...rig.held.values()][0]);
      rig.untilGranted();
    }
    rig.post({ type: "disconnected", rid });
  }
  expect([...rig.replies.keys()]).toEqual(innocent);
  expect(rig.effects.filter(({ type }) => type === "report-poison")).toMatchObject([{ name: "object-1" }]);
  expect(rig.claims.activity(rig.now).troubles).toMatchObject([{ name: "object-1", reason: "poison" }]);
});

test("a cancelled wait is not fetched", () => {
  const rig = new Rig();
  rig.post({ type: "withdrawn", rid: 1n, ticket: rig.want(1n) });
  rig.offer(1n, "reader");
  expect(rig.grants).toEqual([]);
});

test("10,000 waiters without a fetcher cause no work and little prefetch, and are all served afterwards", () => {
  const rig = new Rig();
  for (let index = 0; index < 10_000; index += 1) rig.want(1n, { start: index * MIB, bytes: MIB });
  expect(rig.claims.tasksCount).toBeLessThan(10_000 + 4096);
  rig.advance(29_000);
  expect(rig.ticksCount).toBeLessThan(3);
  rig.offer(9n, "filler");
  rig.drain();
  expect([...rig.replies.values()].filter(({ cause, failure }) => !cause && !failure)).toHaveLength(10_000);
});

test("an origin that is down gets one probe every five seconds, however many readers wait", () => {
  const rig = new Rig(1n);
  for (let object = 1; object <= 200; object += 1) rig.want(1n, { object });
  while (rig.now < 20_000) {
    for (const grant of rig.held.values()) rig.fail("unavailable", grant);
    rig.untilGranted();
  }
  expect(rig.grants).toHaveLength(200 + 5);
  rig.drain();
  expect(rig.replies.size).toBe(200);
});

const SEED = Number(process.env["SEED"] ?? 1);

test(`random events never claim a byte twice, answer each wait once, and leave nothing behind (SEED=${SEED})`, () => {
  const random = new SeededRandom(SEED);
  const below = (count: number): number => random.u32() % count;
  const rig = new Rig();
  let tickets = 0;
  let overlapsCount = 0;
  for (let step = 0; step < 5000; step += 1) {
    const rid = BigInt(1 + below(3));
    const grant = [...rig.held.values()][below(rig.held.size || 1)];
    const actions = [
      () =>
        (tickets = rig.want(rid, {
          object: below(3),
          start: below(4 * MIB),
          bytes: below(MIB),
          waitedMs: 0,
        })),
      () => (tickets = rig.describe(rid, { hasStale: below(2) === 0 })),
      () => rig.offer(rid, (["reader", "reader", "filler", "none"] as const)[below(4)] ?? "none"),
      () => below(3) === 0 && rig.post({ type: "disconnected", rid }),
      () => rig.post({ type: "withdrawn", rid, ticket: tickets - below(3) }),
      () => below(9) === 0 && rig.post({ type: "object-dropped", object: below(3) }),
      () => grant && rig.succeed(grant),
      () =>
        grant && rig.fail((["unavailable", "denied", "changed", "full"] as const)[below(4)] ?? "gone", grant),
      () => rig.advance(below(2000)),
    ];
    actions[below(actions.length)]?.();
    const ranges = [...rig.held.values()].flatMap(({ range }) => range ?? []);
    if (
      ranges.some((a) =>
        ranges.some((b) => a !== b && a.object === b.object && a.start < b.end && b.start < a.end),
      )
    )
      overlapsCount += 1;
  }
  rig.advance(600_000);
  expect([
    overlapsCount,
    rig.replies.size,
    rig.held.size,
    rig.claims.tasksCount,
    rig.claims.deadline,
  ]).toEqual([0, tickets, 0, 0, Infinity]);
});
