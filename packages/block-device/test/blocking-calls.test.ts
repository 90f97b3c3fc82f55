import { mkdtemp, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { pattern, sameBytes } from "@holdfast/conformance";
import { expect, onTestFinished, test } from "vitest";
import { AlignedPool } from "../src/aligned-pool.ts";
import { BlockingCalls } from "../src/blocking-calls.ts";
import { callingThread } from "../src/calling-thread.ts";
import { FileDevice } from "../src/file-device.ts";
import { openDescriptor } from "../src/file-calls.ts";
import { createVolumeFile } from "../src/index.ts";

/** A policy on a thread whose time and turns the test makes. */
function policy(isDedicated = () => true) {
  const thread = {
    ms: 0,
    idleMs: 0,
    turn: 0,
    queuedMs: 0,
    endTurn(busyMs = 0, idleMs = 0) {
      thread.ms += busyMs + idleMs;
      thread.idleMs += idleMs;
      thread.turn += 1;
    },
  };
  const calls = new BlockingCalls(
    {
      nowMs: () => thread.ms,
      idleMs: () => thread.idleMs,
      turn: () => thread.turn,
      queuedMs: () => thread.queuedMs,
    },
    isDedicated,
  );
  return { thread, calls };
}

test("a device blocks only once it has been quick, and not after sixteen slow writes in a row", () => {
  const { calls } = policy();
  const verdicts = [calls.mayBlock("round")];

  for (const tookMs of [1, ...Array.from({ length: 16 }, () => 3), 1]) {
    calls.wrote(tookMs);
    verdicts.push(calls.mayBlock("round"));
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

test("a starved thread does not take its waits for a processor for a slow device", () => {
  const { thread, calls } = policy();
  const write = (ms: number, queuedMs: number): boolean => {
    const beganMs = calls.nowMs();
    thread.ms += ms;
    thread.queuedMs += queuedMs;
    calls.wrote(calls.nowMs() - beganMs);
    return calls.isQuick;
  };

  expect([write(100, 99), calls.mayBlock("round"), write(100, 10)]).toEqual([true, true, false]);
});

test("a long chain of requests lets the event loop turn", () => {
  const { thread, calls } = policy();
  calls.wrote(1);
  const verdicts = [calls.mayBlock("round")];

  thread.ms = 4;
  verdicts.push(calls.mayBlock("round"));
  thread.endTurn();

  expect([...verdicts, calls.mayBlock("round")]).toEqual([true, false, true]);
});

test("a quick device blocks only while its owner allows it", () => {
  let isAllowed = false;
  const { calls } = policy(() => isAllowed);
  calls.wrote(1);
  const before = [calls.isQuick, calls.mayBlock("round")];

  isAllowed = true;

  expect([...before, calls.isQuick, calls.mayBlock("round")]).toEqual([false, false, true, true]);
});

test("after a slow turn all short requests block, for a quarter of a turn, until the turns are quick again", () => {
  const { thread, calls } = policy(() => false);
  const verdicts = [calls.mayBlock("other")];

  thread.endTurn(400);
  for (const ms of [0, 99, 1]) {
    thread.ms += ms;
    verdicts.push(calls.mayBlock("other"));
  }
  for (let count = 0; count < 4; count += 1) {
    thread.endTurn();
    verdicts.push(calls.mayBlock("other"));
  }

  expect(verdicts).toEqual([false, true, true, false, true, true, true, false]);
});

test("a request blocks after a slice, but no more once that has led to a second slice in one turn", () => {
  const { thread, calls } = policy(() => false);
  const verdicts: boolean[] = [];

  for (const sliceCount of [1, 2, 1]) {
    thread.endTurn(1000);
    calls.mayBlock("other");
    for (let count = 0; count < sliceCount; count += 1) {
      thread.ms += 1000;
      verdicts.push(calls.mayBlock("other"));
    }
  }

  expect(verdicts).toEqual([true, true, false, false]);
});

test("a turn that waited for events is not slow", () => {
  const { thread, calls } = policy(() => false);

  thread.endTurn(1, 1000);

  expect(calls.mayBlock("other")).toBe(false);
});

test("a write that waited for slow turns is no stall, and one that blocked for longer than its share is", () => {
  const { thread, calls } = policy(() => false);
  thread.endTurn(1000);

  calls.wrote(2000);
  const before = calls.mayBlock("round");
  calls.blocked(250);

  expect([before, calls.mayBlock("round")]).toEqual([true, false]);
});

test("slow turns do not block on a device that owes an answer", () => {
  const { thread, calls } = policy(() => false);
  calls.left();

  for (let count = 0; count < 4; count += 1) thread.endTurn(1000);
  const before = calls.mayBlock("other");
  calls.returned();

  expect([before, calls.mayBlock("other")]).toEqual([false, true]);
});

test("Node.js counts the turns of this thread", async () => {
  const thread = callingThread();
  await setImmediate();
  const before = thread?.turn() ?? Number.NaN;

  await setImmediate();

  expect(thread?.turn()).toBe(before + 1);
});

/** A file of 1 MiB that counts as quick, whatever this machine does. */
async function quickFile(
  blocking = policy().calls,
): Promise<{ readonly path: string; readonly device: FileDevice }> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-"));
  const path = join(folder, "volume");
  await createVolumeFile(path, 1_048_576n);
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

test("while turns are slow, a record is written, synced and read back without a turn", async () => {
  const { thread, calls } = policy(() => false);
  const { device } = await quickFile(calls);
  const into = new Uint8Array(4096);
  thread.endTurn(1000);
  const before = callingThread()?.turn();

  await device.write(0n, pattern(4096, 2), { isDurable: false });
  await device.flush();
  await device.read(0n, into);

  expect([callingThread()?.turn(), sameBytes(into, pattern(4096, 2))]).toEqual([before, true]);
});

test("a blocking read of a file that was cut off fails like any other", async () => {
  const { path, device } = await quickFile();
  await truncate(path, 6000);

  await expect(device.read(4096n, new Uint8Array(4096))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_READ",
  });
});
