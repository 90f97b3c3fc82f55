/* One server's thread, as its process sees it. It keeps the process alive only while its end is awaited. */
import type { Worker } from "node:worker_threads";
import { type Deferred, deferred, type Logger, onAbort } from "@holdfast/environment/internal";
import { type DeputySettings, type FromDeputy, type ToDeputy, unpackError } from "./messages.ts";

/** A worker that runs server-main.ts. */
export class DeputyThread {
  readonly #worker: Worker;
  readonly #log: Logger;
  readonly #onShortage: () => void;
  readonly #loaded: Deferred<boolean> = deferred();
  readonly #ended: Deferred<unknown> = deferred();
  #joined: Deferred<boolean> | undefined;
  #isOver = false;

  /** @param onShortage - Called when its server lacks blocks. */
  constructor(worker: Worker, log: Logger, onShortage: () => void) {
    this.#onShortage = onShortage;
    let cause: unknown;
    this.#worker = worker;
    this.#log = log;
    worker.on("message", (message: FromDeputy) => this.#receive(message));
    worker.on("error", (error) => {
      cause = error;
    });
    worker.on("exit", () => {
      this.#isOver = true;
      this.#loaded.resolve(false);
      this.#joined?.resolve(false);
      this.#ended.resolve(cause);
    });
    worker.unref();
  }

  /** Resolves with true when its program runs, and with false if it has ended before. */
  get loaded(): Promise<boolean> {
    return this.#loaded.promise;
  }

  /** Resolves when the thread has ended, with its error if it had one. */
  get ended(): Promise<unknown> {
    return this.#ended.promise;
  }

  /** True once it has ended, or was told to. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Lets it join under this rid. False if it has ended first. @throws the error of the opening; another one may follow. */
  join(rid: bigint, settings: DeputySettings): Promise<boolean> {
    if (this.#isOver) return Promise.resolve(false);
    this.#joined = deferred();
    this.#send({ type: "open", rid, settings });
    return this.#joined.promise;
  }

  /** Makes it end unless it serves soon. */
  expectRole(): void {
    this.#send({ type: "expect-role" });
  }

  /** Ends it cleanly, or as in a crash when `signal` aborts. */
  async close(signal?: AbortSignal): Promise<void> {
    const terminate = (): void => void this.#worker.terminate();
    this.#isOver = true;
    this.#worker.ref();
    if (this.#joined === undefined || signal?.aborted === true) terminate();
    else this.#send({ type: "close" });
    await this.ended.finally(onAbort(signal, terminate));
  }

  #receive(message: FromDeputy): void {
    switch (message.type) {
      case "loaded":
        return this.#loaded.resolve(true);
      case "joined":
        return this.#joined?.resolve(true);
      case "shortage":
        return this.#onShortage();
      case "refused":
        return this.#joined?.reject(unpackError(message.error));
      case "log": {
        const { level, facts, error } = message;
        return this.#log[level]({ ...facts, ...(error && { err: unpackError(error) }) }, message.message);
      }
    }
  }

  #send(message: ToDeputy): void {
    this.#worker.postMessage(message, []);
  }
}
