import { mkdtemp, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pattern, sameBytes } from "@holdfast/conformance";
import { expect, onTestFinished, test } from "vitest";
import { AlignedPool } from "../src/aligned-pool.ts";
import { BlockingCalls } from "../src/blocking-calls.ts";
import { FileDevice } from "../src/file-device.ts";
import { openDescriptor } from "../src/file-handle.ts";
import { createVolumeFile } from "../src/index.ts";

/** A policy on a thread whose time and turns the test makes. */
function policy() {
  const thread = { ms: 0, endTurn: () => {} };
  const calls = new BlockingCalls({
    nowMs: () => thread.ms,
    afterTurn: (action) => (thread.endTurn = action),
  });
  return { thread, calls };
}

test("a device blocks only once it has been quick, and not after sixteen slow writes in a row", () => {
  const { calls } = policy();
  const verdicts = [calls.mayBlock()];

  for (const tookMs of [1, ...Array.from({ length: 16 }, () => 3), 1]) {
    calls.wrote(tookMs);
    verdicts.push(calls.mayBlock());
  }

  expect(verdicts).toEqual([false, ...Array.from({ length: 16 }, () => true), false, true]);
});

test.each(["blocked", "wrote"] as const)(
  "one stall ends blocking for two seconds, however quick the device is then: %s",
  (how) => {
    const { thread, calls } = policy();
    calls.wrote(1);

    calls[how](50);
    calls.wrote(1);
    thread.ms = 1999;
    const early = calls.isQuick;
    thread.ms = 2000;

    expect([early, calls.isQuick]).toEqual([false, true]);
  },
);

test("a long chain of requests lets the event loop turn", () => {
  const { thread, calls } = policy();
  calls.wrote(1);
  const verdicts = [calls.mayBlock()];

  thread.ms = 4;
  verdicts.push(calls.mayBlock());
  thread.endTurn();

  expect([...verdicts, calls.mayBlock()]).toEqual([true, false, true]);
});

test("a quick device blocks only while its owner allows it", () => {
  let isAllowed = false;
  const calls = new BlockingCalls({ nowMs: () => 0, afterTurn: () => {} }, () => isAllowed);
  calls.wrote(1);
  const before = [calls.isQuick, calls.mayBlock()];

  isAllowed = true;

  expect([...before, calls.isQuick, calls.mayBlock()]).toEqual([false, false, true, true]);
});

/** A file of 1 MiB that counts as quick, whatever this machine does. */
async function quickFile(): Promise<{ readonly path: string; readonly device: FileDevice }> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-"));
  const path = join(folder, "volume");
  await createVolumeFile(path, 1_048_576n);
  const blocking = new BlockingCalls({ nowMs: () => 0, afterTurn: () => {} });
  blocking.wrote(0);
  const [descriptor, durableDescriptor] = [await openDescriptor(path, 2), await openDescriptor(path, 2)];
  const facts = {
    url: path,
    sizeBytes: 1_048_576n,
    sectorBytes: 512,
    isLocal: true,
    isDirect: false,
    identity: "",
  };
  // Its clock stands still, so a stall of this machine would pause it for ever.
  blocking.blocked = () => {};
  const device = new FileDevice(
    { ...facts, descriptor, durableDescriptor, name: undefined, blocking },
    new AlignedPool(),
  );
  onTestFinished(() => device.close().then(() => rm(folder, { recursive: true })));
  return { path, device };
}

test("the write of a journal and a short read are done when their calls return, and a long read is not", async () => {
  const { device } = await quickFile();
  const [short, long] = [new Uint8Array(4096), new Uint8Array(131_072)];

  const requests = [
    device.write(4096n, pattern(4096, 1), { isDurable: true, visible: () => {} }),
    device.read(4096n, short),
    device.read(4096n, long),
  ];
  const atOnce = [short, long].map((bytes) => sameBytes(bytes.subarray(0, 4096), pattern(4096, 1)));
  await Promise.all(requests);

  expect([device.isBlocking, ...atOnce]).toEqual([true, true, false]);
});

test("a blocking read of a file that was cut off fails like any other", async () => {
  const { path, device } = await quickFile();
  await truncate(path, 6000);

  await expect(device.read(4096n, new Uint8Array(4096))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_READ",
  });
});
