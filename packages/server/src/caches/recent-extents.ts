import type { ObjectExtent } from "@holdfast/object-store";

/** Extents that are remembered. Older ones have long been read. */
const RECENT_EXTENTS_MAX = 4096;

/** The newest extents of a cache, up to half its capacity. Their readers may not have read them yet. */
export class RecentExtents {
  readonly #bytes: Map<string, number> = new Map();
  #totalBytes = 0;

  has(object: number, { offset }: ObjectExtent): boolean {
    return this.#bytes.has(`${object}:${offset}`);
  }

  add(object: number, { offset, bytes }: ObjectExtent): void {
    const key = `${object}:${offset}`;
    this.#delete(key);
    this.#bytes.set(key, bytes);
    this.#totalBytes += bytes;
  }

  /** Forgets the oldest. The newest one stays, whatever its size. */
  fit(capacityBytes: number): void {
    for (const oldest of this.#bytes.keys()) {
      if (
        this.#bytes.size === 1 ||
        (this.#bytes.size <= RECENT_EXTENTS_MAX && this.#totalBytes <= capacityBytes / 2)
      )
        return;
      this.#delete(oldest);
    }
  }

  #delete(key: string): void {
    this.#totalBytes -= this.#bytes.get(key) ?? 0;
    this.#bytes.delete(key);
  }
}
