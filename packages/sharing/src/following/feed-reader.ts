/*
 * Reads a feed to its end, from the server's file or by requests.
 *
 * In the file only an intact end mark at the reader's position is the end (D40). Anything else may be a write in progress, data from
 * after the ring has wrapped around or an emptied file, and only the server can tell these apart.
 */
import { type Clock, concatBytes, type SharedFileReader } from "@holdfast/environment/internal";
import { borrowBuffer, returnBuffer } from "@holdfast/segment/internal";
import type { FeedPiece, FeedStart, FollowPorts } from "@holdfast/item-store/internal";
import { EntryBytes, type FeedSink, MARK_BYTES } from "./feed-format.ts";

/** The first read is small, because most polls find a few short entries or none. */
const FIRST_READ_BYTES = 2048;
const BUFFER_BYTES = 65_536;

/** The number of attempts to read a torn entry. A write in progress has usually finished by the next read. */
const TORN_READS_MAX = 3;

/**
 * The first back-off after the feed's file could not be opened. It doubles, because the reader may be on another host
 * or run as another user.
 */
const UNOPENED_PAUSE_MS = 1000;

/** The end of a feed, as the server has reported it. */
export type ToldEnd = Pick<FeedPiece, "end" | "nowMs">;

/** The reader of one feed. */
export class FeedReader {
  /** The position of the next entry. */
  position: number;
  /** The server's file, while it can be read. */
  file: SharedFileReader | undefined;
  readonly #start: FeedStart;
  readonly #ports: FollowPorts;
  readonly #clock: Pick<Clock, "now">;
  readonly #sink: FeedSink;
  readonly #buffer: EntryBytes = new EntryBytes(new Uint8Array(BUFFER_BYTES));
  #unopened = { count: 0, untilMs: -Infinity };
  #isClosed = false;

  constructor(start: FeedStart, ports: FollowPorts & { readonly clock: Pick<Clock, "now"> }, sink: FeedSink) {
    this.#clock = ports.clock;
    this.#start = start;
    this.#ports = ports;
    this.#sink = sink;
    this.position = start.position;
  }

  /** Passes the new entries of the file to the sink. False if that did not reach the end. */
  readFile(): boolean {
    let wantedBytes = FIRST_READ_BYTES;
    for (let tornCount = 0; this.file !== undefined && tornCount < TORN_READS_MAX;) {
      const entries = wantedBytes > BUFFER_BYTES ? new EntryBytes(borrowBuffer(wantedBytes)) : this.#buffer;
      const length = Math.min(wantedBytes, this.#start.sizeBytes);
      if (!this.#fill(this.file, entries.bytes, length)) {
        this.#closeFile();
        break;
      }
      const found = this.#take(entries, 0, length);
      if (entries !== this.#buffer) returnBuffer(entries.bytes);
      if (found === "mark") return true;
      if (found === "torn") tornCount += 1;
      else wantedBytes = Math.max(BUFFER_BYTES, found + MARK_BYTES);
    }
    return false;
  }

  /**
   * Fetches entries from the server until it has reached the end of the feed, and passes them to the sink. Undefined if
   * this reader can no longer follow the feed.
   */
  async ask(): Promise<ToldEnd | undefined> {
    const from = this.position;
    const pieces: Uint8Array[] = [];
    for (let position = from; ;) {
      const wantsFile = this.#wantsFile;
      const { piece } = await this.#ports.look({ feed: this.#start.feed, position, wantsFile });
      if (piece === undefined || this.#isClosed) return undefined;
      pieces.push(piece.bytes);
      position += piece.bytes.length;
      if (position < piece.end) continue;
      this.#take(new EntryBytes(concatBytes(pieces)), this.position - from, position - from);
      if (wantsFile) this.#openFile(piece.file);
      return this.position >= piece.end ? piece : undefined;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#closeFile();
  }

  get #wantsFile(): boolean {
    return (
      this.file === undefined &&
      this.#ports.files !== undefined &&
      this.#clock.now() >= this.#unopened.untilMs
    );
  }

  /**
   * Passes the complete feed entries in these bytes to the sink. Returns "mark" at the feed's end mark, "torn" at an
   * invalid entry, and otherwise the size of the first incomplete entry, or 0 if that is unknown.
   */
  #take(entries: EntryBytes, from: number, end: number): "mark" | "torn" | number {
    for (let at = from; at + MARK_BYTES <= end;) {
      const sizeBytes = entries.sizeAt(at, this.position);
      if (sizeBytes === undefined || 2 * sizeBytes > this.#start.sizeBytes) return "torn";
      if (at + sizeBytes > end) return sizeBytes;
      if (!entries.isWhole(at, sizeBytes, this.#start.secret)) return "torn";
      if (sizeBytes === MARK_BYTES) return "mark";
      entries.readEntry(at, sizeBytes, this.#sink);
      this.position += sizeBytes;
      at += sizeBytes;
    }
    return 0;
  }

  /**
   * Reads `length` bytes at the reader's position from the feed's ring file. Returns false if the server has emptied
   * the file.
   */
  #fill(file: SharedFileReader, into: Uint8Array, length: number): boolean {
    const offset = this.position % this.#start.sizeBytes;
    const fitBytes = Math.min(length, this.#start.sizeBytes - offset);
    return (
      file.read(offset, into, fitBytes) &&
      (fitBytes === length || file.read(0, into.subarray(fitBytes), length - fitBytes))
    );
  }

  #openFile(name: string | undefined): void {
    this.#closeFile();
    this.file = name === undefined ? undefined : this.#ports.files?.open(name);
    const { count } = this.#unopened;
    this.#unopened =
      this.file === undefined
        ? { count: count + 1, untilMs: this.#clock.now() + UNOPENED_PAUSE_MS * 2 ** count }
        : { count: 0, untilMs: -Infinity };
  }

  #closeFile(): void {
    this.file?.close();
    this.file = undefined;
  }
}
