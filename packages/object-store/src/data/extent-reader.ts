/*
 * Reads ranges of extents through a small cache of windows, which all readers of a member share. The cache holds what was read ahead, so
 * a stalled stream owns no memory. It also lets readers that are close together share one read of the device.
 */
import { type BlockDevice, type Clock, DeviceError, MIB } from "@holdfast/environment/internal";
import { READ_ATTEMPTS } from "@holdfast/wire-format/internal";
import type { ObjectExtent } from "../protocol/records.ts";
import type { BufferPool } from "./buffer-pool.ts";
import { PIECE_BYTES, wholeBlocks } from "./extent-layout.ts";
import { PieceReader, type Pieces } from "./piece-reader.ts";

/** The length of a window, counted from the start of its extent. */
export const WINDOW_BYTES: number = MIB;

/** Windows that were read ahead and not yet used. */
const AHEAD_WINDOWS_MAX = 16;

/** Used windows that stay for other readers. */
const KEPT_WINDOWS_MAX = 16;

/** A window that was read ahead for a slower reader may be replaced after this time. */
const AHEAD_MS = 1000;

/** Reads from memory never wait, so other events get a turn after this many. */
const HITS_PER_TURN = 64;

/** Bytes `start..end` of an extent, within one window. */
export interface ExtentRange {
  readonly extent: ObjectExtent;
  readonly start: number;
  readonly end: number;
}

/** Bytes of an extent that cannot be verified, and the first block that is at fault. */
export interface Mismatch {
  readonly start: number;
  readonly end: number;
  readonly block: bigint;
  /** Set if the device cannot read them. */
  readonly failure?: DeviceError;
}

/** Receives verified bytes, which are valid during the call. */
export type Sink = (bytes: Uint8Array) => void;

interface Window extends ExtentRange {
  /** Undefined unless the whole window was read and verified. */
  readonly loaded: Promise<Uint8Array | undefined>;
  readonly sinceMs: number;
  readersCount: number;
}

/** The end of the window that holds byte `at` of an extent. */
export function windowEnd(extent: ObjectExtent, at: number): number {
  return Math.min(extent.bytes, at - (at % WINDOW_BYTES) + WINDOW_BYTES);
}

/** The reads of one member. Extents are told apart by object identity. */
export class ExtentReader {
  readonly #pieces: PieceReader;
  readonly #buffers: BufferPool;
  readonly #clock: Clock;
  readonly #windows: Map<ObjectExtent, Map<number, Window>> = new Map();
  /** A window without readers is in one of these two sets, oldest first. */
  readonly #ahead: Set<Window> = new Set();
  readonly #kept: Set<Window> = new Set();
  #hitsCount = 0;

  constructor(device: BlockDevice, clock: Clock, buffers: BufferPool) {
    this.#pieces = new PieceReader(device, buffers);
    this.#buffers = buffers;
    this.#clock = clock;
  }

  /** Gives `sink` the range, or its part before a damaged piece, in one call. Resolves with a mismatch if there is no such part. */
  read(range: ExtentRange, sink: Sink): Promise<Mismatch | undefined> {
    const { extent, start, end } = range;
    if (extent.lengthBlocks === 0) return this.#readInline(range, sink);
    const isWhole =
      start % WINDOW_BYTES === 0 && end === windowEnd(extent, start) && end - start > PIECE_BYTES;
    const window = this.#find(extent, start) ?? (isWhole ? this.#load(range) : undefined);
    return window === undefined ? this.#readPieces(range, sink) : this.#readWindow(window, range, sink);
  }

  /** Starts to read a whole window, if there is room for it. */
  readAhead(range: ExtentRange): void {
    if (range.extent.lengthBlocks === 0 || this.#find(range.extent, range.start) !== undefined) return;
    const [oldest] = this.#ahead;
    if (oldest !== undefined && this.#ahead.size >= AHEAD_WINDOWS_MAX) {
      if (this.#clock.now() - oldest.sinceMs < AHEAD_MS) return;
      this.#drop(oldest);
    }
    this.#ahead.add(this.#load(range));
  }

  /** Releases all memory that no read is using. */
  clear(): void {
    for (const window of [...this.#ahead, ...this.#kept]) this.#remove(window);
    this.#pieces.clear();
  }

  async #readInline({ extent, start, end }: ExtentRange, sink: Sink): Promise<Mismatch | undefined> {
    if (extent.seal.length !== extent.bytes) return { start: 0, end: extent.bytes, block: extent.start };
    await this.#shareTurn();
    sink(extent.seal.subarray(start, end));
    return undefined;
  }

  async #readWindow(window: Window, range: ExtentRange, sink: Sink): Promise<Mismatch | undefined> {
    this.#ahead.delete(window);
    this.#kept.delete(window);
    window.readersCount += 1;
    try {
      await this.#shareTurn();
      const buffer = await window.loaded;
      if (buffer === undefined) return await this.#readPieces(range, sink);
      sink(buffer.subarray(range.start - window.start, range.end - window.start));
      return undefined;
    } finally {
      window.readersCount -= 1;
      if (window.readersCount === 0) this.#kept.add(window);
      const [oldest] = this.#kept;
      if (oldest !== undefined && this.#kept.size > KEPT_WINDOWS_MAX) this.#drop(oldest);
    }
  }

  async #readPieces({ extent, start, end }: ExtentRange, sink: Sink): Promise<Mismatch | undefined> {
    const first = start - (start % PIECE_BYTES);
    const final = Math.min(extent.bytes, Math.ceil(end / PIECE_BYTES) * PIECE_BYTES);
    const blockAt = (at: number): bigint => extent.start + BigInt(wholeBlocks(at));
    for (let attempt = 1; ; attempt += 1) {
      let pieces: Pieces | undefined;
      try {
        pieces = await this.#pieces.read(extent, first, final);
      } catch (failure) {
        if (!(failure instanceof DeviceError) || failure.code !== "ERR_HOLDFAST_DEVICE_READ") throw failure;
        if (final - first <= PIECE_BYTES) return { start: first, end: final, block: blockAt(first), failure };
        // The bad sector may lie in a later piece.
        return await this.#readPieces({ extent, start, end: first + PIECE_BYTES }, sink);
      }
      if (pieces !== undefined) {
        const { buffer, verifiedBytes } = pieces;
        try {
          if (verifiedBytes > 0) sink(buffer.subarray(start - first, Math.min(verifiedBytes, end - first)));
        } finally {
          this.#buffers.give(buffer);
        }
        if (verifiedBytes > 0) return undefined;
      }
      if (attempt < READ_ATTEMPTS) continue;
      if (pieces === undefined) return { start: 0, end: extent.bytes, block: blockAt(extent.bytes) };
      return { start: first, end: Math.min(final, first + PIECE_BYTES), block: blockAt(first) };
    }
  }

  #find(extent: ObjectExtent, at: number): Window | undefined {
    return this.#windows.get(extent)?.get(at - (at % WINDOW_BYTES));
  }

  #load({ extent, start, end }: ExtentRange): Window {
    const loaded = this.#pieces.read(extent, start, end).then(
      (pieces) => {
        if (pieces === undefined || pieces.verifiedBytes === end - start) return pieces?.buffer;
        this.#buffers.give(pieces.buffer);
        return undefined;
      },
      // The failure may lie outside a reader's range. Each reader repeats the read for its own pieces, and gets the error there.
      () => undefined,
    );
    const window = { extent, start, end, loaded, sinceMs: this.#clock.now(), readersCount: 0 };
    this.#windows.getOrInsertComputed(extent, () => new Map()).set(start, window);
    return window;
  }

  #drop(window: Window): void {
    this.#remove(window);
    void window.loaded.then((buffer) => buffer && this.#buffers.give(buffer));
  }

  #remove(window: Window): void {
    this.#ahead.delete(window);
    this.#kept.delete(window);
    const siblings = this.#windows.get(window.extent);
    siblings?.delete(window.start);
    if (siblings?.size === 0) this.#windows.delete(window.extent);
  }

  #shareTurn(): Promise<void> | undefined {
    this.#hitsCount += 1;
    return this.#hitsCount % HITS_PER_TURN === 0 ? this.#clock.yield() : undefined;
  }
}
