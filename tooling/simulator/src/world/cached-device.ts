/*
 * A file in the kernel's page cache as one process sees it: the BlockDevice port with `isCached`.
 *
 * A durable write is a plain write and then a sync, so its process may die in between. It is repeated once if the sync reports a failure.
 */
import { DONE } from "@holdfast/environment/internal";
import type { WriteOptions } from "@holdfast/environment";
import { injectedError, SimulatedDevice } from "./device.ts";
import type { DiskRequests } from "./disk-requests.ts";
import type { KernelCache } from "./kernel-cache.ts";
import type { SimulatedProcess } from "./process.ts";

/** One process's handle on a disk with a {@link KernelCache}. */
export class CachedDevice extends SimulatedDevice {
  readonly isCached = true;
  readonly #cache: KernelCache;
  readonly #process: SimulatedProcess;
  /** The kernel's count of failures at the end of this device's latest sync. */
  #reportedCount: number;
  /** Counts of the writes that rely on a flush: those that have begun, have ended, and are known to be stable. */
  readonly #covered = { begun: 0, ended: 0, stable: 0 };
  /** True once a failure may have hit such a write. */
  #hasLoss = false;

  /** Made by `SimulatedDisk.open`. */
  constructor(disk: DiskRequests, process: SimulatedProcess, url: string, cache: KernelCache) {
    super(disk, process, url);
    this.#cache = cache;
    this.#process = process;
    this.#reportedCount = cache.failureCount;
  }

  override write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions): Promise<void> {
    // A write with `visible` may block, but a cached device never calls it.
    const plain = { isDurable: false, visible: options.visible && ((): void => {}) };
    const write = (): Promise<void> => {
      this.#cache.dirtied();
      return super.write(offsetBytes, bytes, plain);
    };
    const written = write();
    if (!options.isDurable) return options.isExpendable === true ? written : this.#cover(written);
    const hasSynced = written === DONE && this.#cache.trySync(this.#process);
    if (hasSynced && this.#cache.failureCount === this.#reportedCount) return DONE;
    return this.#becomesStable(written).then(async (isStable) => {
      if (isStable || (await this.#becomesStable(write()))) return;
      throw injectedError("WRITE", { url: this.url, offset: Number(offsetBytes), lengthBytes: bytes.length });
    });
  }

  override async flush(): Promise<void> {
    const refusal = this.refusal(0n, 0);
    if (refusal !== undefined) throw refusal;
    if (!(await this.#becomesStable(DONE)) || this.#hasLoss)
      throw injectedError("FLUSH", { url: this.url, offset: 0, lengthBytes: 0 });
  }

  #cover(written: Promise<void>): Promise<void> {
    this.#covered.begun += 1;
    const end = (): void => void (this.#covered.ended += 1);
    if (written === DONE) end();
    else written.then(end, end);
    return written;
  }

  /** Syncs behind a write that has just begun. False if any sync of this device reports a failure meanwhile. */
  async #becomesStable(written: Promise<void>): Promise<boolean> {
    const countBefore = this.#reportedCount;
    await written;
    const { ended } = this.#covered;
    await this.#cache.sync(this.#process);
    if (this.#cache.failureCount === this.#reportedCount) this.#covered.stable = ended;
    else this.#hasLoss ||= this.#covered.stable < this.#covered.begun;
    this.#reportedCount = this.#cache.failureCount;
    return this.#reportedCount === countBefore;
  }
}
