/*
 * The tokens of named locks on a volume: epoch × 2^20 + counter (K2 and K11 in docs/internals/protocols/named-locks.md).
 *
 * A server commits an epoch before it grants a token of it. The epoch is greater than the recorded one, so tokens rise on one volume
 * whatever the clocks show. It is also at least the wall clock in milliseconds. That is all that a copy, a backup or a replica can know
 * of the tokens that its original granted later.
 */
import { type TokenRange, WRITE_SEQ_COUNTER_BITS } from "@holdfast/lock-protocol/internal";
import type { VolumeState } from "./volume-state.ts";

/** With so many bits below the epoch, tokens fit a signed integer of 64 bits until the year 2248. */
const COUNTER_BITS = 20n;

/** The greatest epoch that a volume takes from another one. It leaves 2^32 epochs whose tokens fit. */
export const RECEIVED_EPOCH_MAX: bigint = (1n << (63n - COUNTER_BITS)) - (1n << 32n);

type WithEpoch = Pick<VolumeState, "tokenEpoch">;

/** The recorded epoch, or the epoch of a time in milliseconds since 1970 if that is greater. */
export function tokenEpochAtLeast({ tokenEpoch = 0n }: WithEpoch, wallMs: number): bigint {
  const ofClock = BigInt(Math.floor(wallMs));
  return ofClock > tokenEpoch ? ofClock : tokenEpoch;
}

/** The epoch that a server takes next. */
export function nextTokenEpoch({ tokenEpoch = 0n }: WithEpoch, wallMs: number): bigint {
  return tokenEpochAtLeast({ tokenEpoch: tokenEpoch + 1n }, wallMs);
}

/** The tokens of an epoch. */
export function tokensOfEpoch(epoch: bigint): TokenRange {
  return { first: epoch << COUNTER_BITS, end: (epoch + 1n) << COUNTER_BITS };
}

/** An epoch above the tokens that servers of formats 1 and 2 granted before `term`. Those were term × 2^40 + counter. */
export function tokenEpochOfTerm(term: bigint): bigint {
  return term << (WRITE_SEQ_COUNTER_BITS - COUNTER_BITS);
}
