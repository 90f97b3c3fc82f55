/*
 * The 64-bit checksum of a piece. The piece is mixed into 32 lanes by the step of XXH32. The lanes, followed by the bytes that fill no
 * stripe, are hashed twice by XXH32: with the length as seed, and with its complement.
 *
 * Damage within one word is always found. A stale or misplaced sector changes every lane, and passes with a probability of about 2^-64.
 */
import {
  type FrameSpace,
  initialLanes,
  makeLanes,
  STRIPE_BYTES,
  type VectorLanes,
  webAssemblyHost,
  wideMixing,
  xxhash32,
} from "@holdfast/wire-format/internal";

type Checksum = (space: FrameSpace, start: number, end: number) => bigint;

/** The start of their memory belongs to the lanes. */
const LANES_BYTES: number = 64 * 1024;

const inPlace: WeakMap<ArrayBufferLike, Checksum> = new WeakMap();
let byCopy: Checksum | undefined;

/** The checksum of the bytes `start..end`. */
export function pieceChecksum(space: FrameSpace, start: number, end: number): bigint {
  const checksum =
    inPlace.get(space.buffer) ?? (byCopy ??= checksumBy(makeLanes(wideMixing, webAssemblyHost())));
  return checksum(space, start, end);
}

/** Memory that the checksum and direct I/O use without a copy. Empty where there is no WebAssembly. */
export function pieceMemory(sizeBytes: number): Uint8Array {
  const lanes = makeLanes(wideMixing, webAssemblyHost(), LANES_BYTES + sizeBytes);
  inPlace.set(lanes.buffer, checksumBy(lanes));
  return new Uint8Array(lanes.buffer).subarray(LANES_BYTES);
}

function checksumBy({ buffer, mix }: VectorLanes): Checksum {
  const view = new DataView(buffer);
  const state = new Uint8Array(buffer, 0, 2 * STRIPE_BYTES);
  const initial = initialLanes();
  return (space, start, end) => {
    const length = end - start;
    const restBytes = length % STRIPE_BYTES;
    state.set(initial);
    mix(space, start, end - restBytes);
    if (restBytes > 0) state.set(space.bytes.subarray(end - restBytes, end), STRIPE_BYTES);
    const low = xxhash32(view, 0, STRIPE_BYTES + restBytes, length);
    const high = xxhash32(view, 0, STRIPE_BYTES + restBytes, ~length);
    return (BigInt(high) << 32n) | BigInt(low);
  };
}
