/*
 * The requests of one server that wait for answers.
 *
 * All watchers get the changes in one order, and a server watches before it writes its item. So the servers that have an item when a
 * request comes back through the watch are those that get it too. The request waits until each has answered or lost its item.
 */
import { randomUUID } from "node:crypto";
import type { Cancel } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { type ClusterResponse, MessageType } from "socket.io-adapter";
import type { Answer } from "./envelope.ts";

/** Takes a response, and returns true if it is the last one of its server. */
export type Collector = (response: ClusterResponse) => boolean;

interface Waiting {
  readonly collect: Collector;
  readonly done: PromiseWithResolvers<void>;
  /** The servers that still have to answer. Undefined until the request has come back through the watch. */
  missing?: Set<string>;
  answeredCount: number;
  cancelTimer?: Cancel;
}

/** The pending requests. Methods that take an id do nothing once that request has ended. */
export class Requests {
  readonly #waiting: Map<string, Waiting> = new Map();

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** `done` resolves when no answer is missing. */
  begin(collect: Collector): { readonly id: string; readonly done: Promise<void> } {
    const [id, done] = [randomUUID(), Promise.withResolvers<void>()];
    this.#waiting.set(id, { collect, done, answeredCount: 0 });
    return { id, done: done.promise };
  }

  /** Sets the timeout of a request. */
  limit(id: string, timeoutMs: number): void {
    const request = this.#waiting.get(id);
    if (request === undefined) return;
    request.cancelTimer = nodeClock.at(nodeClock.now() + timeoutMs, () => this.fail(id, timeoutOf(request)));
  }

  /** Sets the servers whose answers a request waits for. */
  expect(id: string, keys: readonly string[]): void {
    const request = this.#waiting.get(id);
    if (request === undefined) return;
    request.missing = new Set(keys);
    if (keys.length === 0) this.#take(id)?.resolve();
  }

  answer(answer: Answer): void {
    const { requestId } = answer.data;
    const request = this.#waiting.get(requestId);
    // Ignores unexpected answers. An evicted server, for example, answers late after it has rejoined.
    if (request?.missing?.has(answer.uid) !== true) return;
    if (answer.type !== MessageType.ADAPTER_CLOSE) {
      if (!request.collect(answer)) return;
      request.answeredCount += 1;
    }
    this.#stopWaiting(requestId, answer.uid);
  }

  /** Stops all requests from waiting for this server. */
  forget(key: string): void {
    for (const id of this.#waiting.keys()) this.#stopWaiting(id, key);
  }

  fail(id: string, error: unknown): void {
    this.#take(id)?.reject(error);
  }

  failAll(error: Error): void {
    for (const id of this.#waiting.keys()) this.fail(id, error);
  }

  /** Resolves when the present requests have ended. */
  async settled(): Promise<void> {
    await Promise.allSettled(Array.from(this.#waiting.values(), ({ done }) => done.promise));
  }

  #stopWaiting(id: string, key: string): void {
    const missing = this.#waiting.get(id)?.missing;
    if (missing?.delete(key) === true && missing.size === 0) this.#take(id)?.resolve();
  }

  #take(id: string): PromiseWithResolvers<void> | undefined {
    const request = this.#waiting.get(id);
    this.#waiting.delete(id);
    request?.cancelTimer?.();
    return request?.done;
  }
}

/** The error that programs know from Socket.IO's own adapters. */
function timeoutOf({ missing, answeredCount }: Waiting): Error {
  if (missing === undefined) return new Error("timeout reached: the request has not passed the database");
  return new Error(
    `timeout reached: only ${answeredCount} responses received out of ${answeredCount + missing.size}`,
  );
}
