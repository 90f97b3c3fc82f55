import type { Entry } from "@holdfast/item-store";
import type { Range } from "./range.ts";

/** What a key held before it was written; `value` is undefined if it was absent. */
interface Image {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

interface KeptImage extends Image {
  /** The number of images that were kept before it. */
  readonly number: number;
}

/** About what the objects of one image take. It also bounds their number, and so the cost of an insertion. */
const IMAGE_OVERHEAD_BYTES = 512;

/** The first values of keys that were written since some moment, in key order. */
export class BeforeImages {
  sizeBytes = 0;
  readonly #images: KeptImage[] = [];

  get count(): number {
    return this.#images.length;
  }

  /** Keeps an image, unless its key has an earlier one. */
  add(image: Image): void {
    const place = this.#placeOf(image.key);
    const next = this.#images[place];
    if (next !== undefined && Buffer.compare(next.key, image.key) === 0) return;
    // A copy: a key in Node's pool of buffers would keep 8 KiB alive.
    this.#images.splice(place, 0, { key: new Uint8Array(image.key), value: image.value, number: this.count });
    this.sizeBytes += IMAGE_OVERHEAD_BYTES + image.key.length + (image.value?.length ?? 0);
  }

  /** Undoes the writes of the first `count` images in all entries that a scan has found in a range. */
  undo(range: Range, entries: readonly Entry[], count: number): readonly Entry[] {
    if (count === 0) return entries;
    const images = this.#images
      .slice(this.#placeOf(range.low), this.#placeOf(range.high))
      .filter(({ number }) => number < count);
    if (images.length === 0) return entries;
    // The sort is stable, so an image comes before the entry that it replaces.
    const sorted = [...images, ...entries].sort((a, b) => Buffer.compare(a.key, b.key));
    const kept = sorted.filter((entry, index): entry is Entry => {
      const previous = sorted[index - 1];
      return (
        entry.value !== undefined && (previous === undefined || Buffer.compare(previous.key, entry.key) !== 0)
      );
    });
    return range.isReverse ? kept.reverse() : kept;
  }

  /** The number of images below a key. */
  #placeOf(key: Uint8Array): number {
    let [low, high] = [0, this.#images.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (Buffer.compare(this.#images[middle]?.key ?? key, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
