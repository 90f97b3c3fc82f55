/*
 * Beacons: random values that a server writes to its device during a greeting. Only members that share the device can read them.
 *
 * Beacons are stored among the hints, where any voter may overwrite them a moment later. They look like hints of a generation that never
 * occurs, so voters ignore them. Each beacon is written to two blocks. If both are lost, the greeting is repeated.
 */
import { BlockType, openBlock, sealBlock } from "@holdfast/wire-format";
import { HintBody } from "./hint.ts";
import type { QuorumRegion } from "./region.ts";
import { unlessDamaged } from "./unless-damaged.ts";

/** A new, unpredictable value on a device. */
export interface DeviceBeacon {
  /** Determines the beacon's blocks. */
  readonly id: bigint;
  /** Random, {@link BEACON_SECRET_BYTES} bytes. */
  readonly secret: Uint8Array;
}

/** Bytes of a beacon's secret. */
export const BEACON_SECRET_BYTES = 32;

/** Stored in the field in which a hint has its generation. */
const BEACON_GENERATION = 2n ** 64n - 1n;

/** The blocks that hold a beacon. */
export function beaconBlocks(
  { hintsBlock, hintsCount }: Pick<QuorumRegion, "hintsBlock" | "hintsCount">,
  id: bigint,
): readonly [bigint, bigint] {
  const count = BigInt(hintsCount);
  return [hintsBlock + (id % count), hintsBlock + ((id + count / 2n) % count)];
}

/** A block with a beacon, for one of its two places. */
export function sealBeacon({ fsid }: QuorumRegion, block: bigint, { id, secret }: DeviceBeacon): Uint8Array {
  const identity = {
    fsid,
    address: block,
    term: 0n,
    writer: id,
    seq: BEACON_GENERATION,
    type: BlockType.hint,
  };
  const body = { term: 0n, counter: 0, reachesServer: false, isServing: false, address: secret.toHex() };
  return sealBlock(identity, HintBody.encode(body));
}

/** The secret in a block, if that holds this beacon. */
export function readBeacon(
  { fsid }: Pick<QuorumRegion, "fsid">,
  { id, address }: { readonly id: bigint; readonly address: bigint },
  block: Uint8Array,
): Uint8Array | undefined {
  // Another voter may be writing a hint to this block, or the device may no longer hold the volume.
  return unlessDamaged(() => {
    const { header, payload } = openBlock(block, { fsid, address, types: [BlockType.hint] });
    if (header.seq !== BEACON_GENERATION || header.writer !== id) return undefined;
    const { address: hex } = HintBody.decode(payload);
    return /^(?:[\da-f]{2})*$/.test(hex) ? Uint8Array.fromHex(hex) : undefined;
  });
}
