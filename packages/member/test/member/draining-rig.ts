/*
 * Stories of processes that lose their membership or their reign and live on. Mutants run them too.
 */
import { type BlockDevice, DeviceError, deviceWith } from "@holdfast/environment/internal";
import { layoutFor } from "@holdfast/volume/internal";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, type TestOptions } from "../world/member-world.ts";

/** Longer than every time-out of a membership. */
export const LONG_MS = 4000;

/** A member whose process can stand still. */
export interface Pausable extends TestMember {
  readonly loop: EventLoop;
}

export async function openPausable(world: MemberWorld, options: TestOptions = {}): Promise<Pausable> {
  const loop = new EventLoop();
  return { ...(await world.open({ ...options, loop })), loop };
}

export async function put(world: MemberWorld, { member }: TestMember, key: string): Promise<void> {
  await world.finish((await member.dataset()).put(key, key));
}

export async function quarantined(world: MemberWorld, { member }: TestMember): Promise<number> {
  return Number((await world.finish(member.status())).quarantinedBlocks);
}

/** Stops a process until `other` has taken the lock of its key, which evicts it. */
export async function evict(world: MemberWorld, paused: Pausable, other: TestMember): Promise<void> {
  await put(world, paused, "k");
  paused.loop.block();
  await put(world, other, "k");
}

/** A device whose next write of data meets a fault. */
export class FaultyDevice {
  readonly device: BlockDevice;
  #next: ((write: () => Promise<void>, offsetBytes: bigint) => Promise<void>) | undefined;

  constructor(device: BlockDevice) {
    const dataBytes = layoutFor(device.sizeBytes, 16).dataBlock * 4096n;
    this.device = deviceWith(device, {
      write: (offsetBytes, bytes, options) => {
        const write = (): Promise<void> => device.write(offsetBytes, bytes, options);
        const fault = offsetBytes < dataBytes ? undefined : this.#next;
        if (fault === undefined) return write();
        this.#next = undefined;
        return fault(write, offsetBytes);
      },
    });
  }

  /** The write waits until the returned function is called. */
  hold(): () => void {
    const released = Promise.withResolvers<void>();
    this.#next = (write) => released.promise.then(write);
    return () => released.resolve();
  }

  /** The write fails, and so may land at any time. */
  fail(): void {
    this.#next = (_, offsetBytes) => {
      const facts = { device: this.device.url, offsetBytes, lengthBytes: 0 };
      return Promise.reject(new DeviceError("ERR_HOLDFAST_DEVICE_WRITE", "no answer", facts));
    };
  }
}

/** A member is evicted while a write of it hangs. Resolves with the blocks in quarantine before and after that write has landed. */
export async function hangingWrite(): Promise<{ readonly before: number; readonly after: number }> {
  const world = await MemberWorld.format();
  const faulty = new FaultyDevice(world.device);
  const server = await world.open();
  const slow = await openPausable(world, { device: faulty.device });
  await put(world, slow, "k");
  const land = faulty.hold();
  (await slow.member.dataset()).put("k", "late").catch(() => {});
  await world.clock.advance(50);
  slow.loop.block();
  await put(world, server, "k");
  await slow.loop.unblock();
  await world.until(() => slow.losses.length > 0);
  await world.clock.advance(500);
  const before = await quarantined(world, server);
  land();
  await world.clock.advance(500);
  return { before, after: await quarantined(world, server) };
}

/** A write of a member's journal fails. Resolves with the owners of blocks in quarantine afterwards. */
export async function failedWrite(): Promise<
  readonly { readonly blocks: number; readonly evidence: string }[]
> {
  const world = await MemberWorld.format();
  const faulty = new FaultyDevice(world.device);
  const server = await world.open();
  const unlucky = await world.open({ device: faulty.device });
  await put(world, unlucky, "k");
  faulty.fail();
  await put(world, unlucky, "k").catch(() => {});
  await world.clock.advance(LONG_MS);
  return (await world.finish(server.member.status())).quarantine;
}
