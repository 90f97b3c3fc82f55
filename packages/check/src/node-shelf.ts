/* Where a check keeps its copy of the trees. */
import { invariant } from "@holdfast/environment";

/** Keeps payloads of at most one block. */
export interface NodeShelf {
  /** Returns the number under which {@link get} finds it. */
  put(payload: Uint8Array): number;
  get(number: number): Uint8Array;
}

/** A shelf in memory, for ports without files. */
export class MemoryShelf implements NodeShelf {
  readonly #payloads: Uint8Array[] = [];

  put(payload: Uint8Array): number {
    return this.#payloads.push(payload) - 1;
  }

  get(number: number): Uint8Array {
    const payload = this.#payloads[number];
    invariant(payload !== undefined, "only shelved nodes are asked for");
    return payload;
  }
}
