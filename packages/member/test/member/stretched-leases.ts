/* A story of a lease that a slow device has stretched. It tells whether a read was stale, so that it can be played with a rule taken out. */
import { EventLoop } from "../world/event-loop.ts";
import { SlowDevice } from "../world/hosts.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

/** What happens to the server while the reader stands still. */
export type ServerFate = "lives" | "dies";

/** A reader stands still just after the device has become quick again. True if it reads a value that was replaced meanwhile. */
export async function readsStaleAfterStretch(fate: ServerFate): Promise<boolean> {
  const world = await MemberWorld.format();
  const slow = new SlowDevice(world);
  const loop = new EventLoop();
  const server = await world.open({ device: slow.device });
  const reader = await world.open({ loop, listenAddress: undefined });
  const writer = await world.open();
  const [read, written] = [await reader.member.dataset(), await writer.member.dataset()];
  await world.finish(written.put("price", "old"));
  await world.finish(read.get("price"));
  const isStretched = (): boolean =>
    server.host.lines.some(
      ({ facts }) =>
        facts.event === "member.times-changed" && "rid" in facts && facts.rid === reader.member.rid,
    );
  slow.readMs = 1500;
  await world.until(isStretched);
  slow.readMs = 0;
  await world.clock.advance(4000);
  await world.finish(read.get("price"));

  loop.block();
  if (fate === "dies") server.host.kill();
  await world.finish(written.put("price", "new"));
  // Only a read from the cache is answered while the loop is blocked.
  let seen: string | undefined;
  const reading = read.get("price").then((value) => (seen = textOf(value)));
  await world.clock.advance(1);
  await loop.unblock();
  await world.finish(Promise.allSettled([reading]));
  return seen === "old";
}
