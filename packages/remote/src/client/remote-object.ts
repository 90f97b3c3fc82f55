/*
 * An open object through a member. The reader asks for pieces, a few ahead, so it sets the pace. In a new session the object is found again by
 * its name and version, so two versions never mix.
 */
import {
  type Aborter,
  checkLive,
  defer,
  hasCode,
  makeAborter,
  onAbort,
} from "@holdfast/environment/internal";
import {
  ObjectError,
  type ObjectInfo,
  type OpenObject,
  type OpenObjectOptions,
  type RangeOptions,
} from "@holdfast/object-store";
import { openObject, type Place, readObject } from "../calls/object-calls.ts";
import { SessionEndedError } from "../errors.ts";
import { PAGE_BYTES } from "../limits.ts";
import type { Answered, CallQueue } from "./call-queue.ts";
import type { Connection } from "./connection.ts";

/** Pieces that are under way or wait for the reader: 2 MiB for each round trip. */
const PIECES_AHEAD = 8;

/** Opens an object. */
export async function openRemoteObject(
  { calls, openObjects }: Connection,
  place: Place,
  { version, maxAgeMs, allowStale, signal }: OpenObjectOptions,
): Promise<OpenObject> {
  const closed = makeAborter();
  openObjects.take(closed.signal);
  const opened = await calls
    .open(openObject, { ...place, version, maxAgeMs, allowStale }, { signal })
    .catch((error: unknown) => {
      closed.abort();
      throw error;
    });
  const reader = new Reader(calls, place, { opened, closed });
  const close = async (): Promise<void> => reader.close();
  return {
    ...opened.reply,
    async read(offset, into, options) {
      let count = 0;
      for await (const piece of reader.pieces({
        ...options,
        start: offset,
        end: Number(offset) + into.length,
      })) {
        into.set(piece, count);
        count += piece.length;
      }
      return count;
    },
    stream: (options = {}) => reader.pieces(options),
    close,
    [Symbol.asyncDispose]: close,
  };
}

class Reader {
  readonly #calls: CallQueue;
  readonly #place: Place;
  readonly #closed: Aborter;
  #opened: Answered<ObjectInfo>;
  #reopening: Promise<void> | undefined;

  constructor(
    calls: CallQueue,
    place: Place,
    { opened, closed }: { opened: Answered<ObjectInfo>; closed: Aborter },
  ) {
    this.#calls = calls;
    this.#place = place;
    this.#opened = opened;
    this.#closed = closed;
  }

  async *pieces({ start = 0, end = Infinity, signal }: RangeOptions): AsyncGenerator<Uint8Array, void, void> {
    const last = Math.min(Number(end), this.#opened.reply.size);
    const ahead: Promise<Uint8Array>[] = [];
    const over = makeAborter();
    using _watch = defer(onAbort(signal, () => over.abort(signal?.reason)));
    using _ = defer(() => {
      if (ahead.length > 0) over.abort();
    });
    for (let offset = Number(start); ;) {
      this.#checkOpen();
      checkLive(signal, "the read");
      for (; offset < last && ahead.length < PIECES_AHEAD; offset += PAGE_BYTES) {
        const piece = this.#read({ offset, length: Math.min(PAGE_BYTES, last - offset) }, over.signal);
        // Its error is thrown in its turn, unless the reader has left by then.
        piece.catch(() => {});
        ahead.push(piece);
      }
      const next = ahead.shift();
      if (next === undefined) return;
      yield await next;
    }
  }

  close(): void {
    this.#closed.abort();
    this.#opened.link.drop(this.#opened.handle);
  }

  async #read(range: { offset: number; length: number }, signal: AbortSignal): Promise<Uint8Array> {
    for (;;) {
      const { link, handle } = this.#opened;
      try {
        return (await this.#calls.ask(readObject, { handle, ...range }, { link, signal })).bytes;
      } catch (error) {
        this.#checkOpen();
        if (!(error instanceof SessionEndedError)) throw error;
      }
      if (link === this.#opened.link) await (this.#reopening ??= this.#reopen());
    }
  }

  async #reopen(): Promise<void> {
    using _ = defer(() => (this.#reopening = undefined));
    try {
      const { signal } = this.#closed;
      const request = { ...this.#place, version: this.#opened.reply.version };
      this.#opened = await this.#calls.open(openObject, request, { signal, isContinued: true });
      if (signal.aborted) this.close();
    } catch (cause) {
      this.#checkOpen();
      if (!hasCode(cause, "ERR_HOLDFAST_OBJECT_UNKNOWN", "ERR_HOLDFAST_OBJECT_VERSION")) throw cause;
      const predicate = "was changed or deleted, and this client lost the former version with its session";
      throw new ObjectError("ERR_HOLDFAST_OBJECT_GONE", this.#place, predicate, { cause });
    }
  }

  #checkOpen(): void {
    if (this.#closed.signal.aborted)
      throw new ObjectError("ERR_HOLDFAST_OBJECT_CLOSED", this.#place, "has been closed");
  }
}
