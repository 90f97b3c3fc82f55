/*
 * Code that the greetings of sessions and streams share. Their frames have no sequence number. The last field of an authenticated frame is
 * its proof: HMAC-SHA-256 with the volume's key over a salt (the side's label and the nonces) and the rest of the message.
 */
import type { Cryptography } from "@holdfast/environment";
import { concatBytes } from "@holdfast/environment/stable";
import { encodeFrame } from "@holdfast/wire-format/stable";

/** Bytes of a proof. */
export const PROOF_BYTES = 32;

/** The placeholder for a proof that is not computed yet. */
export const NO_PROOF: Uint8Array = new Uint8Array(PROOF_BYTES);

/** A frame of a greeting. */
export function frameOutside(command: number, body: Uint8Array): Uint8Array {
  return encodeFrame({ seq: 0, recvSeq: 0, id: 0, command, error: 0, flags: 0 }, body);
}

/** Writes the proof of the message in `body` into its last field. */
export function prove(
  salt: readonly Uint8Array[],
  body: Uint8Array,
  key: Uint8Array,
  cryptography: Cryptography,
): void {
  body.set(proofOf(salt, body, key, cryptography), body.length - PROOF_BYTES);
}

/** Verifies a proof in constant time. */
export function isProven(
  salt: readonly Uint8Array[],
  body: Uint8Array,
  key: Uint8Array,
  cryptography: Cryptography,
): boolean {
  const wanted = proofOf(salt, body, key, cryptography);
  const given = body.subarray(body.length - PROOF_BYTES);
  let difference = wanted.length ^ given.length;
  wanted.forEach((byte, index) => {
    difference |= byte ^ (given[index] ?? 0);
  });
  return difference === 0;
}

function proofOf(
  salt: readonly Uint8Array[],
  body: Uint8Array,
  key: Uint8Array,
  cryptography: Cryptography,
): Uint8Array {
  const parts = [...salt, body.subarray(0, body.length - PROOF_BYTES)];
  return cryptography.hmacSha256(key, concatBytes(parts));
}
