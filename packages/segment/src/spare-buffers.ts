/*
 * A pool for the large buffers of memtables, caches, feeds, writers and streams.
 *
 * Such a buffer lives long enough to reach V8's old generation, where tens of megabytes of dead ones accumulate before
 * V8 collects them. The pool holds its buffers weakly, so a thread that has stopped writing does not keep them.
 */

/** The most buffers that are kept of each length. The widest merges have fewer inputs, and the largest memtable has fewer chunks. */
const SPARES_MAX = 64;

/** Shorter buffers are cheap to make, and are not kept. */
const SPARE_BYTES_MIN = 32_768;

/** Tests set this global to a byte, which then overwrites each returned buffer. It is a global so that it reaches every copy of this module. */
const FILLING: unique symbol = Symbol.for("holdfast.fillsReturnedBuffers");
const host = globalThis as { [FILLING]?: number };

/** The pooled buffers, by their length. */
const spares: Map<number, WeakRef<ArrayBufferLike>[]> = new Map();

let borrowing: ((sizeBytes: number) => void) | undefined;

/** Sets the one function that is called whenever a large buffer is borrowed, or a block is cached. */
export function onBorrowing(listener: (sizeBytes: number) => void): void {
  borrowing = listener;
}

/** Reports memory that is kept without being borrowed to the listener of {@link onBorrowing}. */
export function countAsBorrowed(sizeBytes: number): void {
  borrowing?.(sizeBytes);
}

/** A buffer of `sizeBytes` with any content, at the start of its memory. It need not be returned. */
export function borrowBuffer(sizeBytes: number): Uint8Array {
  if (sizeBytes < SPARE_BYTES_MIN) return new Uint8Array(sizeBytes);
  borrowing?.(sizeBytes);
  for (let length = spareLengthFor(sizeBytes); length <= 2 * sizeBytes; length = spareLengthFor(length + 1)) {
    const list = spares.get(length) ?? [];
    while (list.length > 0) {
      const buffer = list.pop()?.deref();
      if (buffer !== undefined) return new Uint8Array(buffer, 0, sizeBytes);
    }
  }
  return new Uint8Array(new ArrayBuffer(spareLengthFor(sizeBytes)), 0, sizeBytes);
}

/** Takes a borrowed buffer back. No view of it may be in use, and no request of a device. */
export function returnBuffer(bytes: Uint8Array): void {
  if (host[FILLING] !== undefined) bytes.fill(host[FILLING]);
  if (bytes.length < SPARE_BYTES_MIN) return;
  const { buffer } = bytes;
  const list = spares.getOrInsert(buffer.byteLength, []);
  if (list.length < SPARES_MAX) list.push(new WeakRef(buffer));
}

/** Rounds a length up to a power of two, for borrowers whose needs vary. They would otherwise leave buffers of many lengths in the pool. */
export function powerOfTwoFor(sizeBytes: number): number {
  return 2 ** Math.ceil(Math.log2(sizeBytes));
}

/** Rounds a length up to a size class. There are four classes from one power of two to the next. */
function spareLengthFor(sizeBytes: number): number {
  const stepBytes = 2 ** (29 - Math.clz32(sizeBytes));
  return Math.ceil(sizeBytes / stepBytes) * stepBytes;
}
