/*
 * Decides which deletions must reserve their blocks (U11 in docs/internals/protocols/snapshots.md).
 *
 * Under a snapshot or a bookmark a deletion may free nothing. Only the server knows which datasets have one. Its answer that a dataset
 * has none stays valid until the next cut, because a dataset's first snapshot or bookmark always raises the cut.
 */
import type { Key } from "@holdfast/wire-format";
import { SNAPSHOT_DATASETS_MAX } from "../keys/snapshot-limits.ts";
import { DATASET_ZONE, datasetOf } from "../keys/user-key.ts";
import type { StorePorts } from "../ports/item-store-ports.ts";

/** The keys of a transaction. */
export type Writes = readonly { readonly key: Key }[];

/** Caches which datasets have no snapshot or bookmark (base), for one store. */
export class KeptDeletions {
  readonly #ports: Pick<StorePorts, "cut" | "space">;
  /** The datasets known to have no snapshot or bookmark, and the cut at which that holds. */
  #bare: { readonly cut: number; readonly datasets: Set<bigint> } = { cut: 0, datasets: new Set() };

  constructor(ports: Pick<StorePorts, "cut" | "space">) {
    this.#ports = ports;
  }

  /** The datasets of these deletions that may have a snapshot or a bookmark. */
  suspects(deletions: Writes): readonly bigint[] {
    const cut = this.#ports.cut?.() ?? 0;
    if (cut === 0 || this.#ports.space.ensureForDeletions === undefined) return [];
    if (cut !== this.#bare.cut) this.#bare = { cut, datasets: new Set() };
    const touched = new Set<bigint>();
    for (const { key } of deletions) if (key[0] === DATASET_ZONE) touched.add(datasetOf(key));
    return [...touched].filter((dataset) => !this.#bare.datasets.has(dataset));
  }

  /**
   * Fills the pool to `blocks`, or learns that some of the datasets have no snapshot or bookmark.
   * @throws the error of a full volume.
   */
  async reserve(blocks: number, deletions: Writes): Promise<void> {
    const asked = this.suspects(deletions).slice(0, SNAPSHOT_DATASETS_MAX);
    // The set is captured before the await, because the answer is not valid for a later cut.
    const { datasets } = this.#bare;
    if ((await this.#ports.space.ensureForDeletions?.(blocks, asked)) === "needless")
      for (const dataset of asked) datasets.add(dataset);
  }
}
