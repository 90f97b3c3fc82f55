/*
 * The part of a greeting that proves that both sides share a device. The key alone cannot prove this: a copy of a device has the identity
 * and key of the original, and the same record of the server's address.
 *
 *   server → client  BEACON    id of a beacon that the server wrote to its device after the greeting arrived
 *   client → server  SIGHTING  proof of the secret that the client read in that beacon; zeros if it found none
 *
 * The secret itself is never sent. The layer above decides where beacons are written and read.
 */
import { type Cryptography, utf8 } from "@holdfast/environment";
import { type StructCodec, bytes, struct, u64 } from "@holdfast/wire-format";
import { LONE_FRAME_BYTES } from "@holdfast/wire-format/stable";
import { COMMAND_BEACON, COMMAND_SIGHTING } from "./codes.ts";
import type { Nonces } from "./greeting.ts";
import { NO_PROOF, PROOF_BYTES, frameOutside, isProven, prove } from "./greeting-frames.ts";

/** A random value that a server writes to its device, for connecting clients to read. */
export interface Beacon {
  /** Random; identifies the beacon. */
  readonly id: bigint;
  /** Random; a client can know it only by reading the device. */
  readonly secret: Uint8Array;
}

/** Tells a client which beacon to look for. */
export interface BeaconCall {
  /** {@link Beacon.id}. */
  readonly id: bigint;
}

/** Layout of a request to look for a beacon. */
export const BeaconCall: StructCodec<BeaconCall> = struct("BeaconCall", { id: u64 });

/** A client's answer. */
export interface Sighting {
  /** HMAC-SHA-256 over both nonces and the secret; zeros: there is no such beacon. */
  readonly proof: Uint8Array;
}

/** Layout of a sighting. */
export const Sighting: StructCodec<Sighting> = struct("Sighting", { proof: bytes(PROOF_BYTES) });

/** Size of a whole frame that requests a beacon lookup. */
export const BEACON_FRAME_BYTES: number = LONE_FRAME_BYTES + BeaconCall.sizeBytes;
/** Bytes of a whole frame with a sighting. */
export const SIGHTING_FRAME_BYTES: number = LONE_FRAME_BYTES + Sighting.sizeBytes;

const SIGHTING_LABEL = utf8.encode("holdfast session beacon 1\n");

/** Encodes a request to look for a beacon. */
export function beaconFrame({ id }: Pick<Beacon, "id">): Uint8Array {
  return frameOutside(COMMAND_BEACON, BeaconCall.encode({ id }));
}

/** Encodes the client's answer: a proof of the secret, or zeros if it found no beacon. */
export function sightingFrame(
  secret: Uint8Array | undefined,
  nonces: Nonces,
  key: Uint8Array,
  cryptography: Cryptography,
): Uint8Array {
  const body = Sighting.encode({ proof: NO_PROOF });
  if (secret !== undefined) prove(saltOf(secret, nonces), body, key, cryptography);
  return frameOutside(COMMAND_SIGHTING, body);
}

/** True if the client has read the beacon's secret. */
export function isSighted(
  body: Uint8Array,
  { secret }: Pick<Beacon, "secret">,
  nonces: Nonces,
  identity: { readonly key: Uint8Array; readonly cryptography: Cryptography },
): boolean {
  return isProven(saltOf(secret, nonces), body, identity.key, identity.cryptography);
}

function saltOf(secret: Uint8Array, { client, server }: Nonces): readonly Uint8Array[] {
  return [SIGHTING_LABEL, client, server, secret];
}
