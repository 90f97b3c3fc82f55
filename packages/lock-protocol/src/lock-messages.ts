/*
 * Messages of locking. Those of every acquire are fixed structs; a re-report packs many locks into one message.
 *
 *   LOCK        member → server   LockRequest, answered by LockGrant or a number of LOCK_REFUSALS
 *   INVALIDATE  server → member   Invalidate, answered by InvalidateDone
 *   RECLAIM     member → server   ReclaimRequest
 */
import { isBytes } from "@holdfast/environment";
import {
  bytes,
  type Key,
  type Kind,
  type MessageCodec,
  openMessage,
  struct,
  type StructCodec,
  u64,
} from "@holdfast/wire-format";
import { array, bool, KEY_BYTES } from "@holdfast/wire-format/stable";
import { lockMode, type LockMode } from "./lock-mode.ts";

/** Requests a lock in a mode. The mode NULL releases the lock. */
export interface LockRequest {
  /** First key, the lock's name. */
  readonly start: Key;
  /** Last key, included. */
  readonly end: Key;
  readonly mode: LockMode;
  /** The mode that the member held when it asked. For diagnosis only, because it may be out of date in a request repeated to a new server. */
  readonly held: LockMode;
}

/** Layout of {@link LockRequest}, 66 bytes. */
export const LockRequest: StructCodec<LockRequest> = struct("LockRequest", {
  start: bytes(KEY_BYTES),
  end: bytes(KEY_BYTES),
  mode: lockMode,
  held: lockMode,
});

/** Grants the requested mode, which replaces the mode in which the member held this lock. */
export interface LockGrant {
  readonly start: Key;
  readonly mode: LockMode;
  /** WRITE: the new fencing token. READ: the token of the last write grant the server knows, or 0. NULL: 0. */
  readonly writeSeq: bigint;
  /** The term of the server that granted the lock. */
  readonly term: bigint;
  /** The version of the committed manifest when the grant was sent. The member must have at least this version before it reads. */
  readonly manifestVersion: bigint;
}

/** Layout of {@link LockGrant}, 57 bytes. */
export const LockGrant: StructCodec<LockGrant> = struct("LockGrant", {
  start: bytes(KEY_BYTES),
  mode: lockMode,
  writeSeq: u64,
  term: u64,
  manifestVersion: u64,
});

/** Asks a member to downgrade a lock to a weaker mode. */
export interface Invalidate {
  readonly start: Key;
  /** The strongest mode the member may keep. */
  readonly to: LockMode;
  /** The term of the server that asks. */
  readonly term: bigint;
  /** The token of the grant that is revoked; for diagnosis. */
  readonly writeSeq: bigint;
}

/** Layout of {@link Invalidate}, 49 bytes. */
export const Invalidate: StructCodec<Invalidate> = struct("Invalidate", {
  start: bytes(KEY_BYTES),
  to: lockMode,
  term: u64,
  writeSeq: u64,
});

/** Answers an {@link Invalidate}: all dirty data is recorded at the server, and the member has given up the mode. */
export interface InvalidateDone {
  readonly start: Key;
  /** The mode that the member still holds: the requested mode, or a weaker one. */
  readonly to: LockMode;
}

/** Layout of {@link InvalidateDone}, 33 bytes. */
export const InvalidateDone: StructCodec<InvalidateDone> = struct("InvalidateDone", {
  start: bytes(KEY_BYTES),
  to: lockMode,
});

/** One lock that a member holds, as reported to a new server. */
export interface LockReport {
  readonly start: Key;
  readonly end: Key;
  /** READ or WRITE; while an invalidation is unanswered, the mode before it. */
  readonly mode: LockMode;
  /** Token as it was granted. */
  readonly writeSeq: bigint;
}

/** Layout of {@link LockReport}, 73 bytes. */
export const LockReport: StructCodec<LockReport> = struct("LockReport", {
  start: bytes(KEY_BYTES),
  end: bytes(KEY_BYTES),
  mode: lockMode,
  writeSeq: u64,
});

/** Most locks in one {@link ReclaimRequest}: 37 KiB, well below a frame's limit. */
export const RECLAIM_LOCKS_MAX = 500;

/** One part of a member's report of its locks to a new server. */
export interface ReclaimRequest {
  readonly locks: readonly LockReport[];
  /** True in the member's last part. */
  readonly isLast: boolean;
}

const lockReport: Kind<LockReport> = {
  kind: LockReport.signature,
  pack: (value) => LockReport.encode(value),
  unpack(data) {
    if (!isBytes(data)) throw new RangeError("not binary");
    return LockReport.decode(data);
  },
};

export const ReclaimRequest: MessageCodec<ReclaimRequest> = openMessage("ReclaimRequest", {
  locks: array(lockReport, RECLAIM_LOCKS_MAX),
  isLast: bool,
});

/** Splits a member's locks into one or more messages. Only the last message has `isLast` set. */
export function reclaimRequests(locks: readonly LockReport[]): readonly ReclaimRequest[] {
  const count = Math.max(1, Math.ceil(locks.length / RECLAIM_LOCKS_MAX));
  return Array.from({ length: count }, (_, index) => ({
    locks: locks.slice(index * RECLAIM_LOCKS_MAX, (index + 1) * RECLAIM_LOCKS_MAX),
    isLast: index === count - 1,
  }));
}

/** Every format of this protocol, for the format hash. */
export const LOCK_FORMATS: readonly { readonly signature: string }[] = [
  LockRequest,
  LockGrant,
  Invalidate,
  InvalidateDone,
  ReclaimRequest,
];
