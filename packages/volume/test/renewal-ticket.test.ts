/*
 * Tickets under any order of reads, writes and waits, with processes that stand still or die anywhere; and on devices that fail.
 */
import type { BlockDevice, Cancel, Clock } from "@holdfast/environment";
import { SeededRandom, processOf, MemoryDevice } from "@holdfast/memory-ports";
import { describe, expect, test } from "vitest";
import { HINTS_BLOCK, type RenewalTicketOutcome, SUPER_BLOCK, takeRenewalTicket } from "../src/internal.ts";

const FSID = 0xfeedn;
const ATTEMPTS = 3;

/** Whatever waits, one of it happens next: nothing says which. */
class Disorder {
  readonly random: SeededRandom;
  readonly dead: Set<number> = new Set();
  readonly device: MemoryDevice = new MemoryDevice(64 * 4096);
  #waiting: { readonly pid: number; readonly go: () => void }[] = [];

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  below(limit: number): number {
    return this.random.u32() % limit;
  }

  turn(pid: number): Promise<void> {
    return new Promise((go) => {
      this.#waiting.push({ pid, go });
    });
  }

  /** False when nothing can happen any more. */
  async step(): Promise<boolean> {
    this.#waiting = this.#waiting.filter(({ pid }) => !this.dead.has(pid));
    if (this.#waiting.length === 0) return false;
    const [next] = this.#waiting.splice(this.below(this.#waiting.length), 1);
    next?.go();
    for (let turns = 0; turns < 20; turns += 1) await Promise.resolve();
    return true;
  }

  deviceOf(pid: number): BlockDevice {
    const { device } = this;
    return Object.assign(Object.create(device) as BlockDevice, {
      read: async (offset: bigint, into: Uint8Array) => {
        await this.turn(pid);
        await device.read(offset, into);
      },
      write: async (offset: bigint, bytes: Uint8Array) => {
        await this.turn(pid);
        await device.write(offset, bytes, { isDurable: true });
      },
    });
  }

  clockOf(pid: number): Clock {
    return {
      now: () => 0,
      at: (_ms: number, done: () => void): Cancel => {
        let isCancelled = false;
        void this.turn(pid).then(() => {
          if (!isCancelled) done();
        });
        return () => {
          isCancelled = true;
        };
      },
    } as Clock;
  }
}

/** `HOLDFAST_TICKET_SEEDS=5000` for more. */
const SEEDS = Number(process.env["HOLDFAST_TICKET_SEEDS"] ?? 150);

test(
  "never do two processes renew, whatever is late, stands still or dies",
  { timeout: 600_000 },
  async () => {
    let takenCount = 0;
    const conflicts: string[] = [];
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const world = new Disorder(seed);
      const holders = new Set<number>();
      const renew = async (pid: number): Promise<void> => {
        const process = {
          hostName: "host",
          bootId: "boot",
          namespace: 1n,
          pid,
          startTime: 1n,
          isDeviceLocal: true,
        };
        for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
          const outcome: RenewalTicketOutcome = await takeRenewalTicket({
            device: world.deviceOf(pid),
            clock: world.clockOf(pid),
            fsid: FSID,
            generation: 1,
            rid: BigInt(pid * 100 + attempt),
            process,
            isGone: (holder) => Promise.resolve(world.dead.has(holder.process.pid)),
          });
          if (outcome.type !== "taken") continue;
          takenCount += 1;
          holders.add(pid);
          const living = [...holders].filter((holder) => !world.dead.has(holder));
          if (living.length > 1) conflicts.push(`seed ${seed}: ${living.join(" and ")}`);
          for (let work = world.below(8); work > 0; work -= 1) await world.turn(pid);
          holders.delete(pid);
          await outcome.giveBack();
        }
      };

      const running = Promise.all([1, 2, 3].map(renew));
      while (await world.step())
        if (world.below(150) === 0 && world.dead.size < 2) world.dead.add(1 + world.below(3));
      if (world.dead.size === 0) await running;
    }
    expect(conflicts).toEqual([]);
    expect(takenCount).toBeGreaterThan(SEEDS);
  },
);

describe("on a device that fails", () => {
  const FIRST = SUPER_BLOCK + 1n;
  const SIGNATURE = FIRST + 2n;
  const PROCESS = processOf(1);

  /** A clock on which every wait is over at once. */
  const clock = {
    now: () => 0,
    at: (_ms: number, done: () => void): Cancel => {
      queueMicrotask(done);
      return () => {};
    },
  } as Clock;

  /** An attempt to renew; everybody is alive. */
  function take(device: BlockDevice, rid: bigint): Promise<RenewalTicketOutcome> {
    const isGone = (): Promise<boolean> => Promise.resolve(false);
    return takeRenewalTicket({ device, clock, fsid: FSID, generation: 1, rid, process: PROCESS, isGone });
  }

  function fail(): never {
    throw new Error("the device is away");
  }

  test("a renewal that failed behind its signature keeps nobody waiting, though its process lives on", async () => {
    for (const canGiveBack of [true, false]) {
      const device = new MemoryDevice(64 * 4096);
      const rid = canGiveBack ? 11n : 21n;
      device.onWrite = ({ block }) => {
        if (block !== SIGNATURE) return;
        device.onRead = fail;
        if (!canGiveBack) device.onWrite = fail;
      };
      await expect(take(device, rid)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_READ" });
      device.onRead = () => {};
      device.onWrite = () => {};

      expect(await take(device, rid + 1n)).toMatchObject({ type: "taken" });
    }
  });

  test("one bad sector among the tickets, whichever it is, keeps nobody from renewing", async () => {
    for (let bad = FIRST; bad < HINTS_BLOCK; bad += 1n) {
      const device = new MemoryDevice(64 * 4096);
      device.onRead = badFrom(bad, 1);

      expect(await take(device, 1n)).toMatchObject({ type: "taken" });
      expect(await take(device, 2n)).toMatchObject({ type: "busy", holder: { rid: 1n } });
    }
  });

  test("a ticket of which one sector goes bad during a renewal stays held", async () => {
    for (const offset of [0n, 1n, 2n]) {
      const device = new MemoryDevice(64 * 4096);
      await take(device, 1n);
      device.onRead = badFrom(FIRST + offset, 1);

      expect(await take(device, 2n)).toMatchObject({ type: "busy", holder: { rid: 1n } });
    }
  });

  test("tickets none of which can be read are used up; a device that is away says nothing of them", async () => {
    const device = new MemoryDevice(64 * 4096);
    device.onRead = badFrom(FIRST, 45);
    expect(await take(device, 1n)).toEqual({ type: "none" });

    device.onRead = fail;
    await expect(take(device, 1n)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_READ" });
  });

  /** Fails reads of any of `badCount` blocks. */
  function badFrom(bad: bigint, badCount: number): MemoryDevice["onRead"] {
    return (block, count) => {
      if (block < bad + BigInt(badCount) && block + BigInt(count) > bad) throw new Error("a bad sector");
    };
  }
});
