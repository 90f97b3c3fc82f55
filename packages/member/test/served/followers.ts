/* A crowd in which `one` follows the range of "counter", and stories that each turn on one rule of following. */
import { MemorySharedFiles } from "@holdfast/memory-ports";
import { MIB } from "@holdfast/environment/internal";
import { PATIENT, USUAL } from "../member/mixed-times.ts";
import { textOf } from "../world/member-world.ts";
import { type Contender, gather } from "./crowd.ts";

/** How a follower looks. In a folder, it follows the whole dataset through a file. */
export type Way = "file" | "request" | "folder";

type Stage = Awaited<ReturnType<typeof gather>> & { readonly kernel: MemorySharedFiles };

/** "counter" is "0", and `one` follows it. */
export async function followed(way: Way = "file", feedBytes = 65_536, timing = USUAL): Promise<Stage> {
  const kernel = new MemorySharedFiles();
  const options = {
    sharedFiles: way === "request" ? undefined : kernel,
    servesDatasets: way === "folder",
    storeLimits: { feedBytes },
  };
  const stage = await gather(3, 64 * MIB, (number) => (number === 1 ? { ...options, timing } : options));
  await stage.crowd.contend();
  await follow({ ...stage, kernel }, stage.one);
  return { ...stage, kernel };
}

/** Reads until a member follows. */
export async function follow({ crowd }: Stage, member: Contender, key = "counter"): Promise<void> {
  await crowd.finish(crowd.repeat(60, () => member.items.get(key), 3));
  if (!member.host.events.includes("follow.began")) throw new Error("the member does not follow");
}

/** What a get gives without the member's event loop; "waits" if it needs that. */
function atOnce({ crowd }: Stage, { items }: Contender): Promise<string | undefined> {
  const read = items.get("counter").then(textOf, () => "failed");
  return Promise.race([read, crowd.sleep(5).then(() => "waits")]);
}

const LARGE = "x".repeat(300_000);

const STORIES = {
  async lostWrite(): Promise<unknown> {
    const stage = await followed("file", 65_536, PATIENT);
    const { crowd, server, one, other } = stage;
    const landing = Promise.withResolvers<void>();
    server.journal.hold = landing.promise;
    server.items.put("counter", "lost").catch(() => {});
    await crowd.finish(crowd.sleep(10));
    one.loop.block();
    server.loop.block();
    await crowd.world.until(() => other.host.events.includes("member.evicted"));
    await crowd.finish(crowd.sleep(50));
    landing.resolve();
    await crowd.finish(crowd.sleep(5));
    const reads: Promise<unknown>[] = [];
    stage.kernel.onWrite = () => reads.push(atOnce(stage, one));
    await server.loop.unblock();
    return await crowd.finish(Promise.all(reads));
  },

  async readAfterWrite(way: Way): Promise<unknown> {
    const { crowd, one, other } = await followed(way);
    return textOf(await crowd.finish(other.items.put("counter", "1").then(() => one.items.get("counter"))));
  },

  async scanAfterWrite(way: Way): Promise<unknown> {
    const { crowd, one, other } = await followed(way);
    const put = other.items.put("counter", "1");
    const { value: entry } = await crowd.finish(
      put.then(() => one.items.scan({ from: "c", limit: 1 }).next()),
    );
    return entry && textOf(entry.value);
  },

  async pausedBeyondLease(way: Way): Promise<unknown> {
    const stage = await followed(way);
    stage.one.loop.block();
    stage.server.host.kill();
    await stage.crowd.finish(stage.other.items.put("counter", "1"));
    return await stage.crowd.finish(atOnce(stage, stage.one));
  },

  async largeWrite(way: Way): Promise<unknown> {
    const { crowd, one, other } = await followed(way);
    await crowd.finish(other.items.put("counter", LARGE));
    return (await crowd.read(one))?.length;
  },

  async largeWriteElsewhere(way: Way): Promise<unknown> {
    const { crowd, one, other } = await followed(way);
    await crowd.read(one, "unused");
    await crowd.finish(other.items.put("unused", LARGE));
    return (await crowd.read(one, "unused"))?.length;
  },

  async servedAgain(): Promise<unknown> {
    const { crowd, server, one, other } = await followed();
    await crowd.finish(other.items.put("counter", LARGE));
    await crowd.finish(server.items.put("c", ""));
    return (await crowd.read(one))?.length;
  },

  async failOver(way: Way): Promise<unknown> {
    const stage = await followed(way);
    const { crowd, server, one, other } = stage;
    await follow(stage, other);
    server.host.kill();
    await crowd.finish(other.items.put("counter", "1"));
    return [await crowd.read(one), await crowd.read(other)];
  },

  async fullFolder(way: Way): Promise<unknown> {
    const { crowd, kernel, one, other } = await followed(way);
    kernel.isFull = true;
    await crowd.finish(other.items.put("counter", "1"));
    return await crowd.read(one);
  },

  async lateFollower(way: Way): Promise<unknown> {
    const stage = await followed(way);
    await stage.crowd.finish(stage.one.items.put("counter", "1"));
    await follow(stage, stage.other);
    return await stage.crowd.read(stage.other);
  },

  async renewalUnderWay(way: Way): Promise<unknown> {
    const { crowd, server, one, other } = await followed(way);
    const landing = Promise.withResolvers<void>();
    await crowd.finish(other.items.put("counter", "old", { expiresMs: 50 }));
    server.journal.hold = landing.promise;
    const renewed = other.items.compareAndSet("counter", "old", "renewed");
    await crowd.finish(crowd.sleep(80));
    const read = one.items.get("counter");
    await crowd.finish(crowd.sleep(10));
    landing.resolve();
    return [await crowd.finish(renewed), textOf(await crowd.finish(read))];
  },

  async lapped(way: Way): Promise<unknown> {
    const { crowd, one, other } = await followed(way, 2048);
    one.loop.block();
    for (let count = 1; count <= 30; count += 1) await crowd.finish(other.items.put("counter", `${count}`));
    const read = one.items.get("counter");
    await one.loop.unblock();
    return textOf(await crowd.finish(read));
  },

  /** The answer to the look is on its way while "counter" and then "d" are written. */
  async ownWriteAfterLook(): Promise<unknown> {
    const { crowd, one, other } = await followed("request");
    await crowd.finish(one.items.put("d", "0"));
    const scan = (): Promise<unknown[]> => crowd.collect(one.items.scan({ from: "counter", to: "e" }));
    await scan();
    one.inbox.block();
    const scanned = scan();
    await crowd.finish(crowd.sleep(5));
    await crowd.finish(other.items.put("counter", "1"));
    await crowd.finish(one.items.put("d", "1"));
    await one.inbox.unblock();
    return ((await scanned) as { value: Uint8Array }[]).map(({ value }) => textOf(value));
  },
};

/** The name of a story. */
export type Story = keyof typeof STORIES;

/** What its follower has read. */
export function play(story: Story, way: Way): Promise<unknown> {
  return STORIES[story](way);
}
