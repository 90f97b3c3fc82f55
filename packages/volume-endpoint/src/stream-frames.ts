/*
 * The frames of a stream between volumes (docs/internals/formats/replication-stream.md). Each checksum covers the previous one, so a frame that is
 * lost, repeated, moved or from another stream is detected like damage. A reader passes on verified frames only.
 */
import { cancellable, checkLive, MIB, utf8 } from "@holdfast/environment/internal";
import { type FrameSpace, framesChecksum, frameSpace } from "@holdfast/wire-format/internal";
import { foreignStream, VolumeEndpointError } from "./endpoint-error.ts";

/** The types of frames. */
export const FrameType = {
  itemsBegin: 1,
  items: 2,
  objectsBegin: 3,
  object: 4,
  data: 5,
  end: 6,
  longValue: 10,
} as const;

/** A verified frame. Its body is valid until the next one is read. */
export interface StreamFrame {
  readonly type: number;
  readonly body: Uint8Array;
}

/** Senders end a frame at this size at the latest. The last item or chunk may exceed it by about 1 MiB. */
export const FRAME_BYTES_MAX: number = MIB;

/** Limits a reader's memory. */
const BODY_BYTES_MAX = 4 * MIB;

const MAGIC = utf8.encode("HFSTREAM");
/** Independent of the volume's format, so that different releases can replicate. */
const STREAM_VERSION = 1;
const PREAMBLE_BYTES = MAGIC.length + 4;

const PREVIOUS_AT = 4;
const TYPE_AT = 8;
const LENGTH_AT = 12;
const HEADER_BYTES = 16;

/** The first bytes of each stream. */
export function streamPreamble(): Uint8Array {
  const { bytes, view } = frameSpace(new Uint8Array(PREAMBLE_BYTES));
  bytes.set(MAGIC);
  view.setUint32(MAGIC.length, STREAM_VERSION, true);
  return bytes;
}

/** Builds the frames of one stream in one buffer. */
export class FrameWriter {
  #space: FrameSpace = frameSpace(new Uint8Array(HEADER_BYTES));
  #end = HEADER_BYTES;
  #previous = 0;

  /** The length of the body so far. */
  get bodyBytes(): number {
    return this.#end - HEADER_BYTES;
  }

  /** Adds to the body. */
  add(bytes: Uint8Array): this {
    this.#space = withRoom(this.#space, this.#end + bytes.length);
    this.#space.bytes.set(bytes, this.#end);
    this.#end += bytes.length;
    return this;
  }

  /** Ends the frame. The result is valid until the next call. */
  seal(type: number): Uint8Array {
    const { bytes, view } = this.#space;
    const end = this.#end;
    view.setUint32(PREVIOUS_AT, this.#previous, true);
    view.setUint32(TYPE_AT, type, true);
    view.setUint32(LENGTH_AT, this.bodyBytes, true);
    this.#previous = framesChecksum(this.#space, PREVIOUS_AT, end);
    view.setUint32(0, this.#previous, true);
    this.#end = HEADER_BYTES;
    return bytes.subarray(0, end);
  }
}

/** Reads the frames of one stream from pieces of any size. */
export class FrameReader {
  readonly #pieces: AsyncIterator<Uint8Array>;
  readonly #signal: AbortSignal | undefined;
  #space: FrameSpace = frameSpace(new Uint8Array(HEADER_BYTES));
  #rest: Uint8Array = new Uint8Array(0);
  #readBytes = 0;
  #previous = 0;

  constructor(pieces: AsyncIterable<Uint8Array>, signal: AbortSignal | undefined) {
    this.#pieces = pieces[Symbol.asyncIterator]();
    this.#signal = signal;
  }

  /** The body of the next frame, which must have this type. */
  async expect(type: number): Promise<Uint8Array> {
    const body = await this.untilEnd(type);
    if (body === undefined) throw foreignStream(`ends where a frame of type ${type} is expected`);
    return body;
  }

  /** Like {@link expect}, but undefined if the stream is complete. */
  async untilEnd(type: number): Promise<Uint8Array | undefined> {
    return (await this.nextOf([type]))?.body;
  }

  /** The next frame, which must have one of these types; undefined if the stream is complete. */
  async nextOf(types: readonly number[]): Promise<StreamFrame | undefined> {
    const frame = await this.#next();
    if (types.includes(frame.type)) return frame;
    if (frame.type !== FrameType.end)
      throw foreignStream(`has a frame of type ${frame.type} where type ${types[0]} is expected`);
    if (await this.#hasMore()) throw this.#damaged("continues after its end");
    return undefined;
  }

  /** Tells the sender to stop. It does not wait, because the sender may hang. */
  close(): void {
    // As in `for await`, the error that ended the reading takes precedence over an error of the clean-up.
    this.#pieces.return?.().catch(() => {});
  }

  async #next(): Promise<StreamFrame> {
    if (this.#readBytes === 0) await this.#readPreamble();
    await this.#fill(0, HEADER_BYTES);
    const bodyBytes = this.#space.view.getUint32(LENGTH_AT, true);
    if (bodyBytes > BODY_BYTES_MAX) throw this.#damaged(`has a frame of ${bodyBytes} bytes`);
    const end = HEADER_BYTES + bodyBytes;
    await this.#fill(HEADER_BYTES, end);
    const { bytes, view } = this.#space;
    const checksum = framesChecksum(this.#space, PREVIOUS_AT, end);
    if (view.getUint32(0, true) !== checksum) throw this.#damaged("fails its checksum");
    if (view.getUint32(PREVIOUS_AT, true) !== this.#previous) throw this.#damaged("has a frame out of order");
    this.#previous = checksum;
    return { type: view.getUint32(TYPE_AT, true), body: bytes.subarray(HEADER_BYTES, end) };
  }

  async #readPreamble(): Promise<void> {
    await this.#fill(0, PREAMBLE_BYTES);
    const { bytes, view } = this.#space;
    if (MAGIC.some((byte, index) => byte !== bytes[index]))
      throw foreignStream("does not come from a Holdfast volume");
    const version = view.getUint32(MAGIC.length, true);
    if (version !== STREAM_VERSION)
      throw foreignStream(
        `has version ${version}, and this release reads version ${STREAM_VERSION}: upgrade the receiver`,
      );
  }

  async #fill(start: number, end: number): Promise<void> {
    this.#space = withRoom(this.#space, end);
    for (let at = start; at < end;) {
      if (!(await this.#hasMore())) throw this.#damaged("ends too early");
      const taken = this.#rest.subarray(0, end - at);
      this.#space.bytes.set(taken, at);
      this.#rest = this.#rest.subarray(taken.length);
      this.#readBytes += taken.length;
      at += taken.length;
    }
  }

  async #hasMore(): Promise<boolean> {
    const signal = this.#signal;
    while (this.#rest.length === 0) {
      checkLive(signal, "receiving");
      const next = await cancellable(this.#pieces.next(), signal, "receiving");
      if (next.done === true) return false;
      this.#rest = next.value;
    }
    return true;
  }

  #damaged(problem: string): Error {
    return new VolumeEndpointError(
      "ERR_HOLDFAST_REPLICA_DAMAGED",
      `the stream ${problem}, at byte ${this.#readBytes}`,
    );
  }
}

function withRoom(space: FrameSpace, lengthBytes: number): FrameSpace {
  if (lengthBytes <= space.bytes.length) return space;
  const larger = frameSpace(new Uint8Array(Math.max(lengthBytes, 2 * space.bytes.length)));
  larger.bytes.set(space.bytes);
  return larger;
}
