/* Executes the processes' calls of the bucket. A request outlives the process that has sent it, as it does at a server. */
import { Readable } from "node:stream";
import type { Bucket } from "@holdfast/backup";

/** The calls of {@link Bucket}, with arguments and results that fit into a message. */
export interface BucketCalls {
  put(key: string, bytes: Uint8Array): Promise<number>;
  read(key: string, range: Parameters<Bucket["read"]>[1]): Promise<Uint8Array | undefined>;
  list(folder: string, after: string | undefined): Promise<{ key: string; sizeBytes: number }[]>;
  folders(folder: string): Promise<readonly string[]>;
  delete(key: string): Promise<void>;
}

/** What a process asks of the drill. */
export interface DrillCalls extends BucketCalls {
  /** Resolves when a sender may answer its order. */
  answer(): Promise<void>;
}

/** Where the requests are executed. */
export type Files = Pick<Bucket, keyof BucketCalls>;

/** A fault decides whether and when a request is executed, and what its caller hears. */
export type Fault = <T>(execute: () => Promise<T>, caller: string) => Promise<T>;

/** The bucket of one seed. A request is described as `CALLER CALL KEY`. */
export class FaultyBucket {
  /** The requests that match fail. */
  outage: RegExp | undefined;
  /** The callers whose requests about questions fail, so that they answer none. */
  readonly deaf: Set<string> = new Set();
  /** The next request that matches meets the fault, which clears the trap. */
  trap: { readonly pattern: RegExp; readonly fault: Fault } | undefined;
  /** Runs between a sender's last save and its answer. */
  onAnswer: ((caller: string) => Promise<void>) | undefined;
  /** The last caller that has changed a history. */
  lastAuthor = "";
  /** The callers that have written or deleted any file. */
  readonly writers: Set<string> = new Set();
  readonly #folder: Files;
  readonly #note: (text: string) => void;
  readonly #running: Set<Promise<unknown>> = new Set();

  constructor(folder: Files, note: (text: string) => void) {
    this.#folder = folder;
    this.#note = note;
  }

  callsOf(caller: string): DrillCalls {
    const [folder, { signal }] = [this.#folder, new AbortController()];
    const run = <T>(call: string, execute: () => Promise<T>): Promise<T> => {
      const result = this.#run({ caller, call }, execute).finally(() => this.#running.delete(result));
      this.#running.add(result);
      return result;
    };
    return {
      put: (key, bytes) => run(`put ${key}`, () => folder.put(key, Readable.from([bytes]), signal)),
      read: (key, range) => run(`read ${key}`, () => folder.read(key, range, signal)),
      list: (key, after) =>
        run(`list ${key}`, () => Readable.from(folder.list(key, { after, signal })).toArray()),
      folders: (key) => run(`folders ${key}`, () => folder.folders(key, signal)),
      delete: (key) => run(`delete ${key}`, () => folder.delete(key, signal)),
      answer: async () => await this.onAnswer?.(caller),
    };
  }

  async settled(): Promise<void> {
    await Promise.allSettled(this.#running);
  }

  async #run<T>(
    { caller, call }: Readonly<Record<"caller" | "call", string>>,
    execute: () => Promise<T>,
  ): Promise<T> {
    const [request, { trap }] = [`${caller} ${call}`, this];
    if (this.outage?.test(request) === true) throw new Error("the bucket is down");
    if (this.deaf.has(caller) && call.includes(" talks/")) throw new Error("the request is lost");
    if (/^(?:put|delete) (?:objects|histories)\//.test(call)) this.lastAuthor = caller;
    if (/^(?:put|delete) /.test(call)) {
      this.writers.add(caller);
      this.#note(request);
    }
    if (trap?.pattern.test(request) !== true) return await execute();
    this.trap = undefined;
    this.#note(`the fault meets ${request}`);
    return await trap.fault(execute, caller);
  }
}
