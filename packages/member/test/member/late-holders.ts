/* Stories of a holder of a named lock that computes in slices of a second (K14). */
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld } from "../world/member-world.ts";

/** Three members. The second has just got a lock. */
export async function lateHolder() {
  const world = await MemberWorld.format();
  // Timers of Node.js may run several times in a row before its sockets are read.
  const [loop, inbox] = [new EventLoop(), new EventLoop()];
  const network = inbox.gate({
    device: world.device,
    clock: world.clock,
    transport: world.network,
  }).transport;
  const [server, holder, other] = [
    await world.open(),
    await world.open({ loop, network }),
    await world.open(),
  ];
  const lock = await world.finish(holder.member.namedLocks.lock("job"));
  const compute = async (slicesCount: number): Promise<void> => {
    for (let slice = 0; slice < slicesCount; slice += 1) {
      loop.block();
      await world.clock.advance(1000);
      await loop.unblock();
    }
  };
  return { world, loop, inbox, server, holder, other, lock, compute };
}

/** The holder stands still for good. True if another member gets the lock while the holder would still trust it. */
export async function hasTwoHolders(fate: "lives" | "dies"): Promise<boolean> {
  const { world, loop, server, other, lock, compute } = await lateHolder();
  await compute(8);
  loop.block();
  if (fate === "dies") server.host.kill();
  await world.finish(other.member.namedLocks.lock("job"));
  return lock.isHeld;
}
