import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { type CompactionJob, type CompactionPorts, runCompaction } from "@holdfast/compaction";
import { type BlockDevice, deviceWith, type Logger, SILENT_LOGGER } from "@holdfast/environment/internal";
import { userKey } from "@holdfast/item-store";
import { SparseDevice } from "@holdfast/memory-ports";
import { nodeClock } from "@holdfast/platform-node";
import { SegmentReader, SegmentWriter } from "@holdfast/segment";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { StartWorker } from "../../src/threads/merges/merge-thread.ts";
import { startWorker } from "../../src/threads/merges/start-worker.ts";
import { DEATHS_MAX, ThreadedMerges, type ThreadLimits } from "../../src/threads/merges/threaded-merges.ts";

const AT_ONCE: ThreadLimits = {
  jobBlocksMin: 0,
  longItemBlocks: Infinity,
  startBlocks: 0,
  idleMs: 60_000,
  retryMs: Infinity,
};
const ITEM_COUNT = 200;
const VALUE_BYTES = 8000;

const device = new SparseDevice();
const ports: CompactionPorts = { device, fsid: 5n, rid: 7n, term: 1n, clock: nodeClock };
const shared = new ThreadedMerges(SILENT_LOGGER, startWorker, AT_ONCE);
let job: CompactionJob;

beforeAll(async () => {
  const upper = [];
  for (const id of [2n, 1n]) {
    const extent = { start: id * 1024n, lengthBlocks: 1024 };
    const writer = new SegmentWriter({ device, fsid: 5n, writer: 7n, term: 1n, id, level: 0, extent });
    for (let item = Number(id) - 1; item < ITEM_COUNT; item += 2)
      writer.add(new Uint8Array(32).fill(item), id, new Uint8Array(VALUE_BYTES).fill(item));
    upper.push({ ...(await writer.finish()), order: id });
  }
  const outputs = [{ id: 3n, extent: { start: 4096n, lengthBlocks: 1024 } }];
  const kind = { isMove: false, isRewrite: false, dropTombstones: true, splitAfter: undefined };
  job = { id: 1n, upperLevel: 0, upper, lower: [], newer: [], outputs, ...kind };
});

afterAll(() => shared.release());

function watched(
  start: StartWorker,
  limits = AT_ONCE,
): { merges: ThreadedMerges; workers: Worker[]; warnings: unknown[] } {
  const workers: Worker[] = [];
  const warnings: unknown[] = [];
  const log: Logger = { ...SILENT_LOGGER, warn: (facts) => void warnings.push(Reflect.get(facts, "event")) };
  const counted: StartWorker = (memory) => {
    const worker = start(memory);
    workers.push(worker);
    return worker;
  };
  const merges = new ThreadedMerges(log, counted, limits);
  onTestFinished(() => merges.release());
  return { merges, workers, warnings };
}

/** A device whose writes wait for `gate`, and fail if it does. */
function gated(gate: Promise<void>): { slow: BlockDevice; writing: Promise<void>; offsets: bigint[] } {
  const writing = Promise.withResolvers<void>();
  const offsets: bigint[] = [];
  const slow = deviceWith(device, {
    write: async (offsetBytes, bytes, options) => {
      offsets.push(offsetBytes);
      writing.resolve();
      await gate;
      await device.write(offsetBytes, bytes, options);
    },
  });
  return { slow, writing: writing.promise, offsets };
}

/** A thread that asks for one write, and dies. */
function startDying(): Worker {
  const request = '{ type: "write", merge: 1, slot: 0, offsetBytes: 4096n * 4096n, lengthBytes: 4096 }';
  return new Worker(`require("node:worker_threads").parentPort.postMessage(${request});`, {
    eval: true,
    execArgv: [],
  });
}

function hasSettled(promise: Promise<unknown>): Promise<boolean> {
  return Promise.race([Promise.allSettled([promise]).then(() => true), nodeClock.yield().then(() => false)]);
}

test("a merge of long values does not pay the memory of a thread", async () => {
  const { merges, workers } = watched(startWorker, { ...AT_ONCE, longItemBlocks: 1 });
  expect(await merges.run(job, ports)).toEqual(await runCompaction(job, ports));
  expect(workers).toEqual([]);
});

test("a merge in the thread writes what one in the event loop does, and an idle thread ends", async () => {
  const { merges, workers, warnings } = watched(startWorker, { ...AT_ONCE, idleMs: 1 });

  const result = await merges.run(job, ports);
  await Promise.all(workers.map((worker) => once(worker, "exit")));

  const [reader] = await Promise.all(result.outputs.map((ref) => SegmentReader.open(device, 5n, ref)));
  for (let item = 0; item < ITEM_COUNT; item += 1)
    expect((await reader?.get(new Uint8Array(32).fill(item)))?.value?.at(-1)).toBe(item);
  expect(result).toEqual(await runCompaction(job, ports));
  expect([workers.length, warnings]).toEqual([1, []]);
});

test("a merge in the thread sets aside the version that a snapshot sees", async () => {
  const key = userKey(1n, Uint8Array.of(1));
  const upper = [];
  for (const id of [12n, 11n]) {
    const extent = { start: id * 8n, lengthBlocks: 8 };
    const writer = new SegmentWriter({ device, fsid: 5n, writer: 7n, term: 1n, id, level: 0, extent });
    writer.add(key, 0n, Uint8Array.of(Number(id)));
    upper.push({ ...(await writer.finish()), order: id, cuts: { max: Number(id), isFixed: true } });
  }
  const bases = [{ dataset: 1n, snapshots: [12], all: [12] }];
  const past = { bases, known: undefined, pilesMax: 16, firstId: 100n };
  const outputs = [13n, 14n].map((id) => ({ id, extent: { start: id * 64n, lengthBlocks: 64 } }));
  const { merges, workers, warnings } = watched(startWorker);

  const result = await merges.run({ ...job, upper, outputs, past }, ports);

  const values = [];
  for (const ref of [...result.outputs, ...(result.aside ?? [])])
    values.push((await (await SegmentReader.open(device, 5n, ref)).get(key))?.value?.[0]);
  expect([values, workers.length, warnings]).toEqual([[12, 11], 1, []]);
});

test("the footer of a merge in the thread is written durably, after a flush", async () => {
  const calls: string[] = [];
  const noting = deviceWith(device, {
    write: async (_offset, _bytes, { isDurable }) => void calls.push(isDurable ? "durable" : "write"),
    flush: async () => void calls.push("flush"),
  });

  await shared.run(job, { ...ports, device: noting });

  expect(calls.slice(-3)).toEqual(["write", "flush", "durable"]);
});

test("an error in the thread keeps its code, and an error of the device is the device's own", async () => {
  const error = new Error("bad sector");
  const failing = deviceWith(device, { write: () => Promise.reject(error) });

  await expect(shared.run({ ...job, upperLevel: 1 }, ports)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_COMPACTION_JOB",
    facts: { job: 1n },
  });
  await expect(shared.run(job, { ...ports, device: failing })).rejects.toBe(error);
});

test("a cancelled merge starts no further write, ends when none is in flight, and leaves the thread usable", async () => {
  const gate = Promise.withResolvers<void>();
  const { slow, writing, offsets } = gated(gate.promise);
  const aborter = new AbortController();
  const running = shared.run(job, { ...ports, device: slow, signal: aborter.signal });
  await writing;

  aborter.abort();
  const startedCount = offsets.length;

  expect(await hasSettled(running)).toBe(false);
  gate.resolve();
  await expect(running).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  expect((await shared.run(job, ports)).outputs).toMatchObject([{ itemCount: ITEM_COUNT }]);
  expect(offsets).toHaveLength(startedCount);
});

test("the merge of a dead thread is not done again over a write that may still land", async () => {
  const { merges, workers } = watched(startDying);
  const gate = Promise.withResolvers<void>();
  const { slow, offsets } = gated(gate.promise);
  const running = merges.run(job, { ...ports, device: slow });
  await Promise.all(workers.map((worker) => once(worker, "exit")));

  expect(await hasSettled(running)).toBe(false);
  gate.reject(new Error("timed out"));

  await expect(running).rejects.toThrow("timed out");
  expect(offsets).toHaveLength(1);
});

test("merges succeed though their threads die, and threads that keep dying are given up", async () => {
  const { merges, workers, warnings } = watched(startDying);

  for (let count = 0; count <= DEATHS_MAX; count += 1)
    expect((await merges.run(job, ports)).outputs).toMatchObject([{ itemCount: ITEM_COUNT }]);

  expect(workers).toHaveLength(DEATHS_MAX);
  expect(warnings).toEqual(["compaction.thread-died", "compaction.thread-died", "compaction.no-thread"]);
});

test.each<[string, StartWorker]>([
  [
    "has left the thread's file out",
    () => new Worker(new URL("absent.js", import.meta.url), { execArgv: [] }),
  ],
  ["knows no import.meta.url", () => new Worker(new URL("thread-main.js"))],
])("where a bundler %s, merges run in the event loop after one warning", async (_, start) => {
  const { merges, warnings } = watched(start);

  for (let count = 0; count < 2; count += 1)
    expect((await merges.run(job, ports)).outputs).toMatchObject([{ itemCount: ITEM_COUNT }]);

  expect(warnings).toEqual(["compaction.no-thread"]);
});

test("merges get their thread after a time without a free file descriptor", async () => {
  let failuresLeft = 2;
  const start: StartWorker = (memory) => {
    if (failuresLeft === 0) return startWorker(memory);
    failuresLeft -= 1;
    throw new Error("EMFILE");
  };
  const { merges, workers, warnings } = watched(start, { ...AT_ONCE, retryMs: 0 });

  for (let count = 0; count < 3; count += 1)
    expect((await merges.run(job, ports)).outputs).toMatchObject([{ itemCount: ITEM_COUNT }]);

  expect(workers).toHaveLength(1);
  expect(warnings).toEqual(["compaction.no-thread"]);
});

test("a thread that was told to end has not died, also if its exit comes at once, as under Deno", async () => {
  const { merges, warnings } = watched((memory) => {
    const worker = startWorker(memory);
    const terminate = worker.terminate.bind(worker);
    worker.terminate = () => {
      worker.emit("exit", 1);
      return terminate();
    };
    return worker;
  });
  await merges.run(job, ports);

  merges.release();

  expect(warnings).toEqual([]);
});

test("small merges start no thread, and others only when they add up", async () => {
  const small = watched(startDying, { ...AT_ONCE, jobBlocksMin: 1000 });
  const adding = watched(startDying, { ...AT_ONCE, startBlocks: 700 });

  await small.merges.run(job, ports);
  await adding.merges.run(job, ports);
  expect([small.workers, adding.workers]).toEqual([[], []]);

  await adding.merges.run(job, ports);
  expect(adding.workers).toHaveLength(1);
});

test("the thread has a small young generation, and the old generation of any other thread", async () => {
  const workers = [
    startWorker(new SharedArrayBuffer(0)),
    new Worker("setInterval(() => {}, 1000)", { eval: true }),
  ];
  onTestFinished(async () => void (await Promise.all(workers.map((worker) => worker.terminate()))));
  await Promise.all(workers.map((worker) => once(worker, "online")));

  const [own, usual] = workers.map(({ resourceLimits }) => resourceLimits);

  expect(own).toEqual({ ...usual, maxYoungGenerationSizeMb: 3 });
});
