import { DeviceError } from "@holdfast/environment";
import { deviceWith } from "@holdfast/environment/internal";
import { ManualClock, MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { DeviceFailure } from "../src/guards/device-failure.ts";
import { StallWatch } from "../src/guards/stall-watch.ts";

const [HINT, DATA] = [0n, 4096n];

function errorAt(offsetBytes: bigint, cause: Error = new Error("EIO")): DeviceError {
  return new DeviceError(
    "ERR_HOLDFAST_DEVICE_WRITE",
    "failed",
    { device: "disk", offsetBytes, lengthBytes: 1 },
    { cause },
  );
}

function judged(hasServer: boolean) {
  const world = { nowMs: 0, hasServer };
  const failure = new DeviceFailure({
    clock: { now: () => world.nowMs, wallMs: () => 0, at: () => () => {}, yield: () => Promise.resolve() },
    hasServer: () => world.hasServer,
    isHint: (offsetBytes) => offsetBytes === HINT,
    onFailure: () => {},
  });
  /** Each error is followed by a success. */
  const flicker = (...offsets: bigint[]): void => {
    for (const offset of offsets) {
      failure.failed(errorAt(offset));
      failure.succeeded();
    }
  };
  return { world, failure, flicker };
}

test("a bad sector among the hints, or one lost write, is no failed disk", () => {
  const { failure, flicker } = judged(false);

  flicker(HINT, HINT, DATA, HINT);

  expect(failure.error).toBeUndefined();
});

test("a disk that takes hints but no records fails until there is a server again", () => {
  const { world, failure, flicker } = judged(false);

  flicker(DATA, DATA);
  world.nowMs += 60_000;
  expect(failure.error).toBeInstanceOf(DeviceError);
  world.hasServer = true;
  failure.succeeded();
  world.hasServer = false;

  expect(failure.error).toBeUndefined();
});

test("a member that has a server forgets an error that does not repeat", () => {
  const { world, failure } = judged(true);

  failure.failed(errorAt(DATA));
  expect(failure.error).toBeInstanceOf(DeviceError);
  world.nowMs += 2000;

  expect(failure.error).toBeUndefined();
});

test("a disk that does not answer has not failed", () => {
  const { failure } = judged(false);

  failure.failed(errorAt(DATA, Object.assign(new Error("not answered"), { name: "TimeoutError" })));

  expect(failure.error).toBeUndefined();
});

test.each([
  { bad: [DATA], isFailed: false },
  { bad: [DATA, HINT], isFailed: true },
])(
  "a member at rest takes unreadable blocks at $bad for a failed disk: $isFailed",
  async ({ bad, isFailed }) => {
    const [clock, disk] = [new ManualClock(), new MemoryDevice(8192)];
    const read = async (offsetBytes: bigint, into: Uint8Array): Promise<void> => {
      if (bad.includes(offsetBytes))
        throw new DeviceError("ERR_HOLDFAST_DEVICE_READ", "EIO", {
          device: "disk",
          offsetBytes,
          lengthBytes: 4096,
        });
      await disk.read(offsetBytes, into);
    };
    const watch: StallWatch = new StallWatch(deviceWith(disk, { read }), {
      clock,
      rests: true,
      link: () => ({ isCountedIn: true, call: () => () => {} }),
      isHint: () => false,
      onFailure: () => {},
      limitMs: () => 1000,
      probe: () => watch.device.read(HINT, new Uint8Array(4096)),
    });

    await expect(watch.device.read(DATA, new Uint8Array(4096))).rejects.toThrow("EIO");
    await clock.advance(1);

    expect(watch.failure !== undefined).toBe(isFailed);
  },
);
