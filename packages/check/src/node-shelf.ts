/* Where a check keeps its copy of the trees. */
import { invariant } from "@holdfast/environment";

/** Stores payloads of at most one block each. */
export interface NodeShelf {
  /** Stores a payload, and returns the number to pass to {@link get}. */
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
