/* The edge conditions and scenarios of docs/internals/protocols/recovery.md, by their numbers. */
import { MIB } from "@holdfast/environment/internal";
import { ReclaimRequest } from "@holdfast/lock-protocol";
import { SeededRandom } from "@holdfast/memory-ports";
import { COMMAND_FAREWELL } from "@holdfast/net-reliable/internal";
import { REPLAYS_MAX } from "../src/internal.ts";
import {
  Command,
  DEFAULT_MEMBER_TIMING,
  FenceRequest,
  JoinReply,
  MEMBERS_MAX,
  recoveryMaxMsOf,
  Refusal,
} from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { FAREWELL, JOIN, OWN, rangeOf, ServerRig } from "./world/index.ts";
import { type Asked, RecoveryStage } from "./recovery-stage.ts";

const { recoveryMs, memberTimeoutMs } = DEFAULT_MEMBER_TIMING;
const [A, B, C, D, E] = [11n, 12n, 13n, 14n, 15n];
const [X, Y, FREE] = [1, 2, 200];
const PART = { isLast: false };

/** A holds X for writing. */
async function held(...others: readonly bigint[]): Promise<{ volume: RecoveryStage; x: Asked }> {
  const volume = await RecoveryStage.start([A, ...others]);
  const x = await volume.lock(A, X);
  expect(x.held).toBeDefined();
  return { volume, x };
}

/** Crashes the server at each write of `act`, which asks for X, and at last behind it. Returns the different outcomes. */
async function crashAtEachWrite(
  arrange: (volume: RecoveryStage) => Promise<unknown>,
  act: (volume: RecoveryStage) => Promise<Asked>,
): Promise<readonly string[]> {
  const outcomes = new Set<string>();
  for (let writeCount = 0; ; writeCount++) {
    const { volume, x } = await held();
    await arrange(volume);
    const device = volume.failAfter(writeCount);
    const rival = await act(volume);
    await volume.crash();
    outcomes.add(`${rival.held === undefined ? "not granted" : "granted"}, ${await volume.report(A, [x])}`);
    if (!device.hasFailed) return [...outcomes];
  }
}

const NEVER_BOTH = ["not granted, accepted", "not granted, refused", "granted, refused"];

test("a holder reports to the next server and keeps its lock, and the grace period ends at once (Y8, Recovery 1)", async () => {
  const { volume, x } = await held();
  await volume.crash();

  expect(await volume.report(A, [x])).toBe("accepted");

  expect((await volume.lock(OWN, FREE)).held).toBeDefined();
  expect((await volume.lock(OWN, X)).held).toBeUndefined();
});

test("a lock that went to another member is never reported again, wherever the server crashes (Edge 1, Recovery 2)", async () => {
  const outcomes = await crashAtEachWrite(
    async (volume) => volume.silence(A),
    async (volume) => {
      const rival = await volume.lock(OWN, X);
      await volume.wait(memberTimeoutMs);
      return rival;
    },
  );

  expect(outcomes).toEqual(NEVER_BOTH);
});

test.each(["nothing", "one of two locks"])(
  "a member that reported %s in one grace period is refused in the next (Edge 2, Recovery 3)",
  async (what) => {
    const { volume, x } = await held();
    const y = await volume.lock(A, Y);
    await volume.crash();
    if (what !== "nothing") await volume.report(A, [y], PART);
    await volume.wait(recoveryMs);
    expect((await volume.lock(OWN, X)).held).toBeDefined();

    await volume.crash();

    expect(await volume.report(A, [x, y])).toBe("refused");
  },
);

test.each([2, 3, 10])(
  "after %i crashes within grace periods complete, partial and absent members keep their locks (Edge 3, Recovery 4, Recovery 24)",
  async (count) => {
    const { volume, x } = await held(B, C);
    const [y, z] = [await volume.lock(B, Y), await volume.lock(C, 3)];
    for (let crash = 0; crash < count; crash++) {
      await volume.crash();
      await volume.report(A, [x]);
      await volume.report(B, [y], PART);
    }
    await volume.crash();

    expect([await volume.report(C, [z]), await volume.report(B, [y])]).toEqual(["accepted", "accepted"]);
    const free = await volume.lock(OWN, FREE);
    expect(free.held).toBeUndefined();
    expect(await volume.report(A, [x])).toBe("accepted");
    expect(free.held).toBeDefined();
    for (const range of [X, Y, 3]) expect((await volume.lock(OWN, range)).held).toBeUndefined();
  },
);

test("after a crash at any write that ends a grace period, an absent member has all its rights or none (Edge 4, Recovery 5)", async () => {
  const outcomes = await crashAtEachWrite(
    (volume) => volume.crash(),
    async (volume) => {
      const rival = await volume.lock(OWN, X);
      await volume.wait(recoveryMs);
      return rival;
    },
  );

  expect(outcomes).toEqual(NEVER_BOTH);
});

test("a member that was away may report to the next server, unless its lock has gone to another (Edge 5, Recovery 21)", async () => {
  const outcomes = await crashAtEachWrite(
    (volume) => {
      volume.silence(A);
      return volume.wait(memberTimeoutMs + 30);
    },
    (volume) => volume.lock(OWN, X),
  );

  expect(outcomes).toEqual(NEVER_BOTH);
});

test.each([
  ["lands", "refused"],
  ["never lands", "accepted"],
])(
  "while the write that ends a grace period hangs, nothing is granted or reported; it %s (Recovery 6)",
  async (end, later) => {
    const { volume, x } = await held();
    await volume.crash();
    await volume.report(A, [], PART);
    const rival = await volume.lock(OWN, X);
    const landing = Promise.withResolvers<void>();
    const { device } = volume.stage.world;
    const write = device.write.bind(device);
    device.write = (...request) => landing.promise.then(() => write(...request));
    await volume.wait(recoveryMs);

    expect(await volume.report(A, [x])).not.toBe("accepted");
    expect(rival.held).toBeUndefined();

    device.write = write;
    if (end === "lands") landing.resolve();
    await volume.wait(30);
    expect(rival.held !== undefined).toBe(end === "lands");
    await volume.crash();
    expect(await volume.report(A, [x])).toBe(later);
  },
);

test("a member that got a lock is recorded, wherever the server crashes (Edge 7, Recovery 7)", async () => {
  const outcomes = new Set<string>();
  for (let writeCount = 0, hasFailed = true; hasFailed; writeCount++) {
    const volume = await RecoveryStage.start([]);
    const device = volume.failAfter(writeCount);
    await volume.peer(A).ask(Command.join, JOIN);
    const x = await volume.lock(A, X);
    await volume.crash();
    outcomes.add(`granted ${x.held !== undefined}, recorded ${(await volume.members()).includes(A)}`);
    ({ hasFailed } = device);
  }

  expect(outcomes).toContain("granted true, recorded true");
  expect(outcomes).toContain("granted false, recorded false");
  expect(outcomes).not.toContain("granted true, recorded false");
});

test("a process that cannot be recorded gets no lock, others go on, and the want of space ends a courtesy (Y3, Recovery 8)", async () => {
  const volume = await RecoveryStage.start([A], 16 * MIB);
  volume.silence(A);
  await volume.wait(memberTimeoutMs + 30);
  expect(await volume.members()).toEqual([A]);
  let rid = 100n;

  while ((await volume.peer(rid).ask(Command.join, JOIN)) === 0) rid += 1n;

  expect((await volume.lock(rid, X)).held).toBeUndefined();
  expect((await volume.lock(OWN, X)).held).toBeDefined();
  expect(await volume.members()).not.toContain(A);
});

test("a restarted process is a new member, and gets its old lock only after the grace period (Edge 6, Recovery 9, Recovery 10)", async () => {
  const { volume, x } = await held();
  await volume.crash();

  expect(await volume.report(B, [x])).toBe("refused");
  expect(await volume.peer(B).ask(Command.join, JOIN)).toBe(0);
  const again = await volume.lock(B, X);
  expect(again.held).toBeUndefined();
  await volume.wait(recoveryMs);
  expect(again.held).toBeDefined();
});

test.each(["the same lock", "a stronger mode", "a wider range"])(
  "a member that reports %s against another one's report is evicted (Recovery 11)",
  async (what) => {
    const volume = await RecoveryStage.start([A, B]);
    const x = await volume.lock(A, X, what === "a stronger mode" ? "read" : "write");
    const { end } = rangeOf(what === "a wider range" ? Y : X);
    await volume.crash();
    await volume.report(A, [x]);

    await volume.report(B, [{ held: { start: rangeOf(X).start, end, mode: "write", writeSeq: 0n } }]);
    await volume.wait(memberTimeoutMs);

    expect(await volume.members()).toEqual([A]);
    expect((await volume.lock(OWN, X)).held).toBeUndefined();
    expect((await volume.lock(OWN, FREE)).held).toBeDefined();
  },
);

test.each([
  [-5, "accepted"],
  [1, "refused"],
])("a report %i ms after the end of the grace period is %s (Recovery 12)", async (lateMs, outcome) => {
  const { volume, x } = await held();
  const { clock } = volume.stage.world;
  const endMs = clock.now() + recoveryMs;
  await volume.crash();
  volume.peer(A);

  await volume.wait(endMs + lateMs - clock.now());

  expect(await volume.report(A, [x])).toBe(outcome);
});

test("a new lock is refused before the member's own report, and waits for the reports of the others (Recovery 13)", async () => {
  const { volume, x } = await held(B);
  await volume.crash();

  const early = await volume.lock(B, Y);
  await volume.report(B);
  const later = await volume.lock(B, Y);
  expect(later.held).toBeUndefined();
  await volume.report(A, [x]);

  expect([early.held, later.held?.mode]).toEqual([undefined, "write"]);
});

test("a complete report may be repeated, also at the next server, but adds no lock (Recovery 14)", async () => {
  const { volume, x } = await held();
  const y = await volume.lock(A, Y);
  await volume.crash();
  await volume.report(A, [x]);

  expect(await volume.report(A, [x, y])).toBe("accepted");
  expect((await volume.lock(OWN, Y)).held).toBeDefined();
  await volume.crash();
  expect(await volume.report(A, [x])).toBe("accepted");
});

test("when all members have left there is no grace period (Recovery 15)", async () => {
  const { volume } = await held();
  await volume.peer(A).ask(COMMAND_FAREWELL, FAREWELL);

  await volume.crash();

  expect((await volume.lock(OWN, X)).held).toBeDefined();
});

test("one of five stays absent: it is evicted at the deadline, and may join as a new member (Recovery 16)", async () => {
  const { volume, x } = await held(B, C, D);
  await volume.crash();
  for (const rid of [B, C, D]) await volume.report(rid);
  const rival = await volume.lock(B, X);

  await volume.wait(recoveryMs - 200);
  expect(rival.held).toBeUndefined();
  await volume.wait(100);

  expect(rival.held).toBeDefined();
  expect(await volume.report(A, [x])).toBe("refused");
  expect(await volume.peer(E).ask(Command.join, JOIN)).toBe(0);
  expect(await volume.members()).toEqual([B, C, D, E]);
});

test("a report that never ends prolongs the grace period up to recoveryMaxMs (Y7, Recovery 17)", async () => {
  const { volume, x } = await held();
  const { clock } = volume.stage.world;
  const sinceMs = clock.now();
  await volume.crash();
  const rival = await volume.lock(OWN, X);

  while ((await volume.report(A, [x], PART)) === "accepted") await volume.wait(300);

  expect(clock.now() - sinceMs).toBeCloseTo(recoveryMaxMsOf(DEFAULT_MEMBER_TIMING), -3);
  expect(rival.held).toBeDefined();
});

test("reports of strangers and of present members do not prolong the grace period (Y7)", async () => {
  const { volume } = await held();
  await volume.crash();
  await volume.wait(recoveryMs - 100);

  await volume.report(B);
  await volume.report(OWN);

  expect((await volume.lock(OWN, X)).held).toBeDefined();
});

test("a server that has a successor grants nothing, although it was never told (Recovery 18)", async () => {
  const { volume } = await held();
  await volume.stage.world.elect(B);

  expect((await volume.lock(A, Y)).held).toBeUndefined();
  expect(volume.role.isEnded).toBe(true);
});

test.each([1, -1])(
  "two elections within a second, and a wall clock that jumps by %i year, change nothing (Recovery 19)",
  async (years) => {
    const { volume, x } = await held(B);
    const { clock } = volume.stage.world;
    await volume.crash();
    await volume.crash();
    const wallMs = clock.wallMs() + years * 365 * 86_400_000;
    Object.assign(clock, { wallMs: () => wallMs });

    await volume.wait(recoveryMs / 4);
    expect(await volume.report(A, [x])).toBe("accepted");
    await volume.wait(recoveryMs);

    expect(await volume.members()).toEqual([A]);
  },
);

test("a member that an operator has fenced is refused by the next server (Recovery 23)", async () => {
  const { volume, x } = await held();
  const fence = FenceRequest.encode({ rid: A, isForced: true, operator: "ada" });
  await volume.peer(OWN).ask(Command.fence, fence);
  expect(await volume.peer(A).ask(Command.renew)).toBe(Refusal.evicted);
  await volume.wait(memberTimeoutMs);

  await volume.crash();

  expect(await volume.report(A, [x])).toBe("refused");
});

test.each([Infinity, 1])(
  "members keep their locks when a server resigns with %d writes left (Recovery 25)",
  async (writeCount) => {
    const { volume, x } = await held();
    volume.failAfter(writeCount);
    const [{ status }] = await Promise.allSettled([volume.role.resign()]);
    await volume.crash();

    expect(status).toBe(writeCount === 1 ? "rejected" : "fulfilled");
    expect(await volume.report(A, [x])).toBe("accepted");
    expect((await volume.lock(OWN, FREE)).held).toBeDefined();
    expect((await volume.lock(OWN, X)).held).toBeUndefined();
  },
);

test("a crowd with 100 locks each that takes twice recoveryMs to report loses nobody, and needs no commit (Y7, Recovery 26)", async () => {
  const crowd = Array.from({ length: 40 }, (_, index) => BigInt(100 + index));
  const locks = Array.from({ length: 100 }, (_, index) => rangeOf(index)).map(({ start, end }) => ({
    start,
    end,
    mode: "read" as const,
    writeSeq: 0n,
  }));
  const report = ReclaimRequest.encode({ locks, isLast: true });
  const volume = await RecoveryStage.start(crowd, 256 * MIB);
  await volume.crash();
  for (const rid of crowd) volume.peer(rid);
  const free = await volume.lock(OWN, FREE);
  const { device } = volume.stage.world;
  const { writeCount } = device;

  for (const rid of crowd) {
    await volume.wait(20);
    expect(free.held).toBeUndefined();
    expect(await volume.peer(rid).ask(Command.reclaim, report)).toBe(0);
  }

  expect(free.held).toBeDefined();
  expect(device.writeCount).toBe(writeCount);
  expect(await volume.members()).toEqual(crowd);
});

test.each([1, 2, 3, 4, 5, 6])(
  "in any order of events, a report is accepted only if its lock was not granted since (seed %i) (Recovery 28)",
  async (seed) => {
    const random = new SeededRandom(seed);
    const below = (count: number): number => Number(random.u64() % BigInt(count));
    const members = [A, B, C, D, E];
    const volume = await RecoveryStage.start(members);
    const asked = new Map<bigint, Asked>();
    const rangeFor = (rid: bigint): number => Number(rid % 2n);
    const tokenOf = (rid: bigint): bigint => asked.get(rid)?.held?.writeSeq ?? 0n;
    const stale: bigint[] = [];
    for (const rid of [A, B]) asked.set(rid, await volume.lock(rid, rangeFor(rid)));

    for (let step = 0; step < 40; step++) {
      const rid = members[below(members.length)] ?? A;
      const dice = below(10);
      if (dice === 0) await volume.crash();
      else if (dice === 1) await volume.wait(below(2 * memberTimeoutMs));
      else if (dice < 4) volume.silence(rid);
      else if ((await volume.report(rid, [asked.get(rid) ?? {}])) !== "accepted") continue;
      else if (!asked.has(rid)) asked.set(rid, await volume.lock(rid, rangeFor(rid)));
      else if (tokenOf(rid) > 0n)
        stale.push(
          ...members.filter((other) => rangeFor(other) === rangeFor(rid) && tokenOf(other) > tokenOf(rid)),
        );
    }

    expect(stale).toEqual([]);
    expect(tokenOf(A)).toBeGreaterThan(0n);
  },
);

test("on a volume with the most members, a new one takes the place of one that is away (Y4)", async () => {
  const { volume, x } = await held();
  const { committer, trees } = (await ServerRig.start(volume.stage.world, OWN)).server;
  const record = await trees.members.get(A);
  if (record === undefined) throw new Error("it never joined");
  const others = Array.from({ length: MEMBERS_MAX - 2 }, (_, index) => BigInt(100 + index));
  await Promise.all(others.map((rid) => committer.mutate(({ members }) => members.put(rid, record))));
  await volume.crash();
  await volume.report(A, [x]);
  expect(await volume.peer(B).ask(Command.join, JOIN)).toBe(Refusal.tooManyMembers);
  volume.silence(A);
  await volume.wait(memberTimeoutMs + 30);

  expect(await volume.peer(B).ask(Command.join, JOIN)).toBe(0);

  expect(await volume.peer(C).ask(Command.join, JOIN)).toBe(Refusal.tooManyMembers);
  expect(await volume.members()).not.toContain(A);
});

test("the journals of a crowd that is evicted at once are not all in memory together", async () => {
  const crowd = Array.from({ length: REPLAYS_MAX + 3 }, (_, index) => BigInt(100 + index));
  const volume = await RecoveryStage.start(crowd, 64 * MIB);
  const replies = Promise.all(crowd.map((rid) => volume.peer(rid).session.request(Command.join, JOIN)));
  await volume.wait(30);
  const unread = new Set((await replies).map((reply) => JoinReply.decode(reply).journal[0]?.start));
  await volume.crash();
  const reading = Promise.withResolvers<void>();
  volume.stage.world.device.onRead = (block) => (unread.delete(block) ? reading.promise : undefined);

  await volume.wait(recoveryMs + 30);
  expect(unread.size).toBe(3);

  reading.resolve();
  await volume.wait(30);
  expect(await volume.members()).toEqual([]);
});
