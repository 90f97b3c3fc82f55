/* A process with a server's thread, as two members. The story tells whether a read was stale, so that it can be played with a rule taken out. */
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, type TestOptions, textOf } from "../world/member-world.ts";

/** A volume whose first server has handed over to its deputy. */
export interface Pair {
  readonly world: MemberWorld;
  readonly principal: TestMember;
  readonly deputy: TestMember;
  readonly other: TestMember;
}

/** Makes such a volume. The options are the principal's. */
export async function handedOver(options: TestOptions = {}): Promise<Pair> {
  const world = await MemberWorld.format();
  const [principal, other, deputy] = [await world.open(options), await world.open(), await world.open()];
  await world.finish(principal.member.appoint(deputy.member.rid));
  await world.finish(principal.member.handOver(deputy.member.rid));
  await world.until(() => deputy.host.events.includes("lock.recovery-finished"));
  return { world, principal, deputy, other };
}

/** Both members stand still, and another one writes at once. Tells whether the principal then reads the old value, and how long the write took. */
export async function stopPair(): Promise<{ readonly isStale: boolean; readonly waitedMs: number }> {
  const loop = new EventLoop();
  // A long lease that outlasts the election by far.
  const timing = { ...DEFAULT_MEMBER_TIMING, leaseMs: 950 };
  const { world, principal, deputy, other } = await handedOver({ loop, timing });
  const [read, written] = [await principal.member.dataset(), await other.member.dataset()];
  await world.clock.advance(2000);
  await world.finish(read.put("price", "old"));
  await world.finish(read.get("price"));

  const stoppedMs = world.clock.now();
  loop.block();
  deputy.host.kill();
  await world.finish(written.put("price", "new"));
  const waitedMs = world.clock.now() - stoppedMs;
  // Only a read from the cache is answered while the loop is blocked.
  let seen: string | undefined;
  const reading = read.get("price").then((value) => (seen = textOf(value)));
  await world.clock.advance(1);
  await loop.unblock();
  await world.finish(Promise.allSettled([reading]));
  return { isStale: seen === "old", waitedMs };
}
