import { LOCK_REFUSALS, NAMED_LOCK_COMMANDS } from "@holdfast/lock-protocol/internal";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { holdTogether, NamedWorld } from "./named-world.ts";

const HELD = { isHeld: true };
const SHARED = { mode: "shared" } as const;

function pair() {
  const world = new NamedWorld();
  const [ada, bob] = [world.client("ada"), world.client("bob")];
  return { world, ada, bob, a: ada.locks, b: bob.locks };
}

test("callers of one process exclude each other, and are served in order with rising tokens (K1, K2)", async () => {
  const { a } = pair();
  const seen: string[] = [];

  await Promise.all(
    ["p", "q"].map(async (task) => {
      const lock = await a.lock("x");
      seen.push(`${task} ${lock.token & 0xffn}`);
      await a.locks();
      seen.push(`${task} done`);
      await lock[Symbol.asyncDispose]();
    }),
  );

  expect(seen).toEqual(["p 1", "p done", "q 2", "q done"]);
});

test("shared callers do not overtake an exclusive waiter, and go on when it gives up (K1)", async () => {
  const { world, a, b } = pair();
  await Promise.all([a.lock("x", SHARED), b.lock("x", SHARED)]);
  const writer = b.lock("x", { timeoutMs: 100 });
  const reader = a.lock("x", SHARED);

  expect(await a.tryLock("x", SHARED)).toBeUndefined();
  expect(await world.after(99, reader)).toBe("waits");
  expect(await world.after(1, writer)).toMatchObject({ code: "ERR_HOLDFAST_LOCK_TIMEOUT" });
  expect(await reader).toMatchObject(HELD);
});

test("a call whose time ends in a pause asks once more, and does not wait again", async () => {
  const { world, bob, a, b } = pair();
  await a.lock("x");
  bob.lateMs = 60;

  const call = b.lock("x", { timeoutMs: 100 });

  expect(await world.after(159, call)).toBe("waits");
  expect(await world.after(1, call)).toMatchObject({ code: "ERR_HOLDFAST_LOCK_TIMEOUT" });
});

test("a grant that crosses its cancellation is given back", async () => {
  const { a, b } = pair();
  await a.lock("other");
  const cancel = new AbortController();
  const call = a.lock("x", { signal: cancel.signal });

  cancel.abort();

  await expect(call).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  expect(await b.tryLock("x")).toMatchObject(HELD);
});

test("the caller's signal ends a leadership, but not a lock", async () => {
  const { a, b } = pair();
  const stop = new AbortController();
  const [leader, lock] = [
    await a.leader("x", { signal: stop.signal }),
    await a.lock("y", { signal: stop.signal }),
  ];

  stop.abort();

  expect(await b.leader("x")).toMatchObject(HELD);
  expect([leader.signal.reason.code, lock.isHeld]).toEqual(["ERR_HOLDFAST_LOCK_RELEASED", true]);
});

test("the signal of a holder that is cut off aborts a fifth of a lease before the next grant (K3)", async () => {
  const { world, ada, a, b } = pair();
  const { signal } = await a.lock("x");
  ada.server = undefined;
  const next = b.lock("x");

  await world.after(800, next);

  expect(signal.reason).toMatchObject({ code: "ERR_HOLDFAST_LOCK_LOST" });
  expect(await world.after(200, next)).toBe("waits");
  expect(await world.after(20, next)).toMatchObject(HELD);
});

test("a holder that was suspended knows of its loss before any timer, and can lock again (K3)", async () => {
  const { world, ada, a } = pair();
  const lock = await a.lock("x");

  ada.suspendedMs = 2000;

  expect(lock.signal.aborted).toBe(true);
  expect(await world.after(1, a.lock("x"))).toMatchObject(HELD);
});

test("a release and a try end without a server", async () => {
  const { world, ada, a } = pair();
  const lock = await a.lock("x");
  ada.server = undefined;

  expect(await world.after(800, lock.release())).toBeUndefined();
  expect(String(await world.after(2000, a.tryLock("x")))).toContain("no server has answered");
});

test("a session that is full for a moment loses neither a lease nor a release", async () => {
  const { world, ada, a, b } = pair();
  const [kept, released] = [await a.lock("x"), await a.lock("y")];

  ada.isFull = true;
  await world.after(300, released.release());
  ada.isFull = false;

  expect(await world.after(1000, b.lock("y"))).toMatchObject(HELD);
  expect(kept.isHeld).toBe(true);
});

const without = await importMutants<{ holdTogether: typeof holdTogether }>(
  new URL("named-world.ts", import.meta.url),
  ["name-renewal-checks", "name-expiry-checks"],
);

test.each([
  ["K4", "waiter", "name-renewal-checks"],
  ["K6", "holder", "name-expiry-checks"],
] as const)(
  "%s: a superseded server makes no second holder when the %s has moved on",
  async (_, mover, rule) => {
    const mutant = without(rule);

    expect([await holdTogether(mover), await mutant.holdTogether(mover)]).toEqual([false, true]);
  },
);

test("many long names are reported in parts, listed in part, and released at once (K5)", async () => {
  const { world, ada, bob, a, b } = pair();
  const names = Array.from({ length: 1100 }, (_, index) => String(index).padEnd(1024, "."));
  const held = await Promise.all(names.map((name) => a.lock(name)));
  world.elect();
  bob.follow();
  const tried = b.tryLock(names.at(-1) ?? "");
  expect(await world.after(100, b.locks())).toMatchObject({ recoveryMs: 1010 });

  ada.follow();

  expect(await tried).toBeUndefined();
  const { locks, omittedCount } = await b.locks();
  expect([locks.length < 700, locks.length + omittedCount]).toEqual([true, 1100]);
  await Promise.all(held.map((lock) => lock.release()));
  expect((await b.locks()).locks).toEqual([]);
});

test("a server without a store waits for the longest lease, and takes reports meanwhile (K5)", async () => {
  const { world, ada, a } = pair();
  await a.lock("x");
  world.electWithoutStore({ leaseMaxMs: 1000 });
  ada.follow();
  const free = a.lock("y");

  expect(await world.after(1000, free)).toBe("waits");
  expect(await world.after(20, free)).toMatchObject(HELD);
  expect(await a.tryLock("x")).toBeUndefined();
});

test("an idle client gives up its lease, and takes a new one with its next lock", async () => {
  const { world, a } = pair();
  await (await a.lock("x")).release();

  await world.clock.advance(3200);

  expect(world.leases.size).toBe(0);
  expect(await a.lock("x")).toMatchObject(HELD);
  expect(world.leases.size).toBe(1);
});

test("the call that closes a cycle is refused with that cycle, and the others go on (K8)", async () => {
  const { world, a, b } = pair();
  const [x, y, z] = [await a.lock("x"), await b.lock("y", SHARED), await a.lock("z")];
  void a.lock("y", { holding: [x] });
  const second = b.lock("z", { holding: "all" });

  await expect(a.lock("x", { holding: [z.token] })).rejects.toThrow(
    'deadlock: ada holds "z" and waits for "x"; ada holds "x" and waits for "y"; bob holds "y" and waits for "z"',
  );
  await expect(b.lock("y", { holding: [y] })).rejects.toMatchObject({
    cycle: [{ holds: "y", waitsFor: "y" }],
  });
  await z.release();
  expect(await world.after(0, second)).toMatchObject(HELD);
});

test("independent tasks that wait crosswise are not refused, but the list and a time-out name the cycle (K8)", async () => {
  const { world, a, b } = pair();
  const [x] = [await a.lock("x"), await b.lock("y")];
  const [first, second] = [a.lock("y", { timeoutMs: 2000 }), b.lock("x")];

  expect(await world.after(1500, Promise.race([first, second]))).toBe("waits");
  expect((await a.locks()).cycles).toMatchObject([{ steps: [{ member: "ada" }, { member: "bob" }] }]);
  expect(String(await world.after(500, first))).toContain(
    'may be a deadlock: ada holds "x" and waits for "y"',
  );
  await x.release();
  expect(await second).toMatchObject(HELD);
});

test("locks do not exhaust the server's heap, however long their names and lists of held locks are", async () => {
  const { locks } = new NamedWorld({ tableBytesMax: 5000 }).client("ada");
  const long = await Promise.all(["a", "b", "c"].map((letter) => locks.lock(letter.repeat(1024))));
  await expect(locks.lock("x")).rejects.toThrow("table is full");
  for (const lock of long) await lock.release();

  const first = await locks.lock("x");
  const holding = await locks.lock("y", { holding: Array.from({ length: 100 }, () => first) });
  await expect(locks.lock("z")).rejects.toThrow("table is full");
  await holding.release();

  await Promise.all(["1", "2", "3", "4", "5", "6"].map((name) => locks.lock(name)));
  await expect(locks.lock("z")).rejects.toThrow("table is full");
});

test("reported locks do not exhaust the heap of a smaller successor: their holder stops before another gets them", async () => {
  const world = new NamedWorld();
  const [ada, bob] = [world.client("ada"), world.client("bob")];
  const lost = await Promise.all(["1", "2", "3", "4", "5"].map((name) => ada.locks.lock(name)));
  const kept = await bob.locks.lock("x");
  world.elect({ tableBytesMax: 1500 });
  ada.follow();
  bob.follow();

  const next = bob.locks.lock("1");
  expect(await world.after(150, next)).toBe("waits");
  expect(lost.filter(({ signal }) => !signal.aborted)).toEqual([]);
  expect(await world.after(100, next)).toMatchObject(HELD);
  expect(kept.isHeld).toBe(true);
});

test("what exceeds a limit is refused at once", async () => {
  const world = new NamedWorld({ claimsMax: 1 });
  const [{ locks }, away] = [world.client("ada"), world.client("bob")];
  const lock = await locks.lock("x");
  away.server = undefined;
  for (let count = 0; count < 10_000; count += 1) void away.locks.lock("x");

  await expect(away.locks.lock("x")).rejects.toThrow("may wait for 10000");
  await expect(locks.lock("y")).rejects.toThrow("table is full");
  await expect(locks.lock("")).rejects.toThrow("1 to 1024 bytes, not 0");
  await expect(locks.lock("é".repeat(513))).rejects.toThrow("not 1026");
  await expect(locks.lock("y", { holding: Array.from({ length: 1025 }, () => lock) })).rejects.toThrow(
    "at most 1024",
  );
  await expect(world.client("eve").locks.lock("y", { holding: [lock] })).rejects.toThrow("another volume");
  await expect(world.client("eve", 5001).locks.lock("y")).rejects.toThrow("leaseMaxMs");
  world.hasSpace = false;
  await expect(world.client("eve").locks.lock("y")).rejects.toThrow("no space");
});

test("a malformed request is refused and changes nothing", async () => {
  const { ada, a, b } = pair();
  await a.lock("x");
  const { reportNames, claimName: acquisitionName, releaseNames, listNames } = NAMED_LOCK_COMMANDS;
  const commands = [reportNames, acquisitionName, releaseNames, listNames, 99];
  const errors: number[] = [];

  for (const command of commands)
    ada.server?.handle(1n, command, Uint8Array.of(1, 2), (error) => errors.push(error));

  expect(errors).toEqual(commands.map(() => LOCK_REFUSALS.malformed));
  expect(await b.tryLock("x")).toBeUndefined();
});
