/*
 * A thread that makes calls of `node:fs`, one at a time, while the thread pool of Node.js is full.
 *
 * Its program is a text, because loading a file needs the pool. Node.js ends a thread only after the threads that it has started, and those
 * only between system calls. So whatever proves the end of a member's process or thread proves the end of these writes too.
 */
import { Worker } from "node:worker_threads";
import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import { canStartThread, checkRoomForThread, TEXT_THREAD } from "./room-for-thread.ts";

/** After this long without work, the thread ends to free its memory. */
const IDLE_MS = 10_000;

/** The thread's source. It sends the fields of an error itself, because `postMessage` would drop `code` and `errno`. */
const PROGRAM = `
const fs = process.getBuiltinModule("node:fs");
const { parentPort } = process.getBuiltinModule("node:worker_threads");
const calls = {
  read: (descriptor, memory, length, position) => fs.readSync(descriptor, new Uint8Array(memory, 0, length), 0, length, position),
  write: (descriptor, memory, length, position) => fs.writeSync(descriptor, new Uint8Array(memory, 0, length), 0, length, position),
  realpath: fs.realpathSync.native,
};
parentPort.on("message", ([name, words]) => {
  try {
    parentPort.postMessage({ value: (calls[name] ?? fs[name + "Sync"])(...words) });
  } catch (error) {
    parentPort.postMessage({ failure: { ...error, message: error.message } });
  }
});
parentPort.postMessage({});
`;

interface Answer {
  readonly value?: unknown;
  readonly failure?: { readonly message: string };
}

/**
 * A worker thread that makes file system calls while the thread pool of Node.js is full. It starts on demand, and keeps
 * its process alive only during a call.
 */
export class SpareThread {
  /**
   * The descriptors that this thread has opened. Node.js wants them closed by the same thread, and may close them when
   * the thread ends.
   */
  readonly descriptors: Set<number> = new Set();
  readonly #changed: () => void;
  #state: "absent" | "starting" | "free" | "busy" | "impossible" = "absent";
  #worker: Worker | undefined;
  #answer: PromiseWithResolvers<unknown> | undefined;
  #idleTimer: Timer | undefined;
  /**
   * The buffer that both threads share, because messages would copy the bytes three times. A growable buffer is
   * page-aligned, as O_DIRECT needs.
   */
  #memory: SharedArrayBuffer | undefined;
  /** The target of the read that is under way. */
  #into: Uint8Array | undefined;

  /** @param changed - Called when the thread has become free, or could not start. */
  constructor(changed: () => void) {
    this.#changed = changed;
    if (!canStartThread()) this.#state = "impossible";
  }

  get isFree(): boolean {
    return this.#state === "free";
  }

  /**
   * False if the spare worker thread cannot be started. After a failed start it is false only for some seconds, because
   * the cause may pass.
   */
  get isPossible(): boolean {
    return this.#state !== "impossible";
  }

  /** Starts the thread, unless it runs. */
  start(): void {
    if (this.#state !== "absent") return;
    this.#state = "starting";
    try {
      checkRoomForThread();
      this.#worker = new Worker(PROGRAM, { ...TEXT_THREAD, name: "holdfast files" })
        .on("message", (answer: Answer) => this.#answered(answer))
        .on("error", (error) => this.#failed(error));
      this.#worker.unref();
    } catch (error) {
      this.#failed(error);
    }
  }

  /**
   * Calls `fs[name + "Sync"]` on the spare thread, or the function of that name that the thread's script defines. No
   * other call may be running.
   */
  call<T>(name: string, ...words: readonly unknown[]): Promise<T> {
    this.#worker?.postMessage([name, words]);
    this.#worker?.ref();
    clearTimeout(this.#idleTimer);
    this.#state = "busy";
    this.#answer = Promise.withResolvers();
    // The cast relies on the caller, which knows the result type of the call that it has named.
    return this.#answer.promise as Promise<T>;
  }

  /** Reads into `bytes` or writes them, like {@link call}. Resolves with the number of bytes. */
  transfer(
    name: "read" | "write",
    descriptor: number,
    bytes: Uint8Array,
    position?: number,
  ): Promise<number> {
    const { length } = bytes;
    if (this.#memory === undefined || this.#memory.byteLength < length)
      this.#memory = new SharedArrayBuffer(length, { maxByteLength: length });
    if (name === "read") this.#into = bytes;
    else new Uint8Array(this.#memory, 0, length).set(bytes);
    return this.call(name, descriptor, this.#memory, length, position);
  }

  #answered({ value, failure }: Answer): void {
    // The bytes are copied out now, because the next call reuses the buffer before this caller continues.
    if (this.#memory !== undefined && typeof value === "number")
      this.#into?.set(new Uint8Array(this.#memory, 0, value));
    this.#into = undefined;
    if (failure === undefined) this.#answer?.resolve(value);
    else this.#answer?.reject(Object.assign(new Error(failure.message), failure));
    this.#answer = undefined;
    this.#worker?.unref();
    this.#rest("free");
  }

  #failed(error: unknown): void {
    // If a running thread fails, the outcome of its call and the state of its descriptors are unknown. So the error is
    // rethrown.
    if (this.#state !== "starting") throw error;
    this.#rest("impossible");
  }

  #rest(state: "free" | "impossible"): void {
    this.#state = state;
    this.#idleTimer = setTimeout(() => this.#end(), IDLE_MS).unref();
    this.#changed();
  }

  #end(): void {
    if (this.descriptors.size > 0) return;
    void this.#worker?.terminate();
    this.#worker = undefined;
    this.#memory = undefined;
    this.#state = "absent";
  }
}
