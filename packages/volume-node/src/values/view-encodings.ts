/*
 * The encodings of the views of `openVolume` and of clients.
 *
 * Their handles pass each call on at once, which is what keeps the order of the calls. So a first write cannot wait for the record of its
 * encoding. The record is set beside that write, and the write resolves after both.
 */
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

  /** Resolves with `result`, but after the records that are being set. */
  behind<R>(result: R): R | Promise<Awaited<R>> {
    if (this.#recordings.size === 0) return result;
    return Promise.all([result, ...this.#recordings.values()]).then(([own]) => own);
  }

  #begin(record: EncodingRecord, recording: Promise<void>): void {
    const ended = recording.finally(() => this.#recordings.delete(record));
    this.#recordings.set(record, ended);
    // The write that waits for it reports its error.
    void Promise.allSettled([ended]);
  }
}
