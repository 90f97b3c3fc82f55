/*
 * Reads ranges of one version of an object: finds the extents, reads ahead, and decides what a failed check means.
 */
import {
  type Aborter,
  cancellable,
  checkLive,
  defer,
  makeAborter,
  unlessAborted,
  withAnySignal,
} from "@holdfast/environment/internal";
import type { FetchOptions, RangeOptions } from "../api.ts";
import { ObjectDamagedError, ObjectError, type ObjectPlace } from "../errors.ts";
import type { ObjectExtent } from "../protocol/records.ts";
import { type ExtentMap, isSameExtent } from "./extent-map.ts";
import { type ExtentReader, type Sink, WINDOW_BYTES, windowEnd } from "./extent-reader.ts";

/** Windows that one reader requests beyond the one that it needs. */
const AHEAD_WINDOWS = 4;

/** Reads that continue each other for this many bytes are taken for a sequential reader. */
const SEQUENTIAL_BYTES_MIN: number = 256 * 1024;

/** V8 mostly frees buffers of this size by quick collections of young objects. Whole windows make it collect its whole heap. */
const NEW_CHUNK_BYTES: number = 64 * 1024;

/** A device that damages a range each time it is fetched must not cause endless fetching. */
const REPAIRS_MAX = 3;

/** The callbacks through which a cache supplies bytes that the volume lacks. After each wait, the reader looks up the extents again. */
export interface Gaps {
  /** Resolves when the byte at `start` has been recorded. The reader needs the bytes up to `end`. */
  missing(start: number, end: number, options: FetchOptions): Promise<void>;
  /** Resolves when a damaged extent is no longer recorded. */
  damaged(extent: ObjectExtent, options: FetchOptions): Promise<void>;
  /** Called before each part of a read; a part has at most 1 MiB. The reader will continue up to `wantedEnd`. */
  reading(start: number, end: number, wantedEnd: number): void;
}

/** What a reader needs. */
export interface ObjectReaderOptions {
  readonly place: Required<ObjectPlace>;
  readonly size: number;
  readonly map: ExtentMap;
  readonly extents: ExtentReader;
  readonly gaps: Gaps | undefined;
  /** Aborts when the membership ends, with the error for all reads. */
  readonly ended: AbortSignal;
  /** Called after each read of an extent. */
  readonly onRead: () => void;
  /** Called before a read fails with {@link ObjectDamagedError}, unless the object is cached. */
  readonly onDamage?: (() => void) | undefined;
}

/** A read in progress. */
interface ReadProgress {
  at: number;
  readonly end: number;
  /** Windows that end here or earlier may be read ahead. */
  readonly aheadEnd: number;
  readonly options: FetchOptions;
}

/** The reader of one open object. */
export class ObjectReader {
  readonly #options: ObjectReaderOptions;
  #closing: Aborter | undefined;
  #isClosed = false;
  /** The range that the latest reads have covered without a jump. */
  #runStart = 0;
  #runEnd = 0;

  constructor(options: ObjectReaderOptions) {
    this.#options = options;
  }

  /** See `OpenObject.read`. */
  async read(offset: number, into: Uint8Array, options: FetchOptions): Promise<number> {
    this.#check(options);
    const end = Math.min(this.#options.size, offset + into.length);
    if (offset !== this.#runEnd) this.#runStart = offset;
    this.#runEnd = end;
    const isSequential = offset - this.#runStart >= SEQUENTIAL_BYTES_MIN;
    const cursor = { at: offset, end, aheadEnd: isSequential ? this.#options.size : end, options };
    const sink: Sink = (bytes) => into.set(bytes, cursor.at - offset);
    while (cursor.at < end) await cancellable(this.#advance(cursor, sink), options.signal, "the read");
    return cursor.at - offset;
  }

  /** See `OpenObject.stream`. */
  async *stream(options: RangeOptions): AsyncGenerator<Uint8Array, void, void> {
    this.#check(options);
    const end = Math.min(this.#options.size, Number(options.end ?? Infinity));
    const cursor = { at: Number(options.start ?? 0), end, aheadEnd: end, options };
    const chunks: Uint8Array[] = [];
    const sink: Sink = (bytes) => {
      const given = options.allocate?.(bytes.length).subarray(0, bytes.length);
      given?.set(bytes);
      chunks.push(...(given === undefined ? newChunks(bytes) : [given]));
    };
    while (cursor.at < end) {
      await cancellable(this.#advance(cursor, sink), options.signal, "the read");
      yield* chunks.splice(0);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#closing?.abort();
  }

  /** Gives `sink` at least one byte, and moves the cursor behind them. */
  async #advance(cursor: ReadProgress, sink: Sink): Promise<void> {
    const { map, extents, gaps, place, onRead } = this.#options;
    const { at, options } = cursor;
    this.#check(options);
    gaps?.reading(at, Math.min(cursor.end, at + WINDOW_BYTES), cursor.end);
    using _ = defer(onRead);
    try {
      for (let repairs = 0; ;) {
        const extent = map.find(at) ?? (await this.#awaitExtent(cursor));
        const { offset } = extent;
        const end = windowEnd(extent, at - offset);
        const reading = extents.read(
          { extent, start: at - offset, end: Math.min(end, cursor.end - offset) },
          (bytes) => {
            // A cancelled call has settled already, so its buffer is the caller's again.
            this.#check(options);
            sink(bytes);
            cursor.at += bytes.length;
          },
        );
        this.#readAhead(offset + end, cursor.aheadEnd);
        const mismatch = await reading;
        if (mismatch === undefined) return;
        // A cache fetches an unreadable range once more.
        if (mismatch.failure !== undefined && (gaps === undefined || repairs > 0)) throw mismatch.failure;
        const recorded = await this.#wait(options, () => map.locate(at));
        if (recorded === undefined || !isSameExtent(recorded, extent)) continue;
        if (gaps === undefined) this.#options.onDamage?.();
        if (gaps === undefined || repairs === REPAIRS_MAX)
          throw new ObjectDamagedError({
            ...place,
            start: offset + mismatch.start,
            end: offset + mismatch.end,
            block: mismatch.block,
          });
        repairs += 1;
        await this.#wait(options, (limited) => gaps.damaged(extent, limited).then(() => map.locate(at)));
      }
    } catch (error) {
      // Closing makes waits and the device fail. The caller gets the cause.
      this.#check(options);
      throw error;
    }
  }

  #awaitExtent({ at, end, options }: ReadProgress): Promise<ObjectExtent> {
    const { map, gaps, place } = this.#options;
    return this.#wait(options, async (limited) => {
      for (;;) {
        const extent = map.find(at) ?? (await map.locate(at));
        this.#check(options);
        if (extent !== undefined) return extent;
        if (gaps === undefined)
          throw new ObjectError("ERR_HOLDFAST_OBJECT_GONE", place, `has no byte ${at} on the volume`);
        await gaps.missing(at, end, limited);
      }
    });
  }

  #readAhead(from: number, aheadEnd: number): void {
    const { map, extents } = this.#options;
    for (let at = from, count = 0; at < aheadEnd && count < AHEAD_WINDOWS; count += 1) {
      const extent = map.find(at);
      if (extent === undefined) return;
      const within = at - extent.offset;
      const end = windowEnd(extent, within);
      at = extent.offset + end;
      if (at <= aheadEnd) extents.readAhead({ extent, start: within - (within % WINDOW_BYTES), end });
    }
  }

  /** Waits for other processes, until the call is cancelled, the object is closed or the membership ends. */
  #wait<T>(options: FetchOptions, work: (limited: FetchOptions) => Promise<T>): Promise<T> {
    this.#check(options);
    this.#closing ??= makeAborter();
    return withAnySignal([options.signal, this.#closing.signal, this.#options.ended], (signal) =>
      unlessAborted(work({ signal, onWait: options.onWait }), signal, () => signal.reason),
    );
  }

  #check({ signal }: FetchOptions): void {
    const { ended, place } = this.#options;
    checkLive(signal, "the read");
    if (this.#isClosed) throw new ObjectError("ERR_HOLDFAST_OBJECT_CLOSED", place, "has been closed");
    if (ended.aborted) throw ended.reason;
  }
}

function* newChunks(bytes: Uint8Array): Generator<Uint8Array, void, void> {
  for (let at = 0; at < bytes.length; at += NEW_CHUNK_BYTES)
    yield new Uint8Array(bytes.subarray(at, at + NEW_CHUNK_BYTES));
}
