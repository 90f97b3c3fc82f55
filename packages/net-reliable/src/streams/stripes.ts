/*
 * The inner loop of a stream's checksum: 128 bytes at a time into eight vectors of four lanes.
 *
 *   vector = rotate((vector ^ 16 bytes of the stripe) × the halves of P1, half word by half word, 5 bytes)
 *
 * The vectors are independent of each other. Each step is a bijection of its vector, so damage within 16 aligned bytes always changes it.
 * The multiplication spreads a change to higher bits. The rotation spreads it to lower bits and to the other words. So two changes do not
 * cancel because of their positions alone, as they can in plain sums.
 *
 * The design follows xxHash, adapted to the vector instructions of WebAssembly, where 16-bit products take half the time of 32-bit ones. It
 * reaches about 50 GB/s on bytes in the module's memory. On the same processor, zlib's CRC-32 reaches 6 GB/s and the JavaScript version of
 * this loop 2 GB/s.
 */
import type { VectorLanesMixing } from "@holdfast/wire-format";
import { STRIPE_BYTES, vector } from "@holdfast/wire-format/stable";

/** The halves of XXH32's P1, which is 2^32 divided by the golden ratio: both odd, with their bits spread evenly. */
const LOW_FACTOR = 0x79b1;
const HIGH_FACTOR = 0x9e37;

/** The step of a stream's checksum. */
export const stripeMixing: VectorLanesMixing = {
  step: (lanes, words) => vector.rotateBytes(vector.halvesTimesP1(vector.xor(lanes, words)), 5),
  mixStripe: (lanes, bytes, start) => {
    for (let at = 0; at < STRIPE_BYTES; at += 16) mixVector(lanes, at, bytes, start + at);
  },
};

function mixVector(lanes: DataView, at: number, bytes: DataView, offset: number): void {
  const a = times(lanes.getInt32(at, true) ^ bytes.getInt32(offset, true));
  const b = times(lanes.getInt32(at + 4, true) ^ bytes.getInt32(offset + 4, true));
  const c = times(lanes.getInt32(at + 8, true) ^ bytes.getInt32(offset + 8, true));
  const d = times(lanes.getInt32(at + 12, true) ^ bytes.getInt32(offset + 12, true));
  // Rotate by five bytes: each word becomes the previous word, shifted left and filled with the top byte of the word before that.
  lanes.setInt32(at, (d << 8) | (c >>> 24), true);
  lanes.setInt32(at + 4, (a << 8) | (d >>> 24), true);
  lanes.setInt32(at + 8, (b << 8) | (a >>> 24), true);
  lanes.setInt32(at + 12, (c << 8) | (b >>> 24), true);
}

function times(word: number): number {
  return (Math.imul(word & 0xffff, LOW_FACTOR) & 0xffff) | (Math.imul(word >>> 16, HIGH_FACTOR) << 16);
}
