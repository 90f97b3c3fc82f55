/*
 * A member's journal: a region of two halves that are written alternately, one epoch per half.
 *
 * These rules make an acknowledged group survive:
 *
 *   1. There is one write at a time. A strict entry is on stable storage, with all before it, when the next begins. Relaxed entries are
 *      flushed later, but before the first entry of the next epoch (W24).
 *   2. A half is reused only when its epoch is recorded, that is, when its items are in segments of a committed manifest.
 *   3. No write follows a failed one, because it is unknown which of its bytes will reach the device, or when.
 *   4. A half that had a write sent twice, over two connections, is replaced when its epoch ends. The first attempt may still land:
 *      harmless within the epoch, but it would overwrite entries of a later one.
 *
 * The caller decides when epochs end; the journal never waits for one.
 */
import {
  after,
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  DeviceError,
  DONE,
  invariant,
} from "@holdfast/environment/internal";
import { JournalLostError, JournalWriteError } from "../errors/store-errors.ts";
import type { Durability } from "../types/operation.ts";
import {
  ENTRY_MARGIN_BYTES,
  EntryBuilder,
  JOURNAL_ENTRY_BYTES_MAX,
  entrySizeBlocks,
} from "./journal-format.ts";
import { JournalHalf, JournalRegion } from "../types/journal-region.ts";

/** Blocks in the smallest useful half: the longest transaction fits whatever else happens. */
export const JOURNAL_HALF_BLOCKS_MIN: number = 16;

/** Blocks in the greatest half, 64 MiB: a replay holds a half in memory. */
export const JOURNAL_HALF_BLOCKS_MAX = 16_384;

/** The half of the region that holds an epoch. */
export function halfOfEpoch(region: JournalRegion, epoch: bigint): JournalHalf {
  return epoch % 2n === 1n ? region.first : region.second;
}

/** The most bytes of items that one journal entry can have, given the lengths of the journal's two halves. */
export function entryItemsBytesMax(region: JournalRegion): number {
  const halfBytes = Math.min(region.first.lengthBlocks, region.second.lengthBlocks) * BLOCK_BYTES;
  return Math.min(JOURNAL_ENTRY_BYTES_MAX, halfBytes) - ENTRY_MARGIN_BYTES;
}

/** The address and the checksum of an entry that was written. */
interface WrittenEntry {
  readonly epoch: bigint;
  readonly address: bigint;
  readonly checksum: number;
}

/** The journal of a running member. */
export class Journal {
  /** Where the next entry is built; `begin` it, `add` its items, then {@link append}. */
  readonly entry: EntryBuilder = new EntryBuilder();
  readonly #device: BlockDevice;
  readonly #fsid: bigint;
  readonly #rid: bigint;
  #region: JournalRegion;
  /**
   * The journal epochs in which a write was sent to the device twice, so that a duplicate may still land in their half.
   */
  readonly #doubtfulEpochs: Set<bigint> = new Set();
  readonly #canMove: boolean;
  #writtenBlocks = 0;
  #epoch = 1n;
  #recordedEpoch = 0n;
  #index = 0;
  #previous = 0;
  #usedBlocks = 0;
  /** Bytes of items in the entries of this epoch. */
  #itemsBytes = 0;
  /** The capacity in blocks of each half of the journal that was moved to new blocks. */
  readonly #capacities: WeakMap<JournalHalf, number> = new WeakMap();
  #isWriting = false;
  /** Three counts over all epochs: written entries, stable entries, and entries that a later entry marks as stable. */
  #writtenCount = 0;
  #flushedCount = 0;
  #provenCount = 0;
  /**
   * The cut (snapshot epoch) that the newest journal entry finally got. The next field is the last journal epoch in
   * which an entry finally got a higher cut than its header says.
   */
  #newestCut = 0;
  #renumberedEpoch = 0n;
  /** The last two entries. `#before` was completely written before `#newest` was begun. */
  #newest: WrittenEntry | undefined;
  #before: WrittenEntry | undefined;
  /** Reused by {@link checkBefore}: allocating a buffer would cost more than the read. */
  readonly #readBack: Uint8Array = new Uint8Array(BLOCK_BYTES);
  readonly #readBackView: DataView = new DataView(this.#readBack.buffer);

  /**
   * Creates an empty journal. The region must hold no entry with this rid.
   *
   * @throws RangeError when a half is smaller or greater than the limits.
   */
  constructor(options: {
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly rid: bigint;
    readonly region: JournalRegion;
    /** True if a half can be relocated, see {@link moved}. Default false. */
    readonly canMove?: boolean;
  }) {
    for (const { lengthBlocks } of [options.region.first, options.region.second]) {
      if (lengthBlocks < JOURNAL_HALF_BLOCKS_MIN || lengthBlocks > JOURNAL_HALF_BLOCKS_MAX)
        throw new RangeError(
          `half a journal has ${JOURNAL_HALF_BLOCKS_MIN} to ${JOURNAL_HALF_BLOCKS_MAX} blocks, not ${lengthBlocks}`,
        );
    }
    this.#device = options.device;
    this.#fsid = options.fsid;
    this.#rid = options.rid;
    this.#region = options.region;
    this.#canMove = options.canMove ?? false;
  }

  /** True if the device is on this host. */
  get isLocal(): boolean {
    return this.#device.isLocal;
  }

  /** The epoch that is being written, from 1. */
  get epoch(): bigint {
    return this.#epoch;
  }

  /** The number of entries in the current epoch. */
  get entryCount(): number {
    return this.#index;
  }

  /** The last epoch whose items are in a committed manifest; 0 before the first. */
  get recordedEpoch(): bigint {
    return this.#recordedEpoch;
  }

  /**
   * The last epoch in which an entry was given a later cut (snapshot epoch) than its header has, unless that epoch is
   * already in the manifest.
   */
  get misnumberedEpoch(): bigint | undefined {
    return this.#renumberedEpoch > this.#recordedEpoch ? this.#renumberedEpoch : undefined;
  }

  /** Blocks of all entries so far. */
  get writtenBlocks(): number {
    return this.#writtenBlocks;
  }

  /** True while an entry may not be on stable storage. */
  get hasUnflushed(): boolean {
    return this.#flushedCount < this.#writtenCount;
  }

  /**
   * True if some durable journal entry, other than the newest, is not yet marked as flushed in the header of a later
   * entry. A replay would mistake damage in it for a power loss. Writing one more entry fixes that.
   */
  get lacksProof(): boolean {
    return this.#provenCount < Math.min(this.#flushedCount, this.#writtenCount - 1);
  }

  /** The half that holds an epoch, or will hold it. */
  half(epoch: bigint): JournalHalf {
    return halfOfEpoch(this.#region, epoch);
  }

  /**
   * The blocks that the items of a journal epoch may fill. That is the length of the epoch's half, unless a lower
   * capacity was set for a half that is long only to hold many short entries.
   */
  capacityBlocks(epoch: bigint): number {
    const half = this.half(epoch);
    return this.#capacities.get(half) ?? half.lengthBlocks;
  }

  /** Blocks left in the present half. */
  get freeBlocks(): number {
    return Math.min(
      this.half(this.#epoch).lengthBlocks - this.#usedBlocks,
      this.capacityBlocks(this.#epoch) - Math.ceil(this.#itemsBytes / BLOCK_BYTES),
    );
  }

  /** True if the entries of this epoch leave most of their blocks empty. */
  get hasShortEntries(): boolean {
    return 2 * this.#itemsBytes < this.#usedBlocks * BLOCK_BYTES;
  }

  /** An eighth of the present half's capacity, in blocks: when less is left it is time to record the epoch. */
  get reserveBlocks(): number {
    return this.capacityBlocks(this.#epoch) / 8;
  }

  /** True when less than {@link reserveBlocks} are left. */
  get isNearlyFull(): boolean {
    return this.freeBlocks < this.reserveBlocks;
  }

  /** True if an entry with so many bytes of items fits the present half and leaves `reserveBlocks` of it free. */
  hasRoom(itemsBytes: number, reserveBlocks = 0): boolean {
    return entrySizeBlocks(itemsBytes) + reserveBlocks <= this.freeBlocks;
  }

  /**
   * Writes the entry that was built; resolves when it is on stable storage, or in the cache if it is relaxed. The result is {@link DONE} if
   * the device has completed the write synchronously.
   *
   * @param visible - Called earlier, when a replay would find the entry, if the device can tell.
   * @param cut - The newest cut that the member knows.
   * @throws {@link JournalWriteError} `ERR_HOLDFAST_JOURNAL_WRITE`: the outcome is unknown and nothing may follow.
   */
  append(visible?: () => void, cut = 0, durability: Durability = "strict"): Promise<void> {
    invariant(!this.#isWriting, "one journal entry is written at a time, and none after a failed one");
    const flushedCount = this.#flushedCount;
    const unflushedCount = this.#writtenCount - flushedCount;
    if (unflushedCount > this.#index) return this.flush().then(() => this.append(visible, cut, durability));
    // A write with the durable flag makes only its own bytes durable. So a strict entry uses that flag only if all
    // earlier entries are flushed, and otherwise needs a full flush (W22).
    const isDurable = durability === "strict" && unflushedCount === 0;
    const { block, checksum } = this.entry.finish({
      fsid: this.#fsid,
      rid: this.#rid,
      epoch: this.#epoch,
      index: this.#index,
      previous: this.#previous,
      cut,
      previousCut: this.#newestCut,
      unflushedCount,
    });
    const address = halfOfEpoch(this.#region, this.#epoch).start + BigInt(this.#usedBlocks);
    const lengthBlocks = block.length / BLOCK_BYTES;
    const { itemsBytes } = this.entry;
    invariant(lengthBlocks <= this.freeBlocks, "a journal entry stays within its half");
    invariant(this.#epoch - this.#recordedEpoch <= 2n, "an entry overwrites no epoch that is unrecorded");
    this.#isWriting = true;
    this.#before = this.#newest;
    this.#newest = { epoch: this.#epoch, address, checksum };
    const epoch = this.#epoch;
    const repeated = this.#canMove ? (): void => void this.#doubtfulEpochs.add(epoch) : undefined;
    const appended = (): Promise<void> => {
      invariant(
        this.#isWriting && this.#epoch === epoch,
        "a write ends once, in the epoch in which it began",
      );
      this.#isWriting = false;
      this.#usedBlocks += lengthBlocks;
      this.#itemsBytes += itemsBytes;
      this.#writtenBlocks += lengthBlocks;
      this.#index += 1;
      this.#previous = checksum;
      this.#newestCut = cut;
      this.#renumberedEpoch = 0n;
      this.#writtenCount += 1;
      this.#provenCount = flushedCount;
      if (isDurable) this.#flushedCount = this.#writtenCount;
      return isDurable || durability === "relaxed" ? DONE : this.flush();
    };
    const written = this.#device.write(blockOffset(address), block, {
      isDurable,
      repeated,
      visible,
      cause: "journal",
    });
    return after(written, appended, (cause) => {
      throw new JournalWriteError({ epoch, block: address }, { cause });
    });
  }

  /** Makes the entries so far stable. Others may be written meanwhile. @throws as {@link append}. */
  async flush(): Promise<void> {
    const writtenCount = this.#writtenCount;
    try {
      await this.#device.flush();
    } catch (cause) {
      throw new JournalWriteError({ epoch: this.#epoch, block: this.half(this.#epoch).start }, { cause });
    }
    this.#flushedCount = Math.max(this.#flushedCount, writtenCount);
  }

  /** Assigns a later cut to the entry that was just written. The next entry's header records it (U2). */
  renumber(cut: number): void {
    if (cut === this.#newestCut) return;
    this.#newestCut = cut;
    this.#renumberedEpoch = this.#epoch;
  }

  /**
   * Verifies that the second newest entry is still on the device. If an older copy of the volume was written over it, a replay would end
   * there and miss all later entries.
   *
   * @throws {@link JournalLostError} `ERR_HOLDFAST_JOURNAL_LOST`, or as {@link flush}.
   */
  checkBefore(): Promise<void> {
    // A recorded epoch is in segments, and its half may have been reused or returned.
    if (this.#before === undefined || this.#before.epoch <= this.#recordedEpoch) return DONE;
    const { epoch, address, checksum } = this.#before;
    const block = this.#readBack;
    const compare = (): Promise<void> => {
      const found = this.#readBackView.getUint32(0, true);
      if (found === checksum) return DONE;
      // The entry that was read back is missing. Flush first: the page cache also drops an entry whose write-back has
      // failed, and the flush then reports that failure in place of a lost journal.
      return after(this.hasUnflushed ? this.flush() : DONE, () => {
        throw new JournalLostError({ epoch, block: address });
      });
    };
    try {
      return after(this.#device.read(blockOffset(address), block), compare, unlessOfDevice);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Starts the next epoch in the other half. The previous epoch of that half must be recorded. */
  rotate(): void {
    invariant(!this.#isWriting, "the journal does not turn while an entry is written");
    invariant(this.#recordedEpoch === this.#epoch - 1n, "a half is reused only when its epoch is recorded");
    this.#epoch += 1n;
    this.#index = 0;
    this.#previous = 0;
    this.#usedBlocks = 0;
    this.#itemsBytes = 0;
  }

  /** The half of an epoch, if it must be replaced because a duplicate write may still land there. */
  doubtfulHalf(epoch: bigint): JournalHalf | undefined {
    return this.#doubtfulEpochs.has(epoch) ? halfOfEpoch(this.#region, epoch) : undefined;
  }

  /**
   * Records a new place or length for the journal half of `epoch`. That half must hold no entry that is still needed.
   * @param capacityBlocks - The blocks that items may fill. It is less than the half's length if the half is long only
   * to hold many short entries.
   */
  moved(epoch: bigint, half: JournalHalf, capacityBlocks: number = half.lengthBlocks): void {
    const isOver = epoch === this.#recordedEpoch + 1n && epoch < this.#epoch;
    const isUnused = this.#recordedEpoch === this.#epoch - 1n && this.#usedBlocks === 0;
    invariant(!this.#isWriting || isOver, "a half that is written to stays where it is");
    invariant(isOver || isUnused, "a half moves before it is reused");
    const other = this.half(epoch + 1n);
    invariant(
      endOf(half) <= other.start || endOf(other) <= half.start,
      "the halves of a journal share no block",
    );
    this.#doubtfulEpochs.delete(epoch);
    this.#capacities.set(half, Math.min(capacityBlocks, half.lengthBlocks));
    if (this.#before?.epoch === epoch) this.#before = undefined;
    if (this.#newest?.epoch === epoch) this.#newest = undefined;
    const { first, second } = this.#region;
    this.#region = epoch % 2n === 1n ? { first: half, second } : { first, second: half };
  }

  /** Takes note that the items of `epoch` are in a committed manifest. */
  recorded(epoch: bigint): void {
    invariant(epoch === this.#recordedEpoch + 1n && epoch < this.#epoch, "epochs are recorded in order");
    this.#recordedEpoch = epoch;
  }
}

/**
 * Rethrows any error except a device's. It is used when a journal entry is read back, where a failed read does not
 * prove that the entry is lost.
 */
function unlessOfDevice(error: unknown): void {
  if (!(error instanceof DeviceError)) throw error;
}

function endOf({ start, lengthBlocks }: JournalHalf): bigint {
  return start + BigInt(lengthBlocks);
}
