/*
 * Removes the items of destroyed datasets (docs/protocols/datasets.md). Every step may be repeated, and the mark goes last.
 *
 * Segments that hold nothing else are dropped unread. The items in the few segments that a dataset shares with its neighbours are deleted.
 * Neither step needs free space beyond the reserve for deletions.
 */
import type { KeyRange } from "@holdfast/wire-format";
import type { ItemStore } from "../item-store.ts";
import { datasetRange, prefixRange } from "../user-key.ts";
import { CATALOG, Mark, markedDataset, markKey } from "./catalog-keys.ts";
import { Dataset } from "./dataset.ts";

/** Bytes of keys in one batch of deletions: it fits the shortest journal, which cannot grow on a full volume. */
const BATCH_KEY_BYTES = 16_384;

/** Locks that are asked for at a time. All 256 at once would hold up the server's other work. */
const RECALLS_AT_ONCE = 32;

/** Fewer items than these are deleted sooner than they are written out and dropped. */
const FLUSH_BYTES_MIN = 1_048_576;

/** What the removal needs of the server of this process. Both calls reject if another server has followed it. */
export interface RemainsServer {
  /** Takes the segments that hold only items of this dataset out of the manifest. */
  dropSegments(dataset: bigint): Promise<void>;
  confirmReign(): Promise<void>;
}

/** What is left of destroyed datasets. */
export class Remains {
  readonly #store: ItemStore;
  readonly #catalog: Dataset;
  readonly #server: RemainsServer;
  readonly #signal: AbortSignal;

  constructor(store: ItemStore, server: RemainsServer, signal: AbortSignal) {
    this.#store = store;
    this.#catalog = new Dataset(store, "", CATALOG);
    this.#server = server;
    this.#signal = signal;
  }

  /** Numbers of the destroyed datasets that may still have items. */
  list(): Promise<readonly bigint[]> {
    const signal = this.#signal;
    return this.#store.gates.of(CATALOG).inside(async () => {
      const datasets: bigint[] = [];
      for await (const { key } of this.#catalog.scan({ prefix: Uint8Array.of(Mark.destroyed), signal }))
        datasets.push(markedDataset(key));
      return datasets;
    }, signal);
  }

  /** Removes the items of a listed dataset, then its mark. */
  async remove(dataset: bigint): Promise<void> {
    // First, because the next step may need the space.
    await this.#server.dropSegments(dataset);
    if (await this.#recall(dataset)) {
      if (this.#store.stats().memtableBytes >= FLUSH_BYTES_MIN) await this.#store.flush();
      await this.#server.dropSegments(dataset);
      await this.#deleteAll(datasetRange(dataset));
    }
    await this.#store.gates.of(CATALOG).shut(async () => {
      // A later server may have dropped segments with these deletions. It needs the mark until it has deleted the items again.
      await this.#server.confirmReign();
      await this.#catalog.delete(markKey(Mark.destroyed, dataset));
    }, this.#signal);
  }

  /** Reads under each lock, which makes other members write their items into segments. False if there is no item. */
  async #recall(dataset: bigint): Promise<boolean> {
    let hasItems = false;
    const lanes = Array.from({ length: RECALLS_AT_ONCE }, async (_, lane) => {
      for (let byte = lane; byte <= 0xff; byte += RECALLS_AT_ONCE) {
        const range = prefixRange(dataset, Uint8Array.of(byte));
        for await (const page of this.#store.scan(range, { limit: 1, signal: this.#signal }))
          hasItems ||= page.length > 0;
      }
    });
    await Promise.all(lanes);
    return hasItems;
  }

  async #deleteAll(range: KeyRange): Promise<void> {
    const signal = this.#signal;
    let [batch, keyBytes] = [[] as { key: Uint8Array }[], 0];
    for await (const page of this.#store.scan(range, { signal })) {
      for (const { key } of page) {
        batch.push({ key });
        keyBytes += key.length;
        if (keyBytes < BATCH_KEY_BYTES) continue;
        await this.#store.transact(batch, signal);
        [batch, keyBytes] = [[], 0];
      }
    }
    await this.#store.transact(batch, signal);
  }
}
