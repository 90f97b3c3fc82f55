import { BLOCK_BYTES, blockOffset } from "@holdfast/environment";
import { ManualClock, MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { DeviceOutage } from "../../src/voter/device-outage.ts";

const LIMITS = { slowMs: 100, memoryMs: 1000 };
const BAD = 3n;

/** A device whose blocks can be read one by one, and what is said of it. */
function watched() {
  const clock = new ManualClock();
  const memory = new MemoryDevice(8 * BLOCK_BYTES);
  const outage = new DeviceOutage(memory, clock, LIMITS);
  const read = (block: bigint): Promise<boolean> =>
    outage.device.read(blockOffset(block), new Uint8Array(BLOCK_BYTES)).then(
      () => true,
      () => false,
    );
  return { clock, memory, outage, read };
}

test("one bad sector that is read again and again is no outage of the device", async () => {
  const { clock, memory, outage, read } = watched();
  memory.onRead = (block) => {
    if (block === BAD) throw new Error("a bad sector");
  };

  for (let round = 0; round < 50; round += 1) {
    expect([await read(1n), await read(BAD)]).toEqual([true, false]);
    expect(outage.isRecent).toBe(false);
    await clock.advance(50);
  }
});

test("a device on which nothing worked for a while was away, from the first request that works until that is long ago", async () => {
  const { clock, memory, outage, read } = watched();
  await read(1n);
  memory.onRead = () => {
    throw new Error("the cable is out");
  };
  for (let round = 0; round < 10; round += 1) {
    await read(1n);
    await clock.advance(50);
  }
  memory.onRead = () => {};

  await read(1n);

  expect(outage.isRecent).toBe(true);
  await clock.advance(LIMITS.memoryMs);
  expect(outage.isRecent).toBe(false);
});

test("a request that took long found the device away, unless others worked meanwhile", async () => {
  for (const areOthersServed of [false, true]) {
    const { clock, memory, outage, read } = watched();
    let answer = (): void => {};
    memory.onRead = (block) =>
      block === BAD
        ? new Promise((resolve) => {
            answer = resolve;
          })
        : undefined;
    const slow = read(BAD);
    await clock.advance(2 * LIMITS.slowMs);
    if (areOthersServed) await read(1n);

    answer();
    await slow;

    expect(outage.isRecent).toBe(!areOthersServed);
  }
});
