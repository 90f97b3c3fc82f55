/* Volumes that deaths have left without a free block or a spare, and the stories that mutants play on them. */
import { deviceWith, MIB } from "@holdfast/environment/internal";
import {
  canOpen,
  readCurrentCommit,
  readSuper,
  renewVolume,
  VOLUME_FORMAT_HASH,
  type VolumeState,
} from "@holdfast/volume/internal";
import { confirmEnds, type EndsChoice, type EndsReport, unconfirmedEnds } from "../../src/internal.ts";
import { MemberWorld, type TestOptions, type WorldOptions } from "../world/member-world.ts";
import { check } from "./upkeep-rig.ts";

export const SMALL: WorldOptions = { sizeBytes: 16 * MIB, termsMax: 128 };
export const ABSENT: EndsChoice = { type: "absent" };
const { signal } = new AbortController();

/** Each leaves the item "ada" and no process. */
export const RUINS: Readonly<Record<string, (world: MemberWorld) => Promise<void>>> = {
  "members that wrote and died": (world) => crashLoop(world, { dies: "after a write", until: isRefused }),
  "members that died as they joined": (world) =>
    crashLoop(world, { dies: "member.joined", until: isRefused }),
  "servers that died at once": (world) => crashLoop(world, { dies: "server.opened", until: hasNoSpare }),
  "servers that died after members had": async (world) => {
    await crashLoop(world, { dies: "after a write", until: isRefused });
    await crashLoop(world, { dies: "after its second commit", until: hasNoSpare });
    const fencesFirst = { fenced: new Set<bigint>(), ask: () => Promise.resolve() };
    await crashLoop(world, { dies: "after its second commit", until: isRefused, options: { fencesFirst } });
  },
};

const images: Map<string, MemberWorld> = new Map();

export async function ruinedBy(name: string): Promise<MemberWorld> {
  let first = images.get(name);
  if (first === undefined) {
    first = await withAda(SMALL);
    await RUINS[name]?.(first);
    images.set(name, first);
  }
  const world = MemberWorld.of(first.device.bytes);
  // Other identities than those of the dead.
  for (let draw = 0; draw < 100_001; draw += 1) world.random.u32();
  return world;
}

export async function withAda(options: WorldOptions): Promise<MemberWorld> {
  const world = await MemberWorld.format(options);
  const first = await world.open();
  await world.finish(first.member.dataset().then((main) => main.put("ada", "1815")));
  await world.close(first);
  return world;
}

interface CrashLoop {
  /** An event of the log, or a moment. */
  readonly dies: string;
  readonly options?: TestOptions;
  readonly until: (world: MemberWorld, refusalCount: number) => Promise<boolean>;
}

export async function crashLoop(world: MemberWorld, { dies, until, options }: CrashLoop): Promise<void> {
  const refusals = { count: 0 };
  while (!(await until(world, refusals.count))) {
    const { host, opening } = world.begin(options);
    const event = dies === "after its second commit" ? "commit.recorded" : dies;
    host.onLog = ({ facts }) => (facts.event === event ? host.kill() : undefined);
    void opening
      .then(
        // A full volume refuses writes before it refuses members.
        (member) =>
          Promise.allSettled([member.dataset().then((main) => main.put("last", String(member.rid)))]),
        () => (refusals.count += 1),
      )
      .finally(() => host.kill());
    await world.until(() => host.isDead);
  }
}

/** A refused server tidies as it leaves, which may make room for one more member. */
export function isRefused(_world: MemberWorld, refusalCount: number): Promise<boolean> {
  return Promise.resolve(refusalCount >= 4);
}

export async function hasNoSpare(world: MemberWorld): Promise<boolean> {
  return !canOpen(await stateOf(world));
}

/** Kills a server when its first record is on the device, before it writes a node. */
export async function dieAfterOpeningRecord(world: MemberWorld, options: TestOptions): Promise<void> {
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  const { record, layout } = await readCurrentCommit(superBlock, world);
  const { device } = world;
  const { host } = world.begin({
    ...options,
    device: deviceWith(device, {
      write(offset, bytes, writeOptions) {
        const block = offset / 4096n;
        const isNode =
          block >= layout.dataBlock &&
          (block < layout.dataBlock + layout.dataCount || block >= layout.blockCount);
        if (!isNode) return device.write(offset, bytes, writeOptions);
        host.kill();
        return Promise.resolve();
      },
    }),
  });
  await world.until(() => host.isDead);
  const { term } = (await readCurrentCommit(superBlock, world)).record;
  if (term === record.term) throw new Error("the server has recorded no opening");
}

export function confirm(world: MemberWorld, choice: EndsChoice): Promise<EndsReport> {
  const { device, clock, random } = world;
  return world.finish(
    confirmEnds({
      device,
      clock,
      random,
      choice,
      operator: "ada",
      signal,
      open: (first) => world.begin(first).opening,
    }),
  );
}

export async function renew(world: MemberWorld): Promise<void> {
  const { device, clock } = world;
  const fenced = new Set((await world.finish(unconfirmedEnds(world))).processes.map(({ rid }) => rid));
  await world.finish(renewVolume({ device, clock, rid: 99n, fenced, signal }));
}

export async function stateOf(world: MemberWorld): Promise<VolumeState> {
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  return (await readCurrentCommit(superBlock, world)).state;
}

/** True if a server starts although only unconfirmed processes have unused blocks. */
export async function borrowsFromUnconfirmed(): Promise<boolean> {
  const world = await withAda(SMALL);
  await crashLoop(world, { dies: "after a write", until: isRefused });
  const options = { fencesFirst: { fenced: new Set<bigint>(), ask: () => Promise.resolve() } };
  let deaths = 0;
  const until: CrashLoop["until"] = (_world, refusals) => Promise.resolve(refusals > 0 || (deaths += 1) > 20);
  await crashLoop(world, { dies: "after its second commit", until, options });
  return deaths > 20;
}

/** True if each block has one owner after a server has started on borrowed blocks. */
export async function isSoundAfterLoan(): Promise<boolean> {
  const world = await ruinedBy("servers that died at once");
  const { host } = world.begin({ fencesFirst: { fenced: new Set(), ask: () => Promise.resolve() } });
  await world.until(() => host.events.includes("member.joined") || host.events.includes("server.ended"));
  host.kill();
  return host.events.includes("member.joined") && (await check(world)).isSound;
}
