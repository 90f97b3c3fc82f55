/*
 * Writes a source into extents.
 *
 * An extent leaves the writer only when all its writes are durable. Blocks return to the pool only when no write to them is in flight.
 * Each write is durable by itself: a shared flush may report a failure to another caller. No write may be repeated, because its first
 * copy could land after the object was deleted.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  type BlockExtent,
  blockOffset,
  defer,
  MIB,
  type Semaphore,
} from "@holdfast/environment/internal";
import { frameSpace, hash128 } from "@holdfast/wire-format/internal";
import { ObjectError, type ObjectPlace } from "../errors.ts";
import { RECORDED_EXTENTS_MAX } from "../protocol/limits.ts";
import type { ObjectExtent } from "../protocol/records.ts";
import type { BufferPool } from "./buffer-pool.ts";
import {
  extentBlocks,
  fittingBytes,
  PIECE_BYTES,
  TABLE_COPIES,
  tableBlocks,
  tableBytes,
  wholeBlocks,
} from "./extent-layout.ts";
import { pieceChecksum } from "./piece-checksum.ts";
import type { SourceReader } from "./source-reader.ts";

/** Bytes that all writers of a member have in flight. Journals and commits queue behind them. */
export const WRITING_BYTES_MAX: number = 4 * MIB;

/** A short write counts as this long, which limits the number of requests too. */
const WRITE_WEIGHT_MIN: number = WRITING_BYTES_MAX / 16;

/** The sizes in which objects are written. */
export interface ObjectLimits {
  /** The maximum amount of data in one extent, and between two records: whole pieces, up to 64 MiB. */
  readonly extentBytesMax: number;
  /** Bytes of one write: whole pieces, up to 4 MiB. */
  readonly writeBytes: number;
  /** Data up to this length is stored in the tree and takes no block. The limit is at most 512 bytes. */
  readonly inlineBytesMax: number;
  /** The maximum number of blocks that are requested before a writer needs them. */
  readonly grantBlocksMax: number;
}

/** What the writers of one member share. */
export interface WriterPorts {
  readonly device: BlockDevice;
  readonly blocks: {
    /** A run of `blocks`, or a shorter one that holds at least one piece. */
    take(blocks: number): Promise<BlockExtent>;
    put(run: BlockExtent): void;
  };
  readonly buffers: BufferPool;
  /** Of {@link WRITING_BYTES_MAX}. */
  readonly writing: Semaphore;
  readonly limits: ObjectLimits;
}

/** One run of bytes to write. */
export interface ObjectWrite {
  readonly place: ObjectPlace;
  /** Where the first byte belongs in the object. */
  readonly offset: number;
  /** Bytes that an earlier writer has recorded. The source begins behind them, and they count in the size. */
  readonly recordedBytes?: number | undefined;
  /** Lowers the member's limit, so that the job records more often. */
  readonly extentBytesMax?: number | undefined;
  /** The length that the source must have, if it is known. */
  readonly size: number | undefined;
  /** Ends the job, with its reason as the error. */
  readonly signal: AbortSignal;
  /** Sees all bytes in order. They are valid during the call. */
  readonly onBytes?: (bytes: Uint8Array) => void;
  /** Takes over durable extents, even if it fails. Calls do not overlap. */
  readonly record: (extents: readonly ObjectExtent[]) => Promise<void>;
}

/** The result of a job. */
export interface Written {
  readonly size: number;
  /** The final extents. They are durable but not recorded, and the caller now owns them. */
  readonly extents: readonly ObjectExtent[];
}

/** An extent that is being filled. */
interface OpenExtent {
  readonly run: BlockExtent;
  readonly capacityBytes: number;
  readonly table: DataView;
  bytes: number;
}

/** The writer of one job. */
export class ObjectWriter {
  readonly #ports: WriterPorts;
  readonly #job: ObjectWrite;
  /** These promises never reject; they set `#failure`. */
  readonly #writes: Set<Promise<void>> = new Set();
  #recording: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #open: OpenExtent | undefined;
  readonly #sealed: ObjectExtent[] = [];
  readonly #extentBytesMax: number;
  #doneBytes: number;
  #size: number | undefined;

  constructor(ports: WriterPorts, job: ObjectWrite) {
    this.#ports = ports;
    this.#job = job;
    this.#size = job.size;
    this.#doneBytes = job.recordedBytes ?? 0;
    this.#extentBytesMax = Math.min(ports.limits.extentBytesMax, job.extentBytesMax ?? Infinity);
  }

  /** Reads the source no faster than the device writes. After a failure, all blocks that were not recorded are back in the pool. */
  async write(source: SourceReader): Promise<Written> {
    try {
      while (await source.hasMore()) await this.#writePortion(source);
      if (this.#doneBytes < (this.#size ?? 0)) throw this.#wrongSize(`only ${this.#doneBytes}`);
      await this.#settled();
      this.#check();
      return { size: this.#doneBytes, extents: this.#sealed };
    } catch (error) {
      this.#failure ??= { error };
      await this.#settled();
      if (this.#open !== undefined) this.#ports.blocks.put(this.#open.run);
      for (const extent of this.#sealed) this.#ports.blocks.put(extent);
      throw error;
    }
  }

  async #writePortion(source: SourceReader): Promise<void> {
    const { buffers, limits } = this.#ports;
    const wantedBytes = Math.min(limits.writeBytes, (this.#size ?? Infinity) - this.#doneBytes);
    const buffer = buffers.take(wantedBytes);
    using _ = defer(() => void Promise.all(this.#writes).then(() => buffers.give(buffer)));
    const length = await this.#gather(source, buffer.subarray(0, wantedBytes));
    this.#check();
    this.#job.onBytes?.(buffer.subarray(0, length));
    if (this.#doneBytes + length <= limits.inlineBytesMax) this.#keepInline(buffer.slice(0, length));
    else await this.#store(buffer.fill(0, length, wholeBlocks(length) * BLOCK_BYTES), length);
  }

  /** Fills `buffer` unless the source ends first, and learns or checks the size. */
  async #gather(source: SourceReader, buffer: Uint8Array): Promise<number> {
    let length = 0;
    let hasMore = true;
    while (hasMore && length < buffer.length) {
      this.#check();
      const bytes = source.take(buffer.length - length);
      buffer.set(bytes, length);
      length += bytes.length;
      hasMore = await source.hasMore();
    }
    const end = this.#doneBytes + length;
    if (!hasMore) this.#size ??= end;
    if (hasMore === (end === this.#size)) throw this.#wrongSize(hasMore ? "more" : `only ${end}`);
    return length;
  }

  #keepInline(seal: Uint8Array): void {
    this.#sealed.push({ offset: this.#job.offset, bytes: seal.length, start: 0n, lengthBlocks: 0, seal });
    this.#doneBytes = seal.length;
  }

  async #store(buffer: Uint8Array, length: number): Promise<void> {
    const space = frameSpace(buffer);
    for (let start = 0; start < length;) {
      const open = (this.#open ??= await this.#openExtent());
      const end = Math.min(length, start + open.capacityBytes - open.bytes);
      for (let at = start; at < end; at += PIECE_BYTES) {
        const checksum = pieceChecksum(space, at, Math.min(end, at + PIECE_BYTES));
        open.table.setBigUint64(tableBytes(open.bytes + at - start), checksum, true);
      }
      await this.#startWrite(open, buffer.subarray(start, wholeBlocks(end) * BLOCK_BYTES));
      open.bytes += end - start;
      this.#doneBytes += end - start;
      if (open.bytes === open.capacityBytes || this.#doneBytes === this.#size) await this.#seal(open);
      start = end;
    }
  }

  async #openExtent(): Promise<OpenExtent> {
    const { blocks, limits } = this.#ports;
    await this.#recordIfDue();
    // Extents of an unknown size double, so the unused blocks never exceed the used ones.
    const restBytes =
      this.#size === undefined ? Math.max(limits.writeBytes, this.#doneBytes) : this.#size - this.#doneBytes;
    const wantedBytes = Math.min(this.#extentBytesMax, restBytes);
    const run = await blocks.take(extentBlocks(wantedBytes));
    const capacityBytes = fittingBytes(run.lengthBlocks, wantedBytes);
    return { run, capacityBytes, table: new DataView(new ArrayBuffer(tableBytes(capacityBytes))), bytes: 0 };
  }

  async #seal(open: OpenExtent): Promise<void> {
    const { run, bytes } = open;
    const table = new Uint8Array(open.table.buffer, 0, tableBytes(bytes));
    const copyBytes = tableBlocks(bytes) * BLOCK_BYTES;
    if (copyBytes > 0) {
      const copies = new Uint8Array(TABLE_COPIES * copyBytes);
      for (let at = 0; at < copies.length; at += copyBytes) copies.set(table, at);
      await this.#startWrite(open, copies);
    }
    const lengthBlocks = extentBlocks(bytes);
    const offset = this.#job.offset + this.#doneBytes - bytes;
    this.#sealed.push({
      offset,
      bytes,
      start: run.start,
      lengthBlocks,
      seal: copyBytes > 0 ? hash128(table) : table,
    });
    this.#open = undefined;
    this.#ports.blocks.put({
      start: run.start + BigInt(lengthBlocks),
      lengthBlocks: run.lengthBlocks - lengthBlocks,
    });
  }

  /** Starts a write behind the extent's data, once the device has room for it. */
  async #startWrite(open: OpenExtent, bytes: Uint8Array): Promise<void> {
    const { device, writing } = this.#ports;
    const weight = Math.max(WRITE_WEIGHT_MIN, bytes.length);
    this.#check();
    await writing.take(weight);
    const write = device
      .write(blockOffset(open.run.start + BigInt(wholeBlocks(open.bytes))), bytes, { isDurable: true })
      .catch((error: unknown) => {
        this.#failure ??= { error };
      })
      .finally(() => {
        this.#writes.delete(write);
        writing.give(weight);
      });
    this.#writes.add(write);
  }

  /** Records in the background. If this member dies, only blocks that are not recorded go into quarantine. */
  async #recordIfDue(): Promise<void> {
    const sealedBytes = this.#sealed.reduce((sum, { bytes }) => sum + bytes, 0);
    if (sealedBytes < this.#extentBytesMax && this.#sealed.length < RECORDED_EXTENTS_MAX) return;
    await this.#recording;
    this.#check();
    this.#recording = this.#record(this.#sealed.splice(0)).catch((error: unknown) => {
      this.#failure ??= { error };
    });
  }

  async #record(extents: readonly ObjectExtent[]): Promise<void> {
    await Promise.all(this.#writes);
    if (this.#failure === undefined) await this.#job.record(extents);
    else for (const extent of extents) this.#ports.blocks.put(extent);
  }

  async #settled(): Promise<void> {
    await Promise.all([...this.#writes, this.#recording]);
  }

  #check(): void {
    if (this.#job.signal.aborted) throw this.#job.signal.reason;
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #wrongSize(found: string): ObjectError {
    const predicate = `was not written: ${this.#size} bytes were announced, and the source has ${found}`;
    return new ObjectError("ERR_HOLDFAST_OBJECT_SIZE", this.#job.place, predicate);
  }
}
