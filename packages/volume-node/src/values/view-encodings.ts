/*
 * The encodings of the views of `openVolume` and of clients.
 *
 * Their handles pass each call on at once, which is what keeps the order of the calls. So a first write cannot wait for the record of its
 * encoding. The record is set beside that write, and the write resolves after both.
 */
import { isError } from "@holdfast/environment/internal";
import type { Codec } from "@holdfast/item-store/internal";
import { outsideBodies } from "../mistakes/watched-bodies.ts";
import type { EncodingRecord, RecordedDataset } from "./encoding-record.ts";
import { encodingOf, type ValueEncoding } from "./encodings.ts";
import { HandleEncoding } from "./handle-encoding.ts";

/** The codec of a view. */
export interface ViewCodec extends Codec<unknown>, Pick<HandleEncoding<unknown>, "mistakeIn"> {}

/** The views of one volume or client. */
export class ViewEncodings {
  readonly #location: string;
  readonly #recordings: Map<object, Promise<void>> = new Map();

  /** @param location - For the command in a refusal. */
  constructor(location: string) {
    this.#location = location;
  }

  codecOf(
    dataset: RecordedDataset,
    record: EncodingRecord,
    named: ValueEncoding<unknown> | undefined,
  ): ViewCodec {
    // Only undefined names no encoding.
    if (named !== undefined) encodingOf(named);
    const encoding = new HandleEncoding(named, record, this.#location);
    return {
      isBorrowing: true,
      decode: (bytes) => encoding.decode(bytes),
      mistakeIn: (call) => encoding.mistakeIn(call),
      encode: (value) => {
        const encoded = encoding.encode(value);
        if (encoding.isUnconfirmed && !this.#recordings.has(record))
          this.#begin(
            record,
            outsideBodies(() => encoding.confirm(dataset)),
          );
        return encoded;
      },
    };
  }

  /** Resolves with `result`, but after the record of its dataset, or else after all records that are being set. */
  behind<R>(result: R, record?: EncodingRecord): R | Promise<Awaited<R>> {
    if (this.#recordings.size === 0) return result;
    const recordings = record === undefined ? [...this.#recordings.values()] : [this.#recordings.get(record)];
    return Promise.all([result, ...recordings.filter((one) => one !== undefined)]).then(([own]) => own);
  }

  #begin(record: EncodingRecord, recording: Promise<void>): void {
    const ended = recording.catch(failAfterSending).finally(() => this.#recordings.delete(record));
    this.#recordings.set(record, ended);
    // The write that waits for it reports its error.
    void Promise.allSettled([ended]);
  }
}

/** Elsewhere a refused encoding means that nothing was written. */
function failAfterSending(error: unknown): never {
  if (!isError(error) || Reflect.get(error, "code") !== "mistake.encoding") throw error;
  throw new TypeError(
    `a write may be stored in the wrong encoding, because another handle has just recorded its own: ${error.message}`,
    { cause: error },
  );
}
