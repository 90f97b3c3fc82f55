/* The others do not wait for a member that has ended, although the kernel shows its process (Y22, docs/internals/protocols/patience.md). */
import {
  DeviceError,
  deviceWith,
  type Processes,
  type Transport,
  TransportError,
  UNKNOWN_PROCESS,
} from "@holdfast/environment/internal";
import { describe, expect, test } from "vitest";
import type { TestMember, TestOptions } from "../world/member-world.ts";
import { EventLoop } from "../world/event-loop.ts";
import { RestingWorld } from "../world/resting-world.ts";
import { put } from "./draining-rig.ts";

/** In simulated time. Y10 would add 8.4 s to each. */
const FAIL_OVER_MS = 1000;
const GRACE_PERIOD_MS = 3000;

const NO_SOCKETS: TestOptions = {
  rests: false,
  sockets: { listen: async () => undefined, addressOf: async () => undefined, tidy: async () => {} },
};

type Fault = "writes" | "reads and writes";

interface Process extends TestMember {
  /** Lets its device fail, and resolves when that has ended the membership. */
  readonly lose: (fault: Fault) => Promise<void>;
}

/** Processes of one kernel, which never exit. */
async function oneHost(common: TestOptions) {
  const place = await RestingWorld.sleeping(0);
  const { world } = place;
  const cause = Object.assign(new Error("connect"), { code: "ECONNREFUSED" });
  const network: Transport = {
    listen: (address, accept) => world.network.listen(address, accept),
    dial: (address) =>
      world.network.dial(address).catch(() => {
        throw new TransportError("ERR_HOLDFAST_DIAL", "nothing listens", address, { cause });
      }),
  };
  const open = async (options: TestOptions = {}): Promise<Process> => {
    let fault: Fault | undefined;
    const facts = { device: world.device.url, offsetBytes: 0n, lengthBytes: 0 };
    const device = deviceWith(world.device, {
      read: (...request) =>
        fault === "reads and writes"
          ? Promise.reject(new DeviceError("ERR_HOLDFAST_DEVICE_READ", "EIO", facts))
          : world.device.read(...request),
      write: (...request) =>
        fault === undefined
          ? world.device.write(...request)
          : Promise.reject(new DeviceError("ERR_HOLDFAST_DEVICE_WRITE", "EIO", facts)),
    });
    const processes: Processes = {
      own: { ...UNKNOWN_PROCESS, bootId: "boot", pid: place.members.length + 1 },
      isGone: () => Promise.resolve(false),
      activityOf: () => ({ state: "waiting", ranMs: 0 }),
    };
    const opened = await place.open({ device, network, processes, ...common, ...options });
    const lose = async (given: Fault): Promise<void> => {
      await put(world, opened, "key");
      fault = given;
      await expect(put(world, opened, "key")).rejects.toThrow("journal");
      await world.until(() => opened.losses.length > 0);
    };
    return { ...opened, lose };
  };
  const putMs = async (process: Process | Promise<Process>): Promise<number> => {
    const sinceMs = world.clock.now();
    await put(world, await process, "key");
    return world.clock.now() - sinceMs;
  };
  return { world, open, putMs };
}

describe.each([
  ["members that rest", {}],
  ["members that do not rest", { rests: false }],
  ["members without sockets", NO_SOCKETS],
])("%s (Y22)", (_, common) => {
  test.each(["writes", "reads and writes"] as const)(
    "do not wait 9 s for a server whose %s fail",
    async (fault) => {
      const { open, putMs } = await oneHost(common);
      const [server, other] = [await open(), await open()];

      await server.lose(fault);

      expect(await putMs(other)).toBeLessThan(FAIL_OVER_MS);
    },
  );

  test("do not wait for a server that has left without a farewell", async () => {
    const { world, open, putMs } = await oneHost(common);
    const [server, other] = [await open(), await open()];

    await world.finish(server.member.abandon());

    expect(await putMs(other)).toBeLessThan(FAIL_OVER_MS);
  });

  test("do not wait for a server that was lost long before they open the volume", async () => {
    const { world, open, putMs } = await oneHost(common);
    await (await open()).lose("writes");
    await world.clock.advance(10_000);

    expect(await putMs(open())).toBeLessThan(GRACE_PERIOD_MS);
  });

  test("still wait for a member that is only blocked", async () => {
    const { world, open, putMs } = await oneHost(common);
    const loop = new EventLoop();
    const [server, , blocked] = [await open(), await open(), await open({ loop })];
    await putMs(blocked);

    loop.block();
    await world.finish(server.member.abandon());
    await world.clock.advance(GRACE_PERIOD_MS);
    await loop.unblock();

    await putMs(blocked);
    expect(blocked.losses).toEqual([]);
  });
});

test.each([
  ["a voter", {}],
  ["a member that does not vote", { listenAddress: undefined }],
])("a new server waits no longer for %s whose device has failed (Y22)", async (_, options) => {
  const { world, open, putMs } = await oneHost({ rests: false });
  const [server, other, lost] = [await open(), await open(), await open(options)];

  await lost.lose("reads and writes");
  await world.finish(server.member.abandon());

  expect(await putMs(other)).toBeLessThan(GRACE_PERIOD_MS);
});
