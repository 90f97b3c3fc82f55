/*
 * Tells which deletions must reserve their blocks (U11 in docs/protocols/snapshots.md).
 *
 * Under a snapshot or a bookmark a deletion may free nothing. Only the server knows which datasets have one. Its "none" holds until the
 * next cut, because the first base of a dataset always comes with a cut.
 */
import type { Key } from "@holdfast/wire-format";
import type { StorePorts } from "../ports/store-ports.ts";
import { SNAPSHOT_DATASETS_MAX } from "../keys/snapshot-limits.ts";
import { DATASET_ZONE, datasetOf } from "../keys/user-key.ts";

/** The keys of a transaction. */
export type Writes = readonly { readonly key: Key }[];

/** What one store knows of the datasets in which it deletes. */
export class KeptDeletions {
  readonly #ports: Pick<StorePorts, "cut" | "space">;
  /** The datasets that have no base under a cut. */
  #bare: { readonly cut: number; readonly datasets: Set<bigint> } = { cut: 0, datasets: new Set() };

  constructor(ports: Pick<StorePorts, "cut" | "space">) {
    this.#ports = ports;
  }

  /** The datasets of these deletions that may have a base. */
  suspects(deletions: Writes): readonly bigint[] {
    const cut = this.#ports.cut?.() ?? 0;
    if (cut === 0 || this.#ports.space.ensureForDeletions === undefined) return [];
    if (cut !== this.#bare.cut) this.#bare = { cut, datasets: new Set() };
    const touched = new Set<bigint>();
    for (const { key } of deletions) if (key[0] === DATASET_ZONE) touched.add(datasetOf(key));
    return [...touched].filter((dataset) => !this.#bare.datasets.has(dataset));
  }

  /** Fills the pool to `blocks`, or learns that some suspects have no base. @throws the error of a full volume. */
  async reserve(blocks: number, deletions: Writes): Promise<void> {
    const asked = this.suspects(deletions).slice(0, SNAPSHOT_DATASETS_MAX);
    // Taken before the wait: the answer says nothing about a later cut.
    const { datasets } = this.#bare;
    if ((await this.#ports.space.ensureForDeletions?.(blocks, asked)) === "needless")
      for (const dataset of asked) datasets.add(dataset);
  }
}
