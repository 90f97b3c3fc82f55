/*
 * Tracks whether a write of this member may still land in its granted blocks.
 *
 * A write that failed, timed out or was resent after a lost connection may reach the device at any later time. Its blocks must not be
 * reassigned until this process is confirmed dead (B3 in docs/internals/protocols/members.md). So a leaving member reports whether it had such a
 * write, or has a write in flight.
 */
import {
  type BlockDevice,
  type BlockExtent,
  deviceWith,
  DONE,
  isOutOfSpace,
} from "@holdfast/environment/internal";
import { DoubtfulBlocks } from "./doubtful-blocks.ts";

/** A run of bytes on the device. */
export interface WatchedBytes {
  readonly startBytes: bigint;
  readonly endBytes: bigint;
  /** Everything from here on is watched too, because the volume may grow at any time (A4). */
  readonly grownFromBytes?: bigint;
  /** True for the places of hints, where a late write does no harm. */
  readonly isHint?: (offsetBytes: bigint) => boolean;
}

/** Wraps a device and tracks the outcome of its writes. */
export class WriteWatch {
  /** The device to write to. */
  readonly device: BlockDevice;
  /** The blocks where a write may still land. */
  readonly doubtful: DoubtfulBlocks = new DoubtfulBlocks();
  /** Written bytes by their cause. Monitoring clears the map with each report. */
  readonly writtenBytes: Map<string, number> = new Map();
  /** Failed writes outside the watched area. They matter because a term's slot is reused once its writer is confirmed dead. */
  readonly #doubtfulSlots: DoubtfulBlocks = new DoubtfulBlocks();
  #inFlightCount = 0;
  #hasFailed = false;
  #isUncertain = false;
  /** The blocks of completed and pending writes that need a flush. */
  #unflushed: DoubtfulBlocks = new DoubtfulBlocks();

  /** @param watched - The area of granted blocks. Blocks outside it never change their purpose. */
  constructor(device: BlockDevice, watched: WatchedBytes) {
    const { startBytes, endBytes, grownFromBytes = Infinity, isHint = () => false } = watched;
    this.device = deviceWith(device, {
      write: (offsetBytes, bytes, options) => {
        const { cause = "other" } = options;
        this.writtenBytes.set(cause, (this.writtenBytes.get(cause) ?? 0) + bytes.length);
        const isWatched =
          (offsetBytes >= startBytes && offsetBytes < endBytes) || offsetBytes >= grownFromBytes;
        if (!isWatched) {
          const write = device.write(offsetBytes, bytes, options);
          write.catch((error: unknown) => {
            if (!isHint(offsetBytes) && !isOutOfSpace(error))
              this.#doubtfulSlots.add(offsetBytes, bytes.length);
          });
          return write;
        }
        const { length } = bytes;
        const doubt = (): void => {
          const blocks = new DoubtfulBlocks();
          blocks.add(offsetBytes, length);
          this.#doubt(blocks);
        };
        if (!options.isDurable) this.#unflushed.add(offsetBytes, length);
        const failed = (error: unknown): void => {
          this.#hasFailed = true;
          if (!isOutOfSpace(error)) doubt();
        };
        const { repeated } = options;
        if (repeated === undefined) return this.#follow(device.write(offsetBytes, bytes, options), failed);
        const tell = (): void => {
          doubt();
          repeated();
        };
        return this.#follow(device.write(offsetBytes, bytes, { ...options, repeated: tell }), failed);
      },
      // A failed flush puts the writes that it covers in doubt, whatever the error.
      flush: () => {
        const covered = this.#unflushed;
        this.#unflushed = new DoubtfulBlocks();
        return this.#follow(device.flush(), () => {
          if (covered.runs.length > 0) this.#doubt(covered);
        });
      },
    });
  }

  /** All blocks where a settled write may still land, in order. Hint blocks are excluded. */
  get doubts(): readonly BlockExtent[] {
    const all = new DoubtfulBlocks();
    all.addAll(this.doubtful);
    all.addAll(this.#doubtfulSlots);
    return all.runs;
  }

  /** True once a write or its flush has failed, or a write was resent. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** True while a write is in flight, or after one has failed without proof that it is over. */
  get mayStillLand(): boolean {
    return this.isWriting || this.#isUncertain;
  }

  /** True while a write or a flush is in flight. */
  get isWriting(): boolean {
    return this.#inFlightCount > 0;
  }

  #doubt(blocks: DoubtfulBlocks): void {
    this.#hasFailed = true;
    this.#isUncertain = true;
    this.doubtful.addAll(blocks);
  }

  #follow(write: Promise<void>, failed: (error: unknown) => void): Promise<void> {
    return write === DONE ? DONE : this.#await(write, failed);
  }

  async #await(write: Promise<void>, failed: (error: unknown) => void): Promise<void> {
    this.#inFlightCount += 1;
    try {
      await write;
    } catch (error) {
      failed(error);
      throw error;
    } finally {
      this.#inFlightCount -= 1;
    }
  }
}
