/* A process that is paused on the server's host needs no operator, and nothing says that it does. */
import type { Processes } from "@holdfast/environment";
import { processOf } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import type { MemberTiming } from "../../src/index.ts";
import { MemberWorld, type TestMember } from "../world/member-world.ts";
import { USUAL } from "./mixed-times.ts";

const LONG: MemberTiming = {
  ...USUAL,
  leaseMs: 20_000,
  ownLeaseMs: 20_000,
  recoveryMs: 30_000,
  memberTimeoutMs: 50_000,
};

/** The server cannot see the end of a process in another namespace by itself, so only the kernel's answer tells that it lives. */
async function stage(): Promise<{
  world: MemberWorld;
  server: TestMember;
  stopped: Set<number>;
  silence: (pid: number, timing?: MemberTiming) => Promise<void>;
}> {
  const world = await MemberWorld.format();
  const stopped = new Set<number>();
  const processesOf = (pid: number): Processes => ({
    own: processOf(pid, { namespace: BigInt(pid) }),
    isGone: () => Promise.resolve(false),
    activityOf: (process) => (stopped.has(process.pid) ? { state: "stopped", ranMs: 0 } : undefined),
  });
  const server = await world.open({ processes: processesOf(1) });
  const silence = async (pid: number, timing = USUAL): Promise<void> => {
    const { member, host } = await world.open({ processes: processesOf(pid), timing });
    await world.finish(member.dataset().then((main) => main.put("k", "1")));
    stopped.add(pid);
    host.kill();
  };
  return { world, server, stopped, silence };
}

test("a call that gives up behind a paused process of this host does not advise a fence", async () => {
  const { world, server, silence } = await stage();
  await silence(2, LONG);
  const giveUp = new AbortController();
  const main = await world.finish(server.member.dataset());
  const refusal = main.get("k", { signal: giveUp.signal }).catch(String);

  await world.clock.advance(3000);
  giveUp.abort();

  expect(await world.finish(refusal)).toMatch(/waits up to \d+ s .* lives on the server's host/);
  expect(await refusal).not.toContain("holdfast fence");
  expect(await world.finish(server.member.status())).toMatchObject({
    longWait: { livesHere: true },
    members: expect.arrayContaining([expect.objectContaining({ isConnected: false, livesHere: true })]),
  });
});

test("the blocks of paused processes raise no alarm, until one has ended without proof", async () => {
  const { world, server, stopped, silence } = await stage();
  const main = await world.finish(server.member.dataset());
  const alarms = (): readonly unknown[] =>
    server.host.events.filter((event) => /^quarantine\.(alarm|lasts)$/.test(event ?? ""));
  let status = await world.finish(server.member.status());
  for (let pid = 2; 8n * status.quarantinedBlocks < status.totalBlocks; pid += 1) {
    await silence(pid);
    await world.finish(main.get("k"));
    status = await world.finish(server.member.status());
  }
  const put = async (): Promise<never> => {
    for (let key = 0; ; key += 1) await main.put(`${key}`, new Uint8Array(100_000));
  };

  expect(status.isQuarantineAlarming).toBe(false);
  expect(await world.finish(put().catch((error: unknown) => error))).toMatchObject({
    code: "ERR_HOLDFAST_NO_SPACE",
    message: expect.not.stringContaining("holdfast fence"),
  });
  expect(alarms()).toEqual([]);

  stopped.clear();
  await world.clock.advance(11_000);

  expect((await world.finish(server.member.status())).isQuarantineAlarming).toBe(true);
  expect(alarms()).toContain("quarantine.alarm");
});
