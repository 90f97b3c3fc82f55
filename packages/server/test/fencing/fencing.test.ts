import { FencingRig } from "../world/index.ts";
import { processOf, TestAgent, TestProcesses } from "@holdfast/memory-ports";
import { NO_EVIDENCE, NO_PROCESS } from "@holdfast/volume/internal";
import { expect, test } from "vitest";

const DEAD = 11n;

async function ownerOf(
  rig: FencingRig,
  rid = DEAD,
): ReturnType<typeof rig.server.server.trees.members.owner> {
  return rig.server.server.trees.members.owner(rid);
}

test("what a dead member could write to stays in quarantine while nothing confirms its end (B4)", async () => {
  const rig = await FencingRig.start();
  await rig.loses(DEAD);
  const { quarantined } = rig;

  await rig.pass(600_000);

  expect(quarantined).toBeGreaterThan(100);
  expect(rig.quarantined).toBe(quarantined);
  expect(await ownerOf(rig)).toMatchObject({ name: "m11", address: "memory:11", evidence: NO_EVIDENCE });
  expect(await rig.audit()).toEqual([]);
  expect(rig.world.clock.timersCount).toBe(0);
});

test("a member that joins and dies while old sockets are removed keeps the socket that proves its end", async () => {
  const [late, stranger] = [12n, 13n];
  const slowFolder = Promise.withResolvers<void>();
  const removed: bigint[] = [];
  let isSlow = false;
  const rig = await FencingRig.start(undefined, 1n, {
    sockets: {
      listen: async () => undefined,
      addressOf: async () => undefined,
      async tidy(isNeeded, isNeededNow) {
        if (!isSlow) return;
        await slowFolder.promise;
        for (const rid of [late, stranger])
          if (!isNeeded(rid) && !(await isNeededNow?.(rid))) removed.push(rid);
      },
    },
  });
  await rig.loses(DEAD);
  isSlow = true;
  const confirmed = rig.fencing.confirm(DEAD, rig.fencing.evidence("operator", "ada"));
  await rig.pass(1000);

  await rig.loses(late);
  slowFolder.resolve();
  await confirmed;

  expect(removed).toEqual([stranger]);
});

test("named locks do not wait out the lease of a dead member because the socket that proves its end was removed", async () => {
  let isKept: boolean | undefined;
  const rig = await FencingRig.start(undefined, 1n, {
    sockets: {
      listen: async () => undefined,
      addressOf: async () => undefined,
      tidy: async (isNeeded) => void (isKept = isNeeded(DEAD)),
    },
  });
  await rig.loses(DEAD);
  const lease = { leaseMs: 120_000, name: "m11", process: NO_PROCESS };
  await rig.server.server.trees.members.putLease(DEAD, lease);

  await rig.fencing.confirm(DEAD, rig.fencing.evidence("operator", "ada"));

  expect([await ownerOf(rig), isKept]).toEqual([undefined, true]);
});

test("once its end is confirmed all of it is free, and its owner forgotten (B4)", async () => {
  const rig = await FencingRig.start();
  const { freeBlocks } = rig.server.server.trees.free;
  await rig.loses(DEAD);

  const isOwner = await rig.fencing.confirm(DEAD, rig.fencing.evidence("operator", "ada"));

  expect(isOwner).toBe(true);
  expect(rig.quarantined).toBe(0);
  expect(rig.server.server.trees.free.freeBlocks).toBe(freeBlocks);
  expect(await ownerOf(rig)).toBeUndefined();
  expect(await rig.audit()).toEqual([]);
  expect(rig.server.events).toContain("quarantine.released");
});

test("evidence has a source, a kind and a time, and is committed before the first block comes back (B7)", async () => {
  const rig = await FencingRig.start();
  await rig.loses(DEAD);
  const { trees, committer } = rig.server.server;
  const seen: unknown[] = [];
  const release = rig.fencing.confirm(DEAD, rig.fencing.evidence("operator", "ada"));
  const { quarantined } = rig;
  // The change that follows the evidence.
  seen.push(
    await committer.mutate(async () => [(await trees.members.owner(DEAD))?.evidence, rig.quarantined]),
  );

  await release;

  const atMs = BigInt(Math.floor(rig.world.clock.wallMs()));
  expect(seen).toEqual([[{ kind: "operator", by: "ada", atMs }, quarantined]]);
});

test("a member whose end is confirmed twice is released once (B7)", async () => {
  const rig = await FencingRig.start();
  await rig.loses(DEAD);
  const { freeBlocks } = rig.server.server.trees.free;
  const { quarantined } = rig;
  const evidence = rig.fencing.evidence("operator", "ada");

  const outcomes = [
    await Promise.all([rig.fencing.confirm(DEAD, evidence), rig.fencing.confirm(DEAD, evidence)]),
    await rig.fencing.confirm(DEAD, evidence),
  ];

  expect(outcomes).toEqual([[true, true], false]);
  expect(rig.server.server.trees.free.freeBlocks).toBe(freeBlocks + quarantined);
  expect(rig.server.events.filter((event) => event === "quarantine.released")).toHaveLength(1);
});

test("a member that is not evicted yet keeps its blocks, whatever is said of it (B7)", async () => {
  const rig = await FencingRig.start();
  await rig.server.join(DEAD);
  await rig.server.take(DEAD, 50);

  const isOwner = await rig.fencing.confirm(DEAD, rig.fencing.evidence("operator", "ada"));

  expect(isOwner).toBe(false);
  expect(await rig.server.server.trees.members.grants(DEAD)).toHaveLength(1);
});

test("a dead process of this host is found without anybody's help, also when it was only frozen at first", async () => {
  const processes = new TestProcesses();
  const rig = await FencingRig.start(undefined, 1n, { processes });
  await rig.loses(DEAD, processOf(11));
  await rig.pass(5000);
  expect(rig.quarantined).toBeGreaterThan(0);

  processes.gone.add(11);
  await rig.pass(10_000);

  expect(rig.quarantined).toBe(0);
  expect(rig.world.clock.timersCount).toBe(0);
});

test.each([
  ["that says nothing of itself", { bootId: "" }],
  ["that writes over a network", { isDeviceLocal: false }],
])("silence is no evidence: nobody even looks for a process %s", async (_, difference) => {
  const processes = new TestProcesses();
  processes.gone.add(11);
  const rig = await FencingRig.start(undefined, 1n, { processes });

  await rig.loses(DEAD, processOf(11, difference));
  await rig.pass(60_000);

  expect(processes.looks).toBe(0);
  expect(rig.quarantined).toBeGreaterThan(0);
});

test("the fence agent is told which member to fence, and its confirmation releases the blocks", async () => {
  const agent = new TestAgent();
  const rig = await FencingRig.start(undefined, 1n, { agent });
  await rig.loses(DEAD, processOf(11, { bootId: "boot-2", hostName: "host-2" }));
  await rig.pass();

  agent.answer(true);
  await rig.pass();

  expect(agent.asked).toMatchObject([
    { rid: DEAD, address: "memory:11", process: { hostName: "host-2", pid: 11 } },
  ]);
  expect(rig.quarantined).toBe(0);
});

test("an agent that fails is asked again, later each time, and told of", async () => {
  const agent = new TestAgent();
  const rig = await FencingRig.start(undefined, 1n, { agent });
  await rig.loses(DEAD);
  const askedAtMs: number[] = [];
  for (let count = 1; count <= 14; count += 1) {
    while (agent.asked.length < count) await rig.pass(100);
    askedAtMs.push(rig.world.clock.now());
    agent.answer(false);
    await rig.pass();
  }

  const waits = askedAtMs.map((ms, index) => ms - (askedAtMs[index - 1] ?? ms)).slice(1);

  expect(waits.every((ms, index) => ms + 200 >= (waits[index - 1] ?? 0))).toBe(true);
  expect(waits.at(-1)).toBeGreaterThan(295_000);
  expect(waits.at(-1)).toBeLessThan(305_000);
  expect(rig.server.events.filter((event) => event === "fence.not-confirmed")).toHaveLength(14);
  expect(rig.fencing.problemOf(DEAD)).toBe("said so");
  expect(rig.quarantined).toBeGreaterThan(0);
  rig.fencing.close();
});

test("an agent that answers for another member confirms nothing", async () => {
  const agent = new TestAgent();
  const rig = await FencingRig.start(undefined, 1n, { agent });
  await rig.loses(DEAD);
  await rig.loses(12n);
  await rig.pass();

  agent.answer(true, 12n);
  await rig.pass();

  expect((await ownerOf(rig))?.evidence.kind).toBe("none");
  expect((await ownerOf(rig, 12n))?.evidence.kind).toBe("none");
  expect(rig.fencing.problemOf(DEAD)).toContain("it answered for 000000000000000c");
  rig.fencing.close();
});

test("an agent that hangs has one question of each member, keeps nobody waiting, and ends with the reign", async () => {
  const agent = new TestAgent();
  const rig = await FencingRig.start(undefined, 1n, { agent });
  for (let rid = DEAD; rid < DEAD + 6n; rid += 1n) await rig.loses(rid, processOf(Number(rid)), 10);
  for (let count = 0; count < 3; count += 1) for (let rid = DEAD; rid < 17n; rid += 1n) rig.fencing.look(rid);
  await rig.pass(30_000);

  expect(agent.asked.map(({ rid }) => rid)).toEqual([11n, 12n, 13n, 14n]);
  expect((await rig.server.take(1n, 5)).lengthBlocks).toBe(64);
  rig.fencing.close();
  await rig.pass(600_000);
  expect(agent.cancelled).toEqual([11n, 12n, 13n, 14n]);
  expect(agent.asked).toHaveLength(4);
  expect(rig.fatal).toEqual([]);
});

test("a member that had to wait for its turn with the agent is asked about as soon as there is one", async () => {
  const agent = new TestAgent();
  const rig = await FencingRig.start(undefined, 1n, { agent });
  for (let rid = DEAD; rid < DEAD + 5n; rid += 1n) await rig.loses(rid, processOf(Number(rid)), 10);
  await rig.pass(60_000);
  expect(agent.asked).toHaveLength(4);

  agent.answer(false);
  await rig.pass(600);

  expect(agent.asked.map(({ rid }) => rid)).toContain(DEAD + 4n);
  rig.fencing.close();
});

test("an operator need not wait for an agent that hangs", async () => {
  const agent = new TestAgent();
  const rig = await FencingRig.start(undefined, 1n, { agent });
  await rig.loses(DEAD);
  await rig.pass();

  await rig.fencing.confirm(DEAD, rig.fencing.evidence("operator", "ada"));
  agent.answer(true);
  await rig.pass(600_000);

  expect(rig.quarantined).toBe(0);
  expect(agent.asked).toHaveLength(1);
  expect(rig.fatal).toEqual([]);
});
