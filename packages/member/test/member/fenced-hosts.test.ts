/*
 * Which hosts a fence agent is asked to cut off (B11). No process is ever seen to end, as on a network device.
 */
import type { Fence, FenceTarget } from "@holdfast/environment";
import { processOf, TestAgent, TestProcesses } from "@holdfast/memory-ports";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, type TestOptions } from "../world/member-world.ts";

const without = await importMutants<{ MemberWorld: typeof MemberWorld }>(
  new URL("../world/member-world.ts", import.meta.url),
  ["living-boot-is-spared", "awaited-boot-is-spared"],
);

function on(hostName: string, bootId = `${hostName}-boot-1`): TestOptions {
  return {
    processes: new TestProcesses(processOf(1, { hostName, bootId })),
    machineId: `${hostName}-machine`,
  };
}

/** Kills a member, and has it evicted for the lock that it holds. */
async function crash(world: MemberWorld, dead: TestMember, survivor: TestMember): Promise<void> {
  await world.finish(dead.member.dataset().then((items) => items.put("k", "1")));
  dead.host.kill();
  await world.finish(survivor.member.dataset().then((items) => items.put("k", "2")));
  await world.clock.advance(3000);
}

/** The agent of a server on host a, after a member has died beside a living one. */
async function afterCrash(
  world: MemberWorld,
  { dead, living }: { readonly dead: TestOptions; readonly living: TestOptions },
): Promise<TestAgent> {
  const fenceAgent = new TestAgent("host");
  const server = await world.open({ ...on("a"), fenceAgent });
  await world.open(living);
  await crash(world, await world.open(dead), server);
  return fenceAgent;
}

/** The agent of a new server, while the member that lives beside a dead one is late with its report. */
async function afterFailOver(world: MemberWorld): Promise<TestAgent> {
  const [fenceAgent, loop] = [new TestAgent("host"), new EventLoop()];
  const first = await world.open(on("a"));
  const next = await world.open({ ...on("c"), fenceAgent });
  await world.open({ ...on("b"), loop, listenAddress: undefined });
  await crash(world, await world.open(on("b")), first);
  loop.block();
  const closing = first.member.close();
  await world.until(() => next.member.report().isServing);
  await world.clock.advance(100);
  await loop.unblock();
  await world.finish(closing);
  await world.clock.advance(3000);
  return fenceAgent;
}

test.each([
  ["the server's own boot", { dead: on("a"), living: on("b") }],
  ["the boot of another member", { dead: on("b"), living: on("b") }],
  ["a container beside a member", { dead: on("container", "b-boot-1"), living: on("b") }],
  ["an unknown boot of a member's host", { dead: on("b", ""), living: on("b") }],
])("the agent is not asked about %s (B11)", async (_, members) => {
  expect((await afterCrash(await MemberWorld.format(), members)).asked).toEqual([]);
});

test("without that rule it is asked to cut off the server's host", async () => {
  const world = await without("living-boot-is-spared").MemberWorld.format();

  expect((await afterCrash(world, { dead: on("a"), living: on("b") })).asked).toHaveLength(1);
});

test("a new server waits for the members of a host before it decides about that host (B11)", async () => {
  expect((await afterFailOver(await MemberWorld.format())).asked).toEqual([]);
});

test("without that rule it has a healthy host cut off", async () => {
  const world = await without("awaited-boot-is-spared").MemberWorld.format();

  expect((await afterFailOver(world)).asked).toHaveLength(1);
});

test.each([
  ["a host that has restarted", on("b", "b-boot-2"), "b-boot-2"],
  ["a host without a living member", on("c"), ""],
  ["a host whose name another machine has", { ...on("b", "b-boot-2"), machineId: "other" }, ""],
])("the agent is told the machine and the boots of %s", async (_, living, currentBootId) => {
  const { asked } = await afterCrash(await MemberWorld.format(), { dead: on("b"), living });

  expect(asked).toMatchObject([{ machineId: "b-machine", process: { bootId: "b-boot-1" }, currentBootId }]);
});

test("the status says why a host is spared, and the agent is asked once no member lives there", async () => {
  const [world, fenceAgent] = [await MemberWorld.format(), new TestAgent("host")];
  const server = await world.open({ ...on("a"), fenceAgent });
  const [living, dead] = [await world.open(on("b")), await world.open(on("b"))];
  await crash(world, dead, server);
  const { quarantine, fenceFailure } = await world.finish(server.member.status());

  await world.close(living);
  await world.until(() => fenceAgent.asked.length > 0);

  expect(quarantine).toMatchObject([{ problem: "not run, because a member lives on that host" }]);
  expect(fenceFailure).toBeUndefined();
  expect(server.host.events.filter((event) => event === "fence.host-in-use")).toHaveLength(1);
  expect(fenceAgent.asked).toMatchObject([{ rid: dead.member.rid }]);
});

test.each([
  ["spares a living host is no failure", { isSpared: true, detail: "it lives" }, undefined],
  ["fails is named", { detail: "no route" }, "no route"],
  ["fails with a long text does not break it", { detail: "🔥".repeat(200) }, `${"🔥".repeat(127)}\uFFFD`],
])("in the status, an agent that %s", async (_, said, failure) => {
  const world = await MemberWorld.format();
  let askedCount = 0;
  const fence = ({ rid }: FenceTarget): Fence => {
    askedCount += 1;
    return { answer: Promise.resolve({ rid, isConfirmed: false, ...said }), cancel: () => {} };
  };
  const server = await world.open({ ...on("a"), fenceAgent: { fence } });
  await crash(world, await world.open(on("b")), server);
  await world.until(() => askedCount > 2);

  const { fenceFailure } = await world.finish(server.member.status());

  expect(fenceFailure).toBe(failure);
  expect(server.host.events.includes("fence.not-confirmed")).toBe(failure !== undefined);
});

test("an agent that cuts off single processes is asked about the server's own boot", async () => {
  const [world, fenceAgent] = [await MemberWorld.format(), new TestAgent("process")];
  const server = await world.open({ ...on("a"), fenceAgent });

  await crash(world, await world.open(on("a")), server);

  expect(fenceAgent.asked).toMatchObject([{ machineId: "a-machine", currentBootId: "" }]);
});
