/*
 * The page cache of the one kernel that all processes of a disk share, with the behaviour of Linux.
 *
 * A sync writes back the dirty pages of all processes. A page whose write-back fails stays readable and counts as clean, until it is
 * evicted. The kernel only counts failures, and does not say whose page it was.
 */
import type { DiskRequests } from "./disk-requests.ts";
import type { FlushMark } from "./medium.ts";
import type { SimulatedProcess } from "./process.ts";
import type { RandomStream } from "./random-stream.ts";

/** What can take a completed write away. */
export type Loss = "power" | "write-back";

/** The kernel's own rounds are far more frequent than on Linux, so that a run has some. Each takes a share of the dirty pages. */
const ROUND_GAP_MS_MAX = 1500;
const ROUND_SHARE = 0.2;

const EVICTION_MS_MAX = 5000;

/** The cache over a disk's medium. */
export class KernelCache {
  readonly #disk: DiskRequests;
  readonly #random: RandomStream;
  readonly #listeners: ((loss: Loss) => void)[] = [];
  /** For each bad block, the count of write-backs that are still to fail. */
  readonly #badBlocks: Map<number, number> = new Map();
  #failureCount = 0;
  #stallUntilMs = 0;
  #isRoundDue = false;

  constructor(disk: DiskRequests) {
    this.#disk = disk;
    this.#random = disk.world.random("kernel-cache");
  }

  /** The write-backs of pages that have failed so far. */
  get failureCount(): number {
    return this.#failureCount;
  }

  /** Tells a listener of each loss of power and each failed write-back. */
  onLoss(listener: (loss: Loss) => void): void {
    this.#listeners.push(listener);
  }

  /** The next `count` write-backs of a block fail. */
  spoil(block: number, count: number): void {
    this.#badBlocks.set(block, count);
  }

  /** No sync that begins from now on ends before this virtual time. Reads and plain writes go on. */
  stall(untilMs: number): void {
    this.#stallUntilMs = untilMs;
    this.#disk.world.note("", `syncs stall until ${untilMs.toFixed(0)} ms`);
  }

  /** Ends stalls and mends bad blocks. */
  heal(): void {
    this.#badBlocks.clear();
    this.#stallUntilMs = 0;
  }

  /** For the disk only. */
  lostPower(): void {
    this.#stallUntilMs = 0;
    for (const listener of this.#listeners) listener("power");
  }

  /** A page is about to become dirty; for devices only. */
  dirtied(): void {
    if (this.#isRoundDue) return;
    this.#isRoundDue = true;
    const { world, medium } = this.#disk;
    world.after(this.#random.range(0, ROUND_GAP_MS_MAX), () => {
      this.#isRoundDue = false;
      const mark = medium.beginFlush();
      this.#writeBack({ ...mark, pages: mark.pages.filter(() => this.#random.chance(ROUND_SHARE)) }, false);
      if (medium.dirtyPageCount > 0) this.dirtied();
    });
  }

  /** Writes back the pages that are dirty now, even if the process dies meanwhile; for devices only. */
  sync(process: SimulatedProcess): Promise<void> {
    const { world, medium } = this.#disk;
    const mark = medium.beginFlush();
    const stalledMs = Math.max(0, this.#stallUntilMs - world.nowMs);
    return new Promise((resolve) => {
      world.after(stalledMs + this.#disk.latencyMs(0, process), () => {
        this.#writeBack(mark, this.#disk.chanceOfError("flush", process));
        process.deliver("completion", resolve);
      });
    });
  }

  /** The same within the call. False if syncs stall, and nothing was done. */
  trySync(process: SimulatedProcess): boolean {
    if (this.#stallUntilMs > this.#disk.world.nowMs) return false;
    this.#writeBack(this.#disk.medium.beginFlush(), this.#disk.chanceOfError("flush", process));
    return true;
  }

  #writeBack(mark: FlushMark, isFailing: boolean): void {
    this.#disk.medium.completeFlush(mark, (block) => {
      const badCount = this.#badBlocks.get(block) ?? 0;
      if (badCount > 0) this.#badBlocks.set(block, badCount - 1);
      const hasFailed = badCount > 0 || (isFailing && this.#random.chance(0.5));
      if (hasFailed) this.#failed(block);
      return hasFailed;
    });
  }

  #failed(block: number): void {
    const { world, medium } = this.#disk;
    this.#failureCount += 1;
    world.note("", `the write-back of block ${block} fails`);
    for (const listener of this.#listeners) listener("write-back");
    // The power of a uniform number makes an eviction within milliseconds likely too.
    world.after(EVICTION_MS_MAX * this.#random.unit() ** 3, () => {
      if (medium.evict(block)) world.note("", `block ${block} is evicted, and has its old bytes again`);
    });
  }
}
