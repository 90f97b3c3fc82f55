/* The encoding of a view of `openVolume` or of a client. It keeps to the record of its dataset as a handle of `open` does. */
import { type ValueGate } from "@holdfast/item-store/internal";
import {
  encodingOf,
  type EncodingRecord,
  HandleEncoding,
  type HandleVolume,
  type RecordedDataset,
  type ValueEncoding,
} from "@holdfast/values";
import { outsideBodies } from "./running-functions.ts";

/** What the views of one dataset's handle share. */
export interface ViewedDataset {
  readonly port: RecordedDataset;
  readonly record: EncodingRecord;
}

/** The codec of a view. */
export class ViewEncoding extends HandleEncoding<unknown> {
  readonly gate: ValueGate;
  readonly #dataset: RecordedDataset;

  constructor(
    named: ValueEncoding<unknown> | undefined,
    { port, record }: ViewedDataset,
    volume: HandleVolume,
  ) {
    // Only undefined names no encoding.
    if (named !== undefined) encodingOf(named);
    super(named, record, volume);
    this.#dataset = port;
    this.gate = record.gateOf(port);
  }

  /** Resolves when a write that began while the view was guessing may be committed. */
  beforeCommit(signal: AbortSignal | undefined): Promise<void> {
    return outsideBodies(() => this.confirm(this.#dataset, signal));
  }
}
