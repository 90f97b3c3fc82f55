/*
 * A replica's store has its source's limit, and also holds the objects of older snapshots. So a stream that would exceed such a limit
 * lifts the limit until the stream ends. If the receiver dies meanwhile, the next run copies the limit again. The limits of a confined
 * side always hold.
 */
import type { PlainStore } from "@holdfast/object-store/internal";
import type { EndpointParts } from "./endpoint-parts.ts";

/** The limits that one stream may exceed. */
export class PassedLimits {
  readonly #parts: EndpointParts;
  readonly #copied: ReadonlySet<string>;
  readonly #addedBytes: Map<string, number> = new Map();
  readonly #lifted: Map<string, { readonly store: PlainStore; readonly lifting: Promise<void> }> = new Map();

  /** @param copied - The stores whose limits are the sender's. */
  constructor(parts: EndpointParts, copied: readonly string[]) {
    this.#parts = parts;
    this.#copied = new Set(parts.givenStores === undefined ? copied : []);
  }

  /** Called before an object of this size is stored. */
  async makeRoom(store: PlainStore, sizeBytes: number): Promise<void> {
    const { name, settings, counts } = store.state;
    if (!this.#copied.has(name)) return;
    const addedBytes = (this.#addedBytes.get(name) ?? 0) + sizeBytes;
    this.#addedBytes.set(name, addedBytes);
    if (!this.#lifted.has(name) && counts.filledBytes + addedBytes > (settings.limitBytes ?? Infinity)) {
      const lifting = this.#parts.putStore(name, { ...settings, limitBytes: undefined }, undefined);
      this.#lifted.set(name, { store, lifting });
    }
    await this.#lifted.get(name)?.lifting;
  }

  /** Restores the lifted limits. It takes no signal, because it must also run after a cancellation. */
  async restore(): Promise<void> {
    for (const [name, { store }] of this.#lifted)
      await this.#parts.putStore(name, store.state.settings, undefined);
  }
}
