/*
 * A file in the kernel's page cache as one process sees it: the BlockDevice port with `isCached`.
 *
 * A durable write is a plain write and then a sync, so its process may die in between. It is repeated once if the sync reports a failure.
 */
import { DONE } from "@holdfast/environment/internal";
import type { WriteOptions } from "@holdfast/environment";
import { injectedError, SimulatedDevice } from "./device.ts";
import type { SimulatedDisk } from "./disk.ts";
import type { KernelCache } from "./kernel-cache.ts";
import type { SimulatedProcess } from "./process.ts";

/** One process's handle on a disk with a {@link KernelCache}. */
export class CachedDevice extends SimulatedDevice {
  readonly isCached = true;
  readonly #cache: KernelCache;
  readonly #process: SimulatedProcess;
  /** The kernel's count of failures when this device was opened, and at the end of its latest sync. */
  readonly #openedAtCount: number;
  #reportedCount: number;

  /** Made by {@link SimulatedDisk.open}. */
  constructor(disk: SimulatedDisk, process: SimulatedProcess, url: string, cache: KernelCache) {
    super(disk, process, url);
    this.#cache = cache;
    this.#process = process;
    this.#openedAtCount = cache.failureCount;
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
    if (!options.isDurable) return written;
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
    await this.#becomesStable(DONE);
    if (this.#reportedCount > this.#openedAtCount)
      throw injectedError("FLUSH", { url: this.url, offset: 0, lengthBytes: 0 });
  }

  /** Syncs behind a write that has just begun. False if any sync of this device reports a failure meanwhile. */
  async #becomesStable(written: Promise<void>): Promise<boolean> {
    const countBefore = this.#reportedCount;
    await written;
    await this.#cache.sync(this.#process);
    this.#reportedCount = this.#cache.failureCount;
    return this.#reportedCount === countBefore;
  }
}
