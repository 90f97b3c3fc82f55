/* Resting members of a volume in the page cache, and stories in which one of them could read a stale value. */
import { type BlockDevice, deviceWith, DONE, MIB } from "@holdfast/environment/internal";
import { portOf, readPresent } from "@holdfast/datasets/internal";
import { MemorySharedFiles } from "@holdfast/memory-ports";
import type { Dataset } from "../../src/index.ts";
import { EventLoop } from "../world/event-loop.ts";
import { type MemberWorld, type TestMember, textOf } from "../world/member-world.ts";
import { CALM_MS, RestingWorld } from "../world/resting-world.ts";

/** Longer than a lease and its last renewals. */
export const LAPSE_MS = 2000;

/** The file as one process sees it. */
interface CachedFile {
  readsCount: number;
  /** True: reads take a turn, as in the thread pool. */
  isSlow: boolean;
  nameError?: Error;
}

/** A member with the key "key". */
export interface Reader extends TestMember {
  readonly items: Dataset;
  readonly loop: EventLoop;
  readonly file: CachedFile;
}

/** Three members at rest. */
export interface Stage extends Readonly<Record<"server" | "one" | "other", Reader>> {
  readonly place: RestingWorld;
  readonly world: MemberWorld;
}

/** "key" is "old". */
export async function atRest(): Promise<Stage> {
  const place = await RestingWorld.of(0);
  const { world } = place;
  const shared = { sharedFiles: new MemorySharedFiles(), storeLimits: { feedBytes: MIB / 16 } };
  const join = async (): Promise<Reader> => {
    const [loop, file] = [new EventLoop(), { readsCount: 0, isSlow: false }];
    const opened = await place.open({ ...shared, loop, wrapDevice: (device) => cached(device, world, file) });
    return { ...opened, loop, file, items: await world.finish(opened.member.dataset()) };
  };
  const [server, one, other] = [await join(), await join(), await join()];
  await world.finish(other.items.put("key", "old"));
  await world.clock.advance(CALM_MS);
  return { place, world, server, one, other };
}

function cached(device: BlockDevice, world: MemberWorld, file: CachedFile): BlockDevice {
  const calls = deviceWith(device, {
    read(offset, into) {
      file.readsCount += 1;
      if (file.isSlow) return device.read(offset, into);
      into.set(world.device.bytes.subarray(Number(offset), Number(offset) + into.length));
      return DONE;
    },
    checkName: () => (file.nameError === undefined ? DONE : Promise.reject(file.nameError)),
  });
  return { ...calls, isCached: true, isLocal: true };
}

/** The ways to read "key". */
export const READS: Readonly<
  Record<
    "get" | "getMany" | "query" | "scan" | "transaction",
    (items: Dataset) => Promise<Uint8Array | undefined>
  >
> = {
  get: (items) => items.get("key"),
  getMany: async (items) => (await items.getMany(["key", "key-2"]))[0],
  query: async (items) =>
    await readPresent(
      portOf(items),
      (now) => now.page({ prefix: "k", limit: 1 }) && now.get("key")?.slice(),
      () => READS.transaction(items),
    ),
  scan: async (items) => (await items.scan({ prefix: "k", limit: 1 }).next()).value?.value,
  transaction: (items) =>
    items.transaction(async (part) => (await part.get("key-2")) ?? (await part.get("key"))),
};

/** A way to read. */
export type Read = keyof typeof READS;

/** Leaves a member with the value in its cache, and without a lease. The commits that its lock has caused are over. */
export async function warm({ world }: Stage, { items }: Reader, read: Read = "get"): Promise<void> {
  for (let count = 0; count < 4; count += 1) {
    await world.finish(READS[read](items));
    await world.clock.advance(LAPSE_MS);
  }
}

/** Gets the range of "key" served, and lets `one` follow it. */
export async function follow({ world, one, other }: Stage): Promise<void> {
  for (let count = 0; count < 6; count += 1)
    for (const { items } of [one, other]) await world.finish(items.put("key", "old"));
  for (let count = 0; count < 12; count += 1) await world.finish(one.items.get("key"));
  if (!one.host.events.includes("follow.began")) throw new Error("the member does not follow");
}

/** What a member reads while its event loop is blocked, so without a message or a timer; "nothing" if it waits or fails. */
export async function readAlone(
  { world }: Stage,
  { items, loop }: Reader,
  read: Read = "get",
): Promise<string | undefined> {
  loop.block();
  const found = READS[read](items).then(textOf, () => "nothing");
  return await Promise.race([found, world.clock.advance(5).then(() => "nothing")]);
}

/** Each prepares a reader, and names the member that dies while the reader is paused. */
const ROLES = {
  member: (stage: Stage): Promise<[Reader, Reader?]> => Promise.resolve([stage.one]),
  server: (stage: Stage): Promise<[Reader, Reader?]> => Promise.resolve([stage.server]),
  async follower(stage: Stage): Promise<[Reader, Reader?]> {
    await follow(stage);
    return [stage.one, stage.server];
  },
  async principal({ world, server, one }: Stage): Promise<[Reader, Reader?]> {
    await world.finish(server.member.appoint(one.member.rid));
    if (!(await world.finish(server.member.handOver(one.member.rid)))) throw new Error("no deputy serves");
    return [server, one];
  },
};

/** The role of a reader. */
export type Role = keyof typeof ROLES;

/** What a paused member reads before and after another one has replaced the value. */
export async function readAroundWrite(role: Role, read: Read): Promise<(string | undefined)[]> {
  const stage = await atRest();
  const [reader, victim] = await ROLES[role](stage);
  await warm(stage, reader, read);
  const before = await readAlone(stage, reader, read);
  victim?.host.kill();
  await stage.world.finish(stage.other.items.put("key", "new"));
  return [before, await readAlone(stage, reader, read)];
}
