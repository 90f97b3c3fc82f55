/*
 * The rows of a table that a write of a later cut has replaced (U6 in docs/internals/protocols/snapshots.md).
 *
 * A snapshot may need them, but a segment holds each key once. So they are written out in layers below the newest rows: layer 0 has the
 * oldest version of each such key, layer 1 the next one. A table whose keys are each written under one cut has no layers.
 */

/** Rows with different keys, to be written as segments. */
export interface Layer {
  readonly rows: number[];
  /** Bytes of their values and of the tails of their keys. */
  dataBytes: number;
}

/** The layers of one table. */
export class TableLayers {
  /** Oldest first. */
  readonly list: Layer[] = [];
  /** For the newest row of each key, the number of that key's versions in layers. */
  readonly #depths: Map<number, number> = new Map();
  #firstRowOfCut = 0;

  /** Records the first row of a new cut. */
  beginCut(row: number): void {
    this.#firstRowOfCut = row;
  }

  /**
   * Records that row `newer` overwrites row `older`, of size `dataBytes`. The older row joins a layer if it is from an
   * earlier cut.
   */
  replaced(older: number, newer: number, dataBytes: number): void {
    let depth = this.#depths.get(older) ?? 0;
    if (depth > 0) this.#depths.delete(older);
    if (older < this.#firstRowOfCut) {
      const layer = (this.list[depth] ??= { rows: [], dataBytes: 0 });
      layer.rows.push(older);
      layer.dataBytes += dataBytes;
      depth += 1;
    }
    if (depth > 0) this.#depths.set(newer, depth);
  }
}

/** The rows of a layer, in the order that they have in `run`, which holds all rows of the table. */
export function inOrderOf(run: Uint32Array, { rows }: Layer): Uint32Array {
  const isInLayer = new Uint8Array(run.length);
  for (const row of rows) isInLayer[row] = 1;
  return run.filter((row) => isInLayer[row] === 1);
}
