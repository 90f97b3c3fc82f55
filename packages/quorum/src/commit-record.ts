/*
 * The commit record: the last thing a commit writes, one block.
 *
 * In addition to the block's checksum, it has a 128-bit hash of its whole content. A 32-bit checksum is too weak for the one block on which
 * everything else depends.
 */
import { utf8 } from "@holdfast/environment";
import {
  BlockType,
  bytes,
  type OpenedBlock,
  type StructCodec,
  sealBlock,
  struct,
} from "@holdfast/wire-format";
import {
  BLOCK_PAYLOAD_BYTES,
  blob,
  compareBytes,
  HASH128_BYTES,
  hash128,
  text,
} from "@holdfast/wire-format/stable";
import { TermLimits } from "./term-limits.ts";

/** The record of one commit. */
export interface CommitRecord {
  /** The server's term. */
  readonly term: bigint;
  /** Number of the record within its term, from 1. */
  readonly seq: bigint;
  /** The member that wrote it; 0 for mkfs. */
  readonly writer: bigint;
  /** Where the server listens, at most {@link RECORD_ADDRESS_BYTES_MAX} bytes; empty: it has resigned. */
  readonly address: string;
  /** The committed bytes: at most {@link RECORD_PAYLOAD_BYTES_MAX}, less the size of {@link terms}. This package does not interpret them. */
  readonly payload: Uint8Array;
  /** The limits on the terms that may be used; absent where slots are used once until they are renewed. */
  readonly terms?: TermLimits | undefined;
}

/** Longest address of a server in bytes of UTF-8. */
export const RECORD_ADDRESS_BYTES_MAX = 254;

/** Longest payload of a record: the space in a block after the hash and the address. */
export const RECORD_PAYLOAD_BYTES_MAX: number =
  BLOCK_PAYLOAD_BYTES - HASH128_BYTES - (2 + RECORD_ADDRESS_BYTES_MAX) - 2;

/** The content of a record's block. Term, seq and writer are in the block's header. */
export interface CommitRecordBody {
  /** {@link hash128} of term, seq and writer (u64 each) and of all that follows this field. */
  readonly hash: Uint8Array;
  /** {@link CommitRecord.address}. */
  readonly address: string;
  /** {@link CommitRecord.payload}. */
  readonly payload: Uint8Array;
}

/** Layout of a record's block. */
export const CommitRecordBody: StructCodec<CommitRecordBody> = struct("RecordBody", {
  hash: bytes(HASH128_BYTES),
  address: text(RECORD_ADDRESS_BYTES_MAX),
  payload: blob(RECORD_PAYLOAD_BYTES_MAX),
});

/** The content of the block of a record with {@link CommitRecord.terms}. */
export interface LimitedCommitRecordBody extends CommitRecordBody {
  readonly terms: TermLimits;
}

/** Layout of such a block. */
export const LimitedCommitRecordBody: StructCodec<LimitedCommitRecordBody> = struct("LimitedRecordBody", {
  hash: bytes(HASH128_BYTES),
  terms: TermLimits,
  address: text(RECORD_ADDRESS_BYTES_MAX),
  payload: blob(RECORD_PAYLOAD_BYTES_MAX - TermLimits.sizeBytes),
});

/**
 * Makes sure that a record fits its block.
 *
 * @throws RangeError when the address or the payload is too long.
 */
export function checkRecordFits(record: Pick<CommitRecord, "address" | "payload" | "terms">): void {
  const addressBytes = utf8.encode(record.address).length;
  if (addressBytes > RECORD_ADDRESS_BYTES_MAX)
    throw new RangeError(
      `an address must have at most ${RECORD_ADDRESS_BYTES_MAX} bytes, not ${addressBytes}`,
    );
  const payloadBytes = record.payload.length;
  const payloadBytesMax = RECORD_PAYLOAD_BYTES_MAX - (record.terms === undefined ? 0 : TermLimits.sizeBytes);
  if (payloadBytes > payloadBytesMax)
    throw new RangeError(`a payload must have at most ${payloadBytesMax} bytes, not ${payloadBytes}`);
}

/**
 * The block that holds a record, for the place it is meant for.
 *
 * @throws RangeError when the address or the payload is too long.
 */
export function sealRecord(
  record: CommitRecord,
  place: { readonly fsid: bigint; readonly block: bigint },
): Uint8Array {
  const { term, seq, writer, address, payload, terms } = record;
  const plain = { hash: NO_HASH, address, payload };
  const body =
    terms === undefined
      ? CommitRecordBody.encode(plain)
      : LimitedCommitRecordBody.encode({ terms, ...plain });
  body.set(hashOf(record, body));
  const type = terms === undefined ? BlockType.record : BlockType.limitedRecord;
  return sealBlock({ fsid: place.fsid, address: place.block, term, writer, seq, type }, body);
}

/**
 * Decodes a block that was opened as a record. Undefined if its content differs from what the writer wrote.
 *
 * @throws RangeError when a field is malformed although the hash is right.
 */
export function readRecord({ header, payload }: OpenedBlock): CommitRecord | undefined {
  const codec = header.type === BlockType.limitedRecord ? LimitedCommitRecordBody : CommitRecordBody;
  if (payload.length !== codec.sizeBytes) return undefined;
  const { term, seq, writer } = header;
  if (compareBytes(hashOf({ term, seq, writer }, payload), payload.subarray(0, HASH128_BYTES)) !== 0)
    return undefined;
  const body: Omit<CommitRecord, "term" | "seq" | "writer"> = codec.decode(payload);
  const { address, terms } = body;
  return terms === undefined
    ? { term, seq, writer, address, payload: body.payload }
    : { term, seq, writer, terms, address, payload: body.payload };
}

const NO_HASH = new Uint8Array(HASH128_BYTES);
const IDENTITY_BYTES = 24;
/** Reused for each hash: a walk reads dozens of records, and allocating costs as much as hashing. */
const HASHED = new Uint8Array(IDENTITY_BYTES + BLOCK_PAYLOAD_BYTES);
const HASHED_VIEW = new DataView(HASHED.buffer);

function hashOf(identity: Pick<CommitRecord, "term" | "seq" | "writer">, body: Uint8Array): Uint8Array {
  const hashed = HASHED.subarray(0, IDENTITY_BYTES + body.length - HASH128_BYTES);
  HASHED_VIEW.setBigUint64(0, identity.term, true);
  HASHED_VIEW.setBigUint64(8, identity.seq, true);
  HASHED_VIEW.setBigUint64(16, identity.writer, true);
  hashed.set(body.subarray(HASH128_BYTES), IDENTITY_BYTES);
  return hash128(hashed);
}
