import { randomBytes } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type BlockDevice, MIB } from "@holdfast/environment";
import { describe, expect, it } from "vitest";
import { PACED_BYTES, pacedDevice } from "../src/paced-device.ts";

const LATER = { isDurable: false };
const BYTES = randomBytes(5 * MIB + 4096);

/** A disk on which each write takes `writeMs`. */
function setUp({ writeMs = 1, isLocal = true, failsAt = -1n } = {}) {
  const disk = { nowMs: 0, queued: 0, queuedMax: 0, unflushed: 0, content: Buffer.alloc(BYTES.length) };
  const write: BlockDevice["write"] = async (offset, bytes, { isDurable }) => {
    if (offset === failsAt) throw new Error("EIO");
    disk.queued += bytes.length;
    disk.queuedMax = Math.max(disk.queuedMax, disk.queued);
    await nextTurn();
    disk.content.set(bytes, Number(offset));
    disk.nowMs += writeMs;
    disk.queued -= bytes.length;
    if (!isDurable) disk.unflushed += bytes.length;
  };
  return { disk, device: pacedDevice({ isLocal, write } as BlockDevice, { now: () => disk.nowMs }) };
}

describe("the writes of segments", () => {
  it("do not make a read wait behind megabytes, or behind their flush", async () => {
    const { disk, device } = setUp();
    await Promise.all([
      device.write(0n, BYTES.subarray(0, MIB), LATER),
      device.write(BigInt(MIB), BYTES.subarray(MIB), LATER),
    ]);
    expect([disk.queuedMax, disk.unflushed, disk.content.equals(BYTES)]).toEqual([PACED_BYTES, 0, true]);
  });

  it.each([
    ["a heartbeat", 4096, false],
    ["a journal entry", MIB, true],
  ])("do not hold up %s", async (_, length, isDurable) => {
    const { disk, device } = setUp();
    const segment = device.write(0n, BYTES, LATER);
    await device.write(0n, BYTES.subarray(0, length), { isDurable });
    expect(disk.nowMs).toBeLessThanOrEqual(2);
    await segment;
  });

  it("do not crawl on a disk with slow flushes, and are paced again later", async () => {
    const { disk, device } = setUp({ writeMs: 10 });
    for (let count = 0; count < 10; count += 1) {
      await device.write(0n, BYTES, LATER);
      expect(disk.content.equals(BYTES)).toBe(true);
    }
    expect(disk.nowMs).toBe(10 * (16 + 10));
    Object.assign(disk, { nowMs: 4000, queuedMax: 0 });
    await device.write(0n, BYTES.subarray(0, MIB), LATER);
    expect(disk.queuedMax).toBe(PACED_BYTES);
  });

  it("take one round trip on a network", async () => {
    const { disk, device } = setUp({ isLocal: false });
    await device.write(0n, BYTES, LATER);
    expect(disk.nowMs).toBe(1);
  });

  it("end at a piece that fails, and the next one goes on", async () => {
    const { disk, device } = setUp({ failsAt: BigInt(PACED_BYTES) });
    await expect(device.write(0n, BYTES, LATER)).rejects.toThrow("EIO");
    await device.write(BigInt(MIB), BYTES.subarray(0, MIB), LATER);
    expect(disk.nowMs).toBe(1 + 4);
  });
});
