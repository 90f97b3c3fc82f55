/*
 * The large buffers of writers and streams, kept for the next segment.
 *
 * Such a buffer lives long enough to reach V8's old generation, and V8 lets tens of megabytes of dead ones gather before it collects
 * them. Spare buffers are held weakly, so a thread that has stopped writing does not keep them.
 */

/** Of each length. The widest merges have fewer inputs. */
const SPARES_MAX = 64;

/** By their length, which is a power of two. */
const spares: Map<number, WeakRef<ArrayBufferLike>[]> = new Map();

/** A buffer of at least `sizeBytes`, with any content. It need not be returned. */
export function borrowBuffer(sizeBytes: number): Uint8Array {
  const length = 2 ** Math.ceil(Math.log2(sizeBytes));
  const list = spares.get(length) ?? [];
  while (list.length > 0) {
    const buffer = list.pop()?.deref();
    if (buffer !== undefined) return new Uint8Array(buffer);
  }
  return new Uint8Array(length);
}

/** Takes a borrowed buffer back. No view of it may be in use, and no request of a device. */
export function returnBuffer(buffer: Uint8Array): void {
  const list = spares.get(buffer.length) ?? [];
  if (list.length < SPARES_MAX) list.push(new WeakRef(buffer.buffer));
  spares.set(buffer.length, list);
}
