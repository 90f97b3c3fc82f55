import { checkLive, signalOf, type SignalOptions } from "@holdfast/environment/internal";
import {
  type Entry,
  type Pages,
  type PagesPort,
  type DatasetScanOptions as ScanOptions,
  scanOptionsOf,
  type SnapshotInfo,
  type SnapshotPort,
} from "@holdfast/item-store/internal";
import type { ByteTypes, EncodedTypes } from "../values/item-types.ts";
import type { Codec, Encoding } from "../values/codecs.ts";
import { type Handle, stepsOf } from "./handle.ts";
import { ItemReads } from "./item-calls.ts";

/** The items of a snapshot with text keys and decoded values. */
export type EncodedSnapshot<T> = ItemReads<EncodedTypes<T>>;

/**
 * A read-only view of a dataset at one point in time. Reads take no locks, and the handle need not be closed.
 *
 * The first call looks up the name, and rejects with `ERR_HOLDFAST_SNAPSHOT_UNKNOWN` if no such snapshot exists. The handle then stays bound to that
 * snapshot. Calls reject with `ERR_HOLDFAST_SNAPSHOT_DESTROYED` within a second of its destruction; until then their results are correct.
 */
export class Snapshot extends ItemReads<ByteTypes> {
  readonly name: string;
  readonly #handle: Handle<SnapshotPort>;

  /** @internal */
  constructor(name: string, handle: Handle<SnapshotPort>) {
    super(handle);
    this.name = name;
    this.#handle = handle;
  }

  /** Returns the snapshot's identity and its current holds. */
  async info(options?: SignalOptions): Promise<SnapshotInfo> {
    const signal = signalOf(options);
    checkLive(signal, "looking the snapshot up");
    return await this.#handle.port.info(signal);
  }

  /** Like {@link Dataset.pages}. */
  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return pagesThrough(this.#handle, options);
  }

  /** Returns a view of the same items with string keys, and with values in the given encoding. */
  as(encoding: "text"): EncodedSnapshot<string>;
  as(encoding: "bytes"): EncodedSnapshot<Uint8Array>;
  as<T = unknown>(encoding?: "structured" | "json" | Codec<T>): EncodedSnapshot<T>;
  as<T>(encoding?: Encoding<T>): EncodedSnapshot<T> {
    const { port, guard } = this.#handle;
    return new ItemReads({ port, ...guard.view(encoding) });
  }
}

/** The call `pages` of a dataset or a snapshot. */
export function pagesThrough({ port, guard }: Handle<PagesPort>, options: ScanOptions | undefined): Pages {
  return stepsOf(() => {
    guard.check("pages", options);
    const range = scanOptionsOf(options);
    return guard.inTurn(range, (own) => port.pages(own), range);
  });
}
