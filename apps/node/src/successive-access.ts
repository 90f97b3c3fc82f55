/*
 * Access through one membership after another: what is asked for between two of them waits a little for the next one.
 */
import { type Deferred, deferred, firstCause, HoldfastError } from "@holdfast/environment";
import type { LockList } from "@holdfast/lock-protocol";
import type { Change, Entry, FenceReply, FenceRequest, StatusReply, TuneRequest } from "@holdfast/member";
import type { CommandAccess, AccessScan } from "./access.ts";
import type { Volume } from "./open-volume.ts";
import { VolumeAccess } from "./volume-access.ts";
import type { Call } from "./calls/call.ts";

/** Who asks is told why after so long, in milliseconds: well before a command gives up by itself and knows nothing. */
const PATIENCE_MS = 5000;

/** This process is no member at the moment, and opens the volume again. */
export class ReopeningError extends HoldfastError<"ERR_HOLDFAST_REOPENING", Record<string, never>> {
  constructor(reason: Error) {
    super(
      "ERR_HOLDFAST_REOPENING",
      "retry",
      `the local member has left the volume${firstCause(reason)} and opens it again: nothing of this call was done, try it later`,
      {},
      { cause: reason },
    );
  }
}

/** Reaches a volume through the membership of the moment. */
export class SuccessiveAccess implements CommandAccess {
  readonly via = "own membership" as const;
  #access: CommandAccess | undefined;
  #next: Deferred<CommandAccess> = deferred();
  #reason: Error = new Error("it has not begun");

  /** A membership has begun. */
  use(volume: Volume): void {
    this.#access = new VolumeAccess(volume);
    this.#next.resolve(this.#access);
  }

  /** It is over; another one may follow. */
  pause(reason: Error): void {
    this.#access = undefined;
    this.#reason = reason;
    this.#next = deferred();
  }

  async get(dataset: string, key: string): Promise<Uint8Array | undefined> {
    return (await this.#now()).get(dataset, key);
  }

  async batch(dataset: string, changes: readonly Change[]): Promise<void> {
    return (await this.#now()).batch(dataset, changes);
  }

  async *pages(dataset: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void> {
    yield* (await this.#now()).pages(dataset, scan);
  }

  async count(dataset: string, scan: AccessScan, onProgress: (count: number) => void): Promise<number> {
    return (await this.#now()).count(dataset, scan, onProgress);
  }

  async datasets(): Promise<readonly string[]> {
    return (await this.#now()).datasets();
  }

  async createDataset(name: string): Promise<void> {
    return (await this.#now()).createDataset(name);
  }

  async renameDataset(name: string, newName: string): Promise<void> {
    return (await this.#now()).renameDataset(name, newName);
  }

  async destroyDataset(name: string): Promise<void> {
    return (await this.#now()).destroyDataset(name);
  }

  async call<Request, Reply>(call: Call<Request, Reply>, request: Request): Promise<Reply> {
    return (await this.#now()).call(call, request);
  }

  async status(): Promise<StatusReply> {
    return (await this.#now()).status();
  }

  async locks(prefix: string): Promise<LockList> {
    return (await this.#now()).locks(prefix);
  }

  async tune(change: TuneRequest): Promise<void> {
    return (await this.#now()).tune(change);
  }

  async fence(request: FenceRequest): Promise<FenceReply> {
    return (await this.#now()).fence(request);
  }

  async close(): Promise<void> {
    await this.#access?.close();
  }

  #now(): Promise<CommandAccess> {
    if (this.#access !== undefined) return Promise.resolve(this.#access);
    const { promise } = this.#next;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new ReopeningError(this.#reason)), PATIENCE_MS);
      void promise.then((access) => {
        clearTimeout(timer);
        resolve(access);
      });
    });
  }
}
