/* Stories of members whose times differ. Each tells whether a read was stale, so that it can be played with a rule taken out. */
import { DEFAULT_MEMBER_TIMING, type MemberTiming } from "@holdfast/volume/internal";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

export const USUAL: MemberTiming = DEFAULT_MEMBER_TIMING;

export const PATIENT: MemberTiming = {
  ...USUAL,
  leaseMs: 6000,
  ownLeaseMs: 3000,
  recoveryMs: 7000,
  memberTimeoutMs: 8000,
};

export const HASTY: MemberTiming = {
  ...USUAL,
  session: {
    ...USUAL.session,
    heartbeatMs: 20,
    peerTimeoutMs: 50,
    greetingTimeoutMs: 100,
    reconnectMaxMs: 50,
  },
  quorum: { ...USUAL.quorum, heartbeatMs: 20, electionTimeoutMs: 150 },
  leaseMs: 80,
  ownLeaseMs: 20,
  recoveryMs: 100,
  memberTimeoutMs: 100,
};

/** Who stands still with a cached value, and what else happens meanwhile. */
export type Standstill =
  | "member"
  | "member, and the server dies"
  | "member, and is fenced"
  | "member, and is fenced at a new server"
  | "server";

/** The times of the member that stands still, and of all others. */
export interface Cast {
  readonly reader: MemberTiming;
  readonly others: MemberTiming;
}

/** A reader stands still until another member has replaced the value that it has cached. True if it then reads the old one. */
export async function readsStale(standstill: Standstill, cast: Cast): Promise<boolean> {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  const openReader = (): Promise<TestMember> =>
    world.open({ timing: cast.reader, loop, ...(standstill !== "server" && { listenAddress: undefined }) });
  const first = await (standstill === "server" ? openReader() : world.open({ timing: cast.others }));
  const reader = standstill === "server" ? first : await openReader();
  const writer = await world.open({ timing: cast.others });
  const [read, written] = [await reader.member.dataset(), await writer.member.dataset()];
  await world.finish(written.put("price", "old"));
  await world.finish(read.get("price"));

  loop.block();
  if (standstill === "member, and the server dies") first.host.kill();
  if (standstill === "member, and is fenced")
    await world.finish(writer.member.fence(reader.member.rid, { force: true, operator: "test" }));
  if (standstill === "member, and is fenced at a new server") {
    first.host.kill();
    await world.finish(writer.member.fence(reader.member.rid, { operator: "test" }));
  }
  await world.finish(written.put("price", "new"));
  // Only a read from the cache is answered while the loop is blocked.
  let seen: string | undefined;
  const reading = read.get("price").then((value) => (seen = textOf(value)));
  await world.clock.advance(1);
  await loop.unblock();
  await world.finish(Promise.allSettled([reading]));
  return seen === "old";
}
