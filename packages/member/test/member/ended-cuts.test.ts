/*
 * A host is cut off from the device and from all other hosts, and later reaches the device again (B9).
 */
import { type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import { TestAgent } from "@holdfast/memory-ports";
import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

/** One host's way to a device over a network. Requests wait during a cut, and writes ask their guard after it. */
class DevicePath {
  readonly device: BlockDevice;
  /** Writes that have reached the device since the cut began. */
  lateWriteCount = 0;
  #cut: PromiseWithResolvers<void> | undefined;

  constructor(device: BlockDevice) {
    const calls = deviceWith(device, {
      read: async (offset, into) => {
        await this.#cut?.promise;
        await device.read(offset, into);
      },
      write: async (offset, bytes, options) => {
        if (this.#cut !== undefined) {
          await this.#cut.promise;
          await options.guard?.();
          this.lateWriteCount += 1;
        }
        await device.write(offset, bytes, options);
      },
    });
    this.device = { ...calls, isLocal: false };
  }

  cut(): void {
    this.#cut = Promise.withResolvers();
  }

  restore(): void {
    this.#cut?.resolve();
  }
}

async function put(world: MemberWorld, { member }: TestMember, value: string): Promise<void> {
  await world.finish(member.dataset().then((dataset) => dataset.put("k", value)));
}

/** Fences a member in the middle of a write. No server is left to tell it when its cut ends. */
async function fenceWriter(
  world: MemberWorld,
  role: "serves" | "follows",
): Promise<{ readonly lateWriteCount: number; readonly losses: readonly Error[] }> {
  const [path, loop] = [new DevicePath(world.device), new EventLoop()];
  const early = role === "follows" ? await world.open() : undefined;
  const fenced = await world.open({ device: path.device, loop });
  const other = early ?? (await world.open());
  await put(world, fenced, "first");
  const dataset = await fenced.member.dataset();
  path.cut();
  dataset.put("k", "late").catch(() => {});
  await world.clock.advance(5);
  loop.block();
  await world.clock.advance(3000);
  await world.finish(other.member.fence(fenced.member.rid, { operator: "ada", force: true }));
  await world.close(other);

  path.restore();
  await loop.unblock();
  await world.clock.advance(3000);

  return { lateWriteCount: path.lateWriteCount, losses: fenced.losses };
}

test.each(["follows", "serves"] as const)(
  "a member that %s and is fenced writes nothing when it reaches the device again, and leaves as evicted (B9)",
  async (role) => {
    const outcome = await fenceWriter(await MemberWorld.format(), role);

    expect(outcome).toMatchObject({ lateWriteCount: 0, losses: [{ code: "ERR_HOLDFAST_EVICTED" }] });
  },
);

test("without that rule it writes to blocks that were released", async () => {
  const mutant = await importMutant<{ MemberWorld: typeof MemberWorld }>(
    new URL("../world/member-world.ts", import.meta.url),
    ["guard-after-cut"],
  );

  const { lateWriteCount } = await fenceWriter(await mutant.MemberWorld.format(), "follows");

  expect(lateWriteCount).toBeGreaterThan(0);
});

test("a member that was not evicted goes on after a cut, also without any other server", async () => {
  const world = await MemberWorld.format();
  const path = new DevicePath(world.device);
  const [server, member] = [await world.open(), await world.open({ device: path.device })];
  await put(world, member, "first");
  const dataset = await member.member.dataset();
  path.cut();
  const written = dataset.put("k", "second");
  server.host.kill();
  await world.clock.advance(1000);

  path.restore();
  await world.finish(written);

  expect(textOf(await world.finish(dataset.get("k")))).toBe("second");
  expect(member.losses).toEqual([]);
  await world.close(member);
});

test("a server that was replaced during a cut before it had joined starts its opening again (B9)", async () => {
  const world = await MemberWorld.format();
  const path = new DevicePath(world.device);
  const { host, opening } = world.begin({ device: path.device });
  host.onLog = ({ facts }) => {
    if (facts.event === "server.elected") path.cut();
  };
  await world.until(() => host.events.includes("server.elected"));
  host.onLog = () => {};
  await world.close(await world.open());

  path.restore();
  await world.finish(opening);

  expect(host.events).toContain("member.opens-again");
});

test("a host that is still opening the volume is not fenced because its server was deposed", async () => {
  const [world, fenceAgent] = [await MemberWorld.format(), new TestAgent()];
  const path = new DevicePath(world.device);
  const { host, opening } = world.begin({ device: path.device });
  host.onLog = ({ facts }) => {
    if (facts.event === "server.elected") path.cut();
  };
  await world.until(() => host.events.includes("server.elected"));
  host.onLog = () => {};
  await world.open({ fenceAgent });
  await world.clock.advance(3000);

  path.restore();
  await world.finish(opening);
  await world.clock.advance(40_000);

  expect(fenceAgent.asked).toEqual([]);
});

test("a member whose fence would miss its writes after a cut writes nothing, and ends", async () => {
  const world = await MemberWorld.format();
  const [path, stale] = [new DevicePath(world.device), new Error("it writes through another client")];
  const fenceAgent = Object.assign(new TestAgent(), { checkTag: () => Promise.resolve(stale) });
  await world.open();
  const member = await world.open({ device: path.device, fenceAgent });
  await put(world, member, "first");

  path.cut();
  path.restore();

  await expect(put(world, member, "second")).rejects.toBeInstanceOf(Error);
  expect([path.lateWriteCount, member.losses]).toEqual([0, [stale]]);
});
