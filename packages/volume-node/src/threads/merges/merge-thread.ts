/*
 * The member's side of one merge thread.
 *
 * Every read and write of a merge is made here, on the device that the member gave with the job. So the member knows of each write that may
 * still land, whatever happens to the thread. A merge that is over gets no further request served, and its call settles only when none of
 * its requests is in flight. Neither needs an answer of the thread.
 */
import type { Worker } from "node:worker_threads";
import type { CompactionJob, CompactionPorts, CompactionResult } from "@holdfast/compaction";
import {
  type BlockDevice,
  CancelledError,
  checkLive,
  fromPlain,
  onAbort,
  Semaphore,
} from "@holdfast/environment/internal";
import { onThreadExit } from "@holdfast/monitoring";
import {
  type DeviceRequest,
  type FromThread,
  SLOT_BYTES,
  SLOT_COUNT,
  type ToThread,
  viewRequestBytes,
} from "./thread-messages.ts";

/** The most concurrent requests to a file or disk: half of libuv's default pool of four threads, so that reads find a free one. */
const LOCAL_REQUESTS_MAX = 2;

/** Starts the program of thread-main.ts with this memory as its `workerData`. */
export type StartWorker = (memory: SharedArrayBuffer) => Worker;

interface Merge {
  readonly device: BlockDevice;
  readonly requests: Set<Promise<void>>;
  /** Resolves with undefined if the merge ended without a result. */
  readonly outcome: PromiseWithResolvers<CompactionResult | undefined>;
  failure?: { readonly error: unknown };
}

/** Runs merges in one worker thread, which keeps the process alive only while a merge is awaited. */
export class MergeThread {
  readonly #memory: SharedArrayBuffer = new SharedArrayBuffer(SLOT_COUNT * SLOT_BYTES);
  readonly #worker: Worker;
  readonly #merges: Map<number, Merge> = new Map();
  readonly #localRequests: Semaphore = new Semaphore(LOCAL_REQUESTS_MAX);
  #mergeCount = 0;
  #hasSpoken = false;

  /** @param onExit - Called once when the thread has ended; {@link run} must not be called afterwards. */
  constructor(start: StartWorker, onExit: (cause: unknown) => void) {
    this.#worker = start(this.#memory);
    this.#worker.on("message", (message: FromThread) => this.#receive(message));
    onThreadExit(this.#worker, (cause) => {
      onExit(cause);
      for (const number of this.#merges.keys()) this.#end(number, undefined);
    });
  }

  /** True once the thread's program is known to run. */
  get hasStarted(): boolean {
    return this.#hasSpoken;
  }

  /**
   * Runs a job. Resolves with undefined if the thread ended first and all its writes succeeded; the job may then be retried in the same
   * blocks.
   *
   * @throws as `runCompaction`.
   */
  async run(
    job: CompactionJob,
    { device, fsid, rid, term, signal }: CompactionPorts,
  ): Promise<CompactionResult | undefined> {
    checkLive(signal, "the compaction");
    this.#mergeCount += 1;
    const number = this.#mergeCount;
    const { url, sizeBytes, sectorBytes, isLocal, isCached = false } = device;
    this.#send({
      type: "merge",
      merge: number,
      job,
      fsid,
      rid,
      term,
      device: { url, sizeBytes, sectorBytes, isLocal, isCached },
    });
    const merge: Merge = { device, requests: new Set(), outcome: Promise.withResolvers() };
    this.#merges.set(number, merge);
    this.#worker.ref();
    const unwatch = onAbort(signal, () =>
      this.#fail(number, new CancelledError("the compaction", { cause: signal?.reason })),
    );
    const result = await merge.outcome.promise;
    unwatch();
    await Promise.all(merge.requests);
    if (merge.failure !== undefined) throw merge.failure.error;
    return result;
  }

  /** Ends the thread. */
  async stop(): Promise<void> {
    await this.#worker.terminate();
  }

  #receive(message: FromThread): void {
    this.#hasSpoken = true;
    if (message.type === "done") return this.#end(message.merge, message.result);
    if (message.type === "failed") return this.#fail(message.merge, fromPlain(message.error));
    const merge = this.#merges.get(message.merge);
    if (merge === undefined) return this.#send({ type: "refused", slot: message.slot });
    const serve = (): Promise<void> => this.#serve(merge, message);
    const request = merge.device.isLocal ? this.#localRequests.run(serve) : serve();
    merge.requests.add(request);
    void request.then(() => merge.requests.delete(request));
  }

  async #serve(merge: Merge, request: DeviceRequest): Promise<void> {
    try {
      if (this.#merges.has(request.merge))
        await perform(merge.device, request, viewRequestBytes(this.#memory, request));
    } catch (error) {
      // This replaces any other outcome: after a failed write the blocks must not be used again.
      merge.failure = { error };
      this.#end(request.merge, undefined);
    }
    this.#send({ type: this.#merges.has(request.merge) ? "served" : "refused", slot: request.slot });
  }

  #fail(number: number, error: Error): void {
    const merge = this.#merges.get(number);
    if (merge !== undefined) merge.failure = { error };
    this.#end(number, undefined);
  }

  #end(number: number, result: CompactionResult | undefined): void {
    this.#merges.get(number)?.outcome.resolve(result);
    if (this.#merges.delete(number) && this.#merges.size === 0) this.#worker.unref();
  }

  #send(message: ToThread): void {
    this.#worker.postMessage(message, []);
  }
}

function perform(
  device: BlockDevice,
  { type, offsetBytes }: DeviceRequest,
  bytes: Uint8Array,
): Promise<void> {
  if (type === "read") return device.read(offsetBytes, bytes);
  if (type === "flush") return device.flush();
  return device.write(offsetBytes, bytes, { isDurable: type === "write-durably" });
}
