/* The encoding of a view of `openVolume` or of a client. It keeps to the record of its dataset as a handle of `open` does. */
import { type GatedCodec, VALUE_GATE } from "@holdfast/item-store/internal";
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
export interface ViewedDataset extends HandleVolume {
  readonly dataset: RecordedDataset;
  readonly record: EncodingRecord;
}

/** The codec of a view. */
export class ViewEncoding extends HandleEncoding<unknown> {
  readonly #dataset: RecordedDataset;

  constructor(named: ValueEncoding<unknown> | undefined, { dataset, record, ...volume }: ViewedDataset) {
    // Only undefined names no encoding.
    if (named !== undefined) encodingOf(named);
    super(named, record, volume);
    this.#dataset = dataset;
    const gated: Pick<GatedCodec<unknown>, typeof VALUE_GATE> = {
      [VALUE_GATE]: {
        isClosed: () => record.isUnsettled,
        open: (signal) => record.settle(dataset, { signal }),
      },
    };
    Object.assign(this, gated);
  }

  /** Resolves when a write that began while the view was guessing may be committed. */
  beforeCommit(signal: AbortSignal | undefined): Promise<void> {
    return outsideBodies(() => this.confirm(this.#dataset, { signal }));
  }
}
