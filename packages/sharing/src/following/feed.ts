/*
 * The bytes of a feed: a ring in the server's memory, and the same ring in a file for the followers on the same host.
 *
 * All followers share one file. With a file per follower, one follower could see a write that another does not see yet. One write puts an
 * entry in the place of the mark, and a new mark behind it.
 *
 * A file that is not written any more is emptied first (D37), so its readers ask the server. That also lets a new file take its place at
 * any time. A file is unlinked shortly after its creation, so readers must open it at once.
 */
import type { Cancel, Clock, Logger, Random, SharedFile, SharedFiles } from "@holdfast/environment";
import { borrowBuffer, returnBuffer } from "@holdfast/segment/internal";
import { type FeedPiece, LOOK_BYTES_MAX, type LookRequest } from "@holdfast/item-store/internal";
import { EntryBytes, entrySizeBytes, type FeedRecord, type FeedState, MARK_BYTES } from "./feed-format.ts";

/** Default size of the ring: enough for some seconds of the writes of a busy server. */
export const FEED_BYTES: number = 4 * 1024 * 1024;

/** The time for which readers can open a new file, before it is unlinked. */
const NAMED_MS = 1000;

const SCRATCH_BYTES = 65_536;

/** The dependencies and options of a {@link Feed}. */
export interface FeedOptions {
  readonly sizeBytes: number;
  readonly files: SharedFiles | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** One feed, until {@link Feed.close}. */
export class Feed {
  readonly id: bigint;
  readonly secret: number;
  readonly #options: FeedOptions;
  readonly #ring: Uint8Array;
  readonly #scratch: EntryBytes = new EntryBytes(new Uint8Array(SCRATCH_BYTES));
  #end = 0;
  #files: SharedFiles | undefined;
  #file: SharedFile | undefined;
  /** Cancels the timer that unlinks the file. It is set only while the file still has its name. */
  #cancelHiding: Cancel | undefined;

  constructor(options: FeedOptions) {
    this.#options = options;
    this.#files = options.files;
    this.id = options.random.u64();
    this.secret = options.random.u32();
    this.#ring = new Uint8Array(options.sizeBytes);
  }

  /** The position of the next entry. */
  get end(): number {
    return this.#end;
  }

  /** False if the entry is too long for the ring; the feed must then be closed. @throws as {@link close}. */
  append(state: FeedState, records: readonly FeedRecord[]): boolean {
    const sizeBytes = entrySizeBytes(records);
    if (2 * sizeBytes > this.#ring.length) return false;
    const [position, { secret }, markedBytes] = [this.#end, this, sizeBytes + MARK_BYTES];
    const scratch = markedBytes > SCRATCH_BYTES ? new EntryBytes(borrowBuffer(markedBytes)) : this.#scratch;
    this.#end += sizeBytes;
    scratch.writeEntry({ position, secret }, state, records);
    scratch.writeMark(sizeBytes, { position: this.#end, secret });
    this.#write(position, scratch.bytes.subarray(0, markedBytes));
    if (scratch !== this.#scratch) returnBuffer(scratch.bytes);
    return true;
  }

  /**
   * Answers a follower's request with the feed's bytes from its position. Undefined if the ring no longer has that
   * position.
   * @throws as {@link close}.
   */
  pieceFor({ position, wantsFile }: LookRequest): FeedPiece | undefined {
    const [ring, end] = [this.#ring, this.#end];
    if (position > end || end + MARK_BYTES - position > ring.length) return undefined;
    if (wantsFile && this.#cancelHiding === undefined) this.#replaceFile();
    const from = position % ring.length;
    return {
      bytes: ring.subarray(from, from + Math.min(end - position, LOOK_BYTES_MAX)),
      end,
      nowMs: Math.max(0, Math.floor(this.#options.clock.wallMs())),
      file: wantsFile ? this.#file?.name : undefined,
    };
  }

  /** @throws if the file cannot be emptied. Its readers would then mistake it for an up-to-date feed. */
  close(): void {
    const file = this.#file;
    this.#cancelHiding?.();
    this.#cancelHiding = undefined;
    file?.discard();
    this.#file = undefined;
  }

  #write(position: number, bytes: Uint8Array): void {
    const from = position % this.#ring.length;
    const fitBytes = this.#ring.length - from;
    this.#writeAt(from, bytes.length > fitBytes ? bytes.subarray(0, fitBytes) : bytes);
    if (bytes.length > fitBytes) this.#writeAt(0, bytes.subarray(fitBytes));
  }

  #writeAt(offset: number, bytes: Uint8Array): void {
    this.#ring.set(bytes, offset);
    try {
      this.#file?.write(offset, bytes);
    } catch (error) {
      this.#goOnWithoutFile(error);
    }
  }

  #replaceFile(): void {
    const { clock } = this.#options;
    if (this.#files === undefined) return;
    this.close();
    try {
      this.#file = this.#files.create(this.#ring.length);
    } catch (error) {
      return this.#goOnWithoutFile(error);
    }
    this.#cancelHiding = clock.at(clock.now() + NAMED_MS, () => {
      this.#cancelHiding = undefined;
      this.#file?.hide();
    });
    this.#scratch.writeMark(0, { position: this.#end, secret: this.secret });
    this.#write(this.#end, this.#scratch.bytes.subarray(0, MARK_BYTES));
  }

  #goOnWithoutFile(error: unknown): void {
    this.close();
    this.#files = undefined;
    this.#options.log.info(
      { event: "feed.without-file", err: error },
      "the feed has no file: followers ask the server for each look",
    );
  }
}
