/*
 * Sizes the halves of a journal: short under a light write load, so that many members fit a volume, and long under a heavy one.
 *
 * A half changes its length only while nothing in it is needed, that is, when its epoch is recorded or has no entry yet. It grows by moving
 * elsewhere, and shrinks where it is, which takes no blocks. A short half that was filled quickly grows when its epoch is recorded; where
 * blocks are scarce it stays as it is. A transaction that is too long for a short half waits until it has grown.
 *
 * A transaction that exceeds even a long half gets an oversized one. The volume keeps no reserve for replaying such a half, so it is cut
 * back as soon as that transaction is flushed or refused.
 *
 * A short entry takes a whole block, so single puts fill a half with few items, and cause many small segments. The half then becomes sparse:
 * longer, but for no more items than a long half takes. So the reserves cover its replay.
 */
import { type Clock, invariant } from "@holdfast/environment";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import type { ItemStoreExtent, StorePorts } from "../ports/item-store-ports.ts";
import { type Journal, entryItemsBytesMax } from "./journal.ts";
import { entrySizeBlocks } from "./journal-format.ts";

/** A half that fills up faster than this is too short. At one write per second, a half lasts for minutes. */
const FILLED_SOON_MS = 60_000;

/** Pause before growing is tried again after blocks were scarce. */
const GROW_AGAIN_MS = 60_000;

/** Options of {@link JournalSize}. */
export interface JournalSizeOptions {
  readonly journal: Journal;
  readonly ports: Pick<StorePorts, "moveJournal" | "moveJournalTo" | "resizeJournal" | "sparseHalfBlocks">;
  readonly clock: Pick<Clock, "now">;
  /** Length that halves grow to. */
  readonly halfBlocksMax: number;
  /** The length in blocks to which a half may grow temporarily for one large transaction. */
  readonly transactionBlocksMax: number;
}

/** Decides how long the halves of one journal are. */
export class JournalSize {
  #options: JournalSizeOptions;
  /** The initial length of a half, to which it shrinks again. */
  readonly #restingBlocks: number;
  /** The greatest length of a half that is not oversized. */
  #usualBlocksMax: number;
  /** The epoch that was written to last, and when that began. */
  #epoch = 0n;
  #beganMs = 0;
  #isFilledSoon = false;
  #hadShortEntries = false;
  #sparseNotBeforeMs = Number.NEGATIVE_INFINITY;
  #growNotBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(options: JournalSizeOptions) {
    this.#options = options;
    const { journal } = options;
    this.#restingBlocks = Math.min(journal.half(1n).lengthBlocks, journal.half(2n).lengthBlocks);
    this.#usualBlocksMax = Math.max(journal.half(1n).lengthBlocks, journal.half(2n).lengthBlocks);
    this.raise(options);
  }

  /** Sets the limits that follow from the volume's size. It is called again when the volume has grown. */
  raise({
    halfBlocksMax,
    transactionBlocksMax,
  }: Pick<JournalSizeOptions, "halfBlocksMax" | "transactionBlocksMax">): void {
    this.#options = { ...this.#options, halfBlocksMax, transactionBlocksMax };
    // Blocks come in whole chunks.
    this.#usualBlocksMax = Math.max(
      this.#usualBlocksMax,
      Math.ceil(halfBlocksMax / CHUNK_BLOCKS) * CHUNK_BLOCKS,
    );
    this.#growNotBeforeMs = Number.NEGATIVE_INFINITY;
    this.#sparseNotBeforeMs = Number.NEGATIVE_INFINITY;
  }

  /** Bytes of items that one entry can have, once a half has grown for it. */
  get itemsBytesMax(): number {
    const lengthBlocks = Math.max(
      this.#restingBlocks,
      this.#options.halfBlocksMax,
      this.#options.transactionBlocksMax,
    );
    const half = { start: 0n, lengthBlocks };
    return entryItemsBytesMax({ first: half, second: half });
  }

  /** True if a half is longer than an idle journal needs. */
  get isLong(): boolean {
    const { journal } = this.#options;
    const { epoch } = journal;
    return [epoch - 1n, epoch].some((half) => journal.half(half).lengthBlocks > this.#restingBlocks);
  }

  /** Called after each entry, to record when the epoch got its first one. */
  wrote(): void {
    const { journal, clock } = this.#options;
    if (this.#epoch === journal.epoch) return;
    this.#epoch = journal.epoch;
    this.#beganMs = clock.now();
  }

  /** Called when the current epoch ends, to record how quickly and how densely its half was filled. */
  ending(): void {
    const { journal, clock } = this.#options;
    const isFull = journal.freeBlocks * 2 < journal.capacityBlocks(journal.epoch);
    this.#hadShortEntries = journal.hasShortEntries;
    this.#isFilledSoon = isFull && clock.now() - this.#beganMs < FILLED_SOON_MS;
  }

  /** Called once an epoch is flushed. Grows its half if that was filled quickly. */
  async growIfBusy(epoch: bigint): Promise<void> {
    if (!this.#isFilledSoon) return;
    if (this.#hadShortEntries) await this.#makeSparse(epoch);
    await this.#grow(epoch);
  }

  /** Called when the volume needs room. For a while, sparse halves are cut back when their epochs are recorded. */
  giveWay(): void {
    this.#sparseNotBeforeMs = this.#options.clock.now() + GROW_AGAIN_MS;
  }

  /** True if an entry with `itemsBytes` of items fits a half as long as the present one. */
  canHold(itemsBytes: number): boolean {
    const { journal } = this.#options;
    return entrySizeBlocks(itemsBytes) <= journal.capacityBlocks(journal.epoch);
  }

  /**
   * Makes the present half, which is still empty, long enough for an entry with `itemsBytes` of items.
   *
   * @returns Blocks of the run that must be taken first, for {@link moveTo}; 0 if the half is long enough now.
   * @throws the error of a full volume.
   */
  async growFor(itemsBytes: number): Promise<number> {
    const { journal, ports } = this.#options;
    const { epoch } = journal;
    if (entrySizeBlocks(itemsBytes) <= this.#options.halfBlocksMax) await this.#grow(epoch);
    if (this.canHold(itemsBytes)) return 0;
    if (ports.moveJournalTo !== undefined) return entrySizeBlocks(itemsBytes);
    const moved = await ports.moveJournal?.(journal.half(epoch), entrySizeBlocks(itemsBytes));
    invariant(moved !== undefined, "only a journal that can move takes entries longer than its halves");
    journal.moved(epoch, moved);
    return 0;
  }

  /** Moves the present half, which is still empty, to a run that {@link growFor} has asked for. */
  async moveTo(run: ItemStoreExtent): Promise<void> {
    const { journal, ports } = this.#options;
    const { epoch } = journal;
    const moved = await ports.moveJournalTo?.(journal.half(epoch), run);
    invariant(moved !== undefined, "a run is taken only for a journal that can move there");
    journal.moved(epoch, moved);
  }

  /** The length of an epoch's half, without any temporary extension. */
  usualBlocks(epoch: bigint): number {
    return Math.min(this.#options.journal.half(epoch).lengthBlocks, this.#usualBlocksMax);
  }

  /**
   * Shrinks the half of an epoch if it is oversized, or sparse while that is not allowed. None of its entries may be
   * needed any more.
   */
  async cutBack(epoch: bigint): Promise<void> {
    const { journal } = this.#options;
    const isSparse = journal.capacityBlocks(epoch) < journal.half(epoch).lengthBlocks;
    if (!isSparse || this.#sparseBlocks === 0) return await this.#resize(epoch, this.usualBlocks(epoch));
    // Updates the capacity of the sparse half, because the volume may have grown.
    journal.moved(epoch, journal.half(epoch), this.#usualBlocksMax);
  }

  /** Shrinks both halves to their initial length. Neither may hold an entry that is still needed. */
  async shrink(): Promise<void> {
    const { epoch } = this.#options.journal;
    for (const half of [epoch - 1n, epoch]) await this.#resize(half, this.#restingBlocks);
  }

  /** The length that a sparse half may have now; 0 if there may be none. */
  get #sparseBlocks(): number {
    const { ports, clock } = this.#options;
    return clock.now() < this.#sparseNotBeforeMs ? 0 : (ports.sparseHalfBlocks?.() ?? 0);
  }

  async #makeSparse(epoch: bigint): Promise<void> {
    const { journal } = this.#options;
    const [lengthBlocks, half] = [this.#sparseBlocks, journal.half(epoch)];
    // Moving a half is worthwhile only if that at least doubles its length.
    if (lengthBlocks < 2 * Math.max(half.lengthBlocks, this.#usualBlocksMax)) return;
    await this.#resize(epoch, lengthBlocks);
    if (journal.half(epoch) === half) this.giveWay();
  }

  async #grow(epoch: bigint): Promise<void> {
    const { journal, clock, halfBlocksMax } = this.#options;
    if (journal.half(epoch).lengthBlocks >= halfBlocksMax || clock.now() < this.#growNotBeforeMs) return;
    await this.#resize(epoch, halfBlocksMax);
    if (journal.half(epoch).lengthBlocks < halfBlocksMax) this.#growNotBeforeMs = clock.now() + GROW_AGAIN_MS;
  }

  async #resize(epoch: bigint, lengthBlocks: number): Promise<void> {
    const { journal, ports } = this.#options;
    const half = journal.half(epoch);
    if (half.lengthBlocks === lengthBlocks) return;
    const resized = await ports.resizeJournal?.(half, lengthBlocks);
    if (resized !== undefined) journal.moved(epoch, resized, this.#usualBlocksMax);
  }
}
