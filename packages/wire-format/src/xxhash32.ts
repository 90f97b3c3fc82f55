/*
 * XXH32 (Collet, https://github.com/Cyan4973/xxHash, doc/xxhash_spec.md): the checksum of messages.
 *
 * Four lanes of multiplications, which processors overlap: about 7 GB/s, three times as fast as a CRC from tables, and
 * a short input costs no set-up. Each step is a bijection of its lane, so damage within one word is always found, any
 * other with a probability of 1 − 2^-32. Sealed blocks keep CRC-32C: they lie for years, where bursts are what goes wrong.
 *
 * The rotations are written out. Until V8 has optimized a young process, a call for each would take most of the time.
 */

/** XXH32's first prime. */
export const P1 = 0x9e3779b1;
/** XXH32's second prime. */
export const P2 = 0x85ebca77;
const P3 = 0xc2b2ae3d;
const P4 = 0x27d4eb2f;
const P5 = 0x165667b1;

/** Checksum of the bytes `start..end` of a view, 0 … 2^32−1. */
export function xxhash32(view: DataView, start: number, end: number, seed = 0): number {
  let index = start;
  let hash = (seed + P5) | 0;
  if (end - start >= 16) {
    let a = (seed + P1 + P2) | 0;
    let b = (seed + P2) | 0;
    let c = seed | 0;
    let d = (seed - P1) | 0;
    for (const stop = end - 15; index < stop; index += 16) {
      a = (a + Math.imul(view.getInt32(index, true), P2)) | 0;
      b = (b + Math.imul(view.getInt32(index + 4, true), P2)) | 0;
      c = (c + Math.imul(view.getInt32(index + 8, true), P2)) | 0;
      d = (d + Math.imul(view.getInt32(index + 12, true), P2)) | 0;
      a = Math.imul((a << 13) | (a >>> 19), P1);
      b = Math.imul((b << 13) | (b >>> 19), P1);
      c = Math.imul((c << 13) | (c >>> 19), P1);
      d = Math.imul((d << 13) | (d >>> 19), P1);
    }
    hash = ((a << 1) | (a >>> 31)) + ((b << 7) | (b >>> 25));
    hash = (hash + ((c << 12) | (c >>> 20)) + ((d << 18) | (d >>> 14))) | 0;
  }
  hash = (hash + (end - start)) | 0;
  for (const stop = end - 3; index < stop; index += 4) {
    hash = (hash + Math.imul(view.getInt32(index, true), P3)) | 0;
    hash = Math.imul((hash << 17) | (hash >>> 15), P4);
  }
  for (; index < end; index += 1) {
    hash = (hash + Math.imul(view.getUint8(index), P5)) | 0;
    hash = Math.imul((hash << 11) | (hash >>> 21), P1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), P2);
  hash = Math.imul(hash ^ (hash >>> 13), P3);
  return (hash ^ (hash >>> 16)) >>> 0;
}
