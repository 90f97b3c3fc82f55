/* One deputy, as its principal's thread sees it. It keeps the process alive only while its end is awaited. */
import type { MessagePort } from "node:worker_threads";
import { type Logger, onAbort } from "@holdfast/environment/internal";
import type { DeputyHost } from "./deputy-host.ts";
import { type DeputySettings, type FromDeputy, type ToDeputy, unpackError } from "./messages.ts";

/** A member in the server's thread, which runs deputy-main.ts. */
export class Deputy {
  /** Resolves when the deputy has ended, with its error or that of the thread if there was one. */
  readonly ended: Promise<unknown>;
  readonly #port: MessagePort;
  readonly #keepAlive: () => void;
  readonly #log: Logger;
  readonly #onShortage: () => void;
  readonly #loaded: PromiseWithResolvers<boolean> = Promise.withResolvers();
  readonly #served: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #left: PromiseWithResolvers<unknown> = Promise.withResolvers();
  #joined: PromiseWithResolvers<boolean> | undefined;
  #isOver = false;

  /** @param onShortage - Called when the deputy's server lacks blocks. @throws the error of starting the thread. */
  constructor(host: DeputyHost, log: Logger, onShortage: () => void) {
    const { port, keepAlive, release } = host.take((cause) => this.#left.resolve(cause));
    this.#port = port;
    this.#keepAlive = keepAlive;
    this.#log = log;
    this.#onShortage = onShortage;
    port.on("message", (message: FromDeputy) => this.#receive(message)).unref();
    this.ended = this.#left.promise.then(async (cause) => {
      this.#isOver = true;
      this.#loaded.resolve(false);
      this.#joined?.resolve(false);
      this.#served.resolve();
      await release();
      return cause;
    });
  }

  /** Resolves with true when the deputy's code is running, or with false if the deputy ended first. */
  get loaded(): Promise<boolean> {
    return this.#loaded.promise;
  }

  /** True once the deputy has ended, or was told to end. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Makes the deputy join under this rid. False if the deputy ended first.
   * @throws the error of the opening, which may then be retried.
   */
  join(rid: bigint, settings: DeputySettings): Promise<boolean> {
    if (this.#isOver) return Promise.resolve(false);
    this.#joined = Promise.withResolvers();
    this.#send({ type: "open", rid, settings });
    return this.#joined.promise;
  }

  /** Tells the deputy to end unless it soon becomes the server. Resolves when it serves or has ended. */
  expectRole(): Promise<void> {
    this.#send({ type: "expect-role" });
    return this.#served.promise;
  }

  /** Ends the deputy cleanly, or without a farewell when `signal` aborts. */
  async close(signal?: AbortSignal): Promise<void> {
    const abort = (): void => this.#send({ type: "abort" });
    this.#isOver = true;
    this.#keepAlive();
    // Do not wait for an answer: the deputy has opened nothing, and the thread may still be loading.
    if (this.#joined === undefined) this.#left.resolve(undefined);
    this.#send({ type: signal?.aborted === true ? "abort" : "close" });
    await this.ended.finally(onAbort(signal, abort));
  }

  #receive(message: FromDeputy): void {
    switch (message.type) {
      case "loaded":
        return this.#loaded.resolve(true);
      case "joined":
        return this.#joined?.resolve(true);
      case "serves":
        return this.#served.resolve();
      case "shortage":
        return this.#onShortage();
      case "refused":
        return this.#joined?.reject(unpackError(message.error));
      case "left":
        return this.#left.resolve(message.error && unpackError(message.error));
      case "log": {
        const { level, facts, error } = message;
        return this.#log[level]({ ...facts, ...(error && { err: unpackError(error) }) }, message.message);
      }
    }
  }

  #send(message: ToDeputy): void {
    this.#port.postMessage(message, []);
  }
}
