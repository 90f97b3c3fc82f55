/*
 * Whether a write of this member may still land where it was granted blocks (B3 in docs/protocols/members.md).
 *
 * A write that failed, or timed out, or was sent again after a connection had ended, may reach the device at any later time: its
 * blocks must go to nobody else before this process is confirmed dead. So a member that leaves says whether there was
 * one, or one is under way.
 */
import { type BlockDevice, deviceWith, isOutOfSpace } from "@holdfast/environment";
import { DoubtfulBlocks } from "./doubtful-blocks.ts";

/** A run of bytes on the device. */
export interface WatchedBytes {
  readonly startBytes: bigint;
  readonly endBytes: bigint;
}

/** A device, and what became of the writes to it. */
export class WriteWatch {
  /** The device to write to. */
  readonly device: BlockDevice;
  /** Where a write may still land. */
  readonly doubtful: DoubtfulBlocks = new DoubtfulBlocks();
  #inFlightCount = 0;
  #hasFailed = false;
  #isUncertain = false;
  /** What was written, or is being written, and needs a flush. */
  #unflushed: DoubtfulBlocks = new DoubtfulBlocks();

  /** @param watched - Where blocks are granted; what is written elsewhere has its place for ever. */
  constructor(device: BlockDevice, watched: WatchedBytes) {
    this.device = deviceWith(device, {
      write: (offsetBytes, bytes, options) => {
        const isWatched = offsetBytes >= watched.startBytes && offsetBytes < watched.endBytes;
        if (!isWatched) return device.write(offsetBytes, bytes, options);
        const blocks = new DoubtfulBlocks();
        blocks.add(offsetBytes, bytes.length);
        if (!options.isDurable) this.#unflushed.addAll(blocks);
        const failed = (error: unknown): void => {
          if (!isOutOfSpace(error)) this.#doubt(blocks);
        };
        const { repeated } = options;
        if (repeated === undefined) return this.#follow(device.write(offsetBytes, bytes, options), failed);
        const tell = (): void => {
          this.#doubt(blocks);
          repeated();
        };
        return this.#follow(device.write(offsetBytes, bytes, { ...options, repeated: tell }), failed);
      },
      // It fails for writes that were thought to be done, whatever it says.
      flush: () => {
        const covered = this.#unflushed;
        this.#unflushed = new DoubtfulBlocks();
        return this.#follow(device.flush(), () => this.#doubt(covered));
      },
    });
  }

  /** True once a write failed, or a flush, or a write was sent again. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** True while a write may still land: one is under way, or failed without an answer that says that it is over. */
  get mayStillLand(): boolean {
    return this.isWriting || this.#isUncertain;
  }

  /** True while a write is under way, or a flush. */
  get isWriting(): boolean {
    return this.#inFlightCount > 0;
  }

  #doubt(blocks: DoubtfulBlocks): void {
    this.#hasFailed = true;
    this.#isUncertain = true;
    this.doubtful.addAll(blocks);
  }

  async #follow(write: Promise<void>, failed: (error: unknown) => void): Promise<void> {
    this.#inFlightCount += 1;
    try {
      await write;
    } catch (error) {
      this.#hasFailed = true;
      failed(error);
      throw error;
    } finally {
      this.#inFlightCount -= 1;
    }
  }
}
