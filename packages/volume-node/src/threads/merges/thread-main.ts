/*
 * The program of the merge thread. It holds no descriptor and no connection, so it can never write by itself.
 */
import { parentPort, workerData } from "node:worker_threads";
import { runCompaction } from "@holdfast/compaction";
import {
  type BlockDevice,
  CancelledError,
  defer,
  HoldfastError,
  invariant,
  Semaphore,
  toPlain,
} from "@holdfast/environment/internal";
import { setImmediate } from "@holdfast/environment/real-time";
import { nodeClock } from "@holdfast/platform-node";
import {
  type DeviceRequest,
  type FromThread,
  type MergeOrder,
  SLOT_BYTES,
  SLOT_COUNT,
  type ToThread,
  viewRequestBytes,
} from "./thread-messages.ts";

type Call = Pick<DeviceRequest, "type" | "merge" | "offsetBytes">;

const memory: SharedArrayBuffer = workerData;
const slots = new Semaphore(SLOT_COUNT);
const freeSlots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
const answers = new Map<number, PromiseWithResolvers<void>>();

parentPort?.on("message", (message: ToThread) => {
  if (message.type === "merge") run(message).catch(crash);
  else if (message.type === "served") answers.get(message.slot)?.resolve();
  else answers.get(message.slot)?.reject(new CancelledError("the compaction"));
});

async function run(order: MergeOrder): Promise<void> {
  const { merge, job, fsid, rid, term } = order;
  try {
    const result = await runCompaction(job, { device: deviceOf(order), fsid, rid, term, clock: nodeClock });
    send({ type: "done", merge, result });
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    send({ type: "failed", merge, error: toPlain(error) });
  }
}

/** Ends the thread with an error, however the process treats unhandled rejections. */
function crash(error: unknown): void {
  setImmediate(() => {
    throw error;
  });
}

function deviceOf({ merge, device }: MergeOrder): BlockDevice {
  return {
    ...device,
    read: (offsetBytes, into) => inPieces({ type: "read", merge, offsetBytes }, into),
    write: (offsetBytes, bytes, { isDurable }) =>
      inPieces({ type: isDurable ? "write-durably" : "write", merge, offsetBytes }, bytes),
    flush: () => ask({ type: "flush", merge, offsetBytes: 0n }, new Uint8Array(0)),
    close: () => Promise.resolve(),
  };
}

async function inPieces(call: Call, bytes: Uint8Array): Promise<void> {
  const pieces: Promise<void>[] = [];
  for (let start = 0; start < bytes.length; start += SLOT_BYTES)
    pieces.push(
      ask(
        { ...call, offsetBytes: call.offsetBytes + BigInt(start) },
        bytes.subarray(start, start + SLOT_BYTES),
      ),
    );
  for (const piece of await Promise.allSettled(pieces)) if (piece.status === "rejected") throw piece.reason;
}

function ask(call: Call, bytes: Uint8Array): Promise<void> {
  return slots.run(async () => {
    const slot = freeSlots.pop();
    invariant(slot !== undefined, "the semaphore counts the free slots");
    using _ = defer(() => freeSlots.push(slot));
    const request = { ...call, slot, lengthBytes: bytes.length };
    const answer = Promise.withResolvers<void>();
    answers.set(slot, answer);
    if (call.type !== "read") viewRequestBytes(memory, request).set(bytes);
    send(request);
    await answer.promise;
    if (call.type === "read") bytes.set(viewRequestBytes(memory, request));
  });
}

function send(message: FromThread): void {
  parentPort?.postMessage(message, []);
}
