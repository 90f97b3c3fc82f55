/*
 * Owners of quarantined blocks, and the evidence that they can never write again.
 *
 * Evidence is committed before the first block is released, and kept until the last one is. If the server dies in between, its successor
 * still has the evidence.
 */
import { type Field, type StructCodec, struct, text, u64, u8 } from "@holdfast/wire-format/internal";
import { NAME_BYTES_MAX } from "../protocol.ts";
import { NO_PROCESS, ProcessRecord } from "../process-record.ts";

/**
 * How the death of a member was confirmed. Silence is not evidence.
 *
 *   none      it is not confirmed
 *   farewell  the member left after all its writes had completed
 *   process   its process has exited on the observer's host, and its device is local to that host
 *   agent     the fence agent confirmed it
 *   operator  an operator confirmed it
 */
export type EvidenceKind = "none" | "farewell" | "process" | "agent" | "operator";

const KINDS: readonly EvidenceKind[] = ["none", "farewell", "process", "agent", "operator"];

/** Longest {@link Evidence.by}, in bytes of UTF-8. */
export const EVIDENCE_DETAIL_BYTES_MAX = 128;

/** How the end of a member was confirmed. */
export interface Evidence {
  readonly kind: EvidenceKind;
  /** Display name of the member or operator that confirmed it. */
  readonly by: string;
  /** The time of the confirmation in milliseconds since 1970, for display only; 0 if there is no confirmation. */
  readonly atMs: bigint;
}

/** Nothing is confirmed. */
export const NO_EVIDENCE: Evidence = { kind: "none", by: "", atMs: 0n };

/** One byte: the place of the kind in the order above. */
const EvidenceCode: Field<EvidenceKind> = {
  kind: `one of(${KINDS.join()})`,
  sizeBytes: u8.sizeBytes,
  write: (view, offset, value) => u8.write(view, offset, KINDS.indexOf(value)),
  read(view, offset) {
    const kind = KINDS[u8.read(view, offset)];
    if (kind === undefined) throw new RangeError(`evidence is ${u8.read(view, offset)}`);
    return kind;
  },
};

/** Layout of evidence. */
export const Evidence: StructCodec<Evidence> = struct("Evidence", {
  kind: EvidenceCode,
  by: text(EVIDENCE_DETAIL_BYTES_MAX),
  atMs: u64,
});

/** The last owner of quarantined blocks. */
export interface OwnerRecord {
  /** Display name. */
  readonly name: string;
  /** The address at which the owner listened; empty if it had none. */
  readonly address: string;
  readonly process: ProcessRecord;
  /** When the server gave up on the owner, in milliseconds since 1970. For display only. */
  readonly sinceMs: bigint;
  readonly evidence: Evidence;
}

/** Layout of an owner. */
export const OwnerRecord: StructCodec<OwnerRecord> = struct("OwnerRecord", {
  name: text(NAME_BYTES_MAX),
  address: text(255),
  process: ProcessRecord,
  sinceMs: u64,
  evidence: Evidence,
});

/** The record of an owner that is known only by its rid. */
export const UNKNOWN_OWNER: OwnerRecord = {
  name: "",
  address: "",
  process: NO_PROCESS,
  sinceMs: 0n,
  evidence: NO_EVIDENCE,
};

/** The owner record of a former member. */
export function ownerOf(
  { name, address, process }: Pick<OwnerRecord, "name" | "address" | "process">,
  { wallMs, evidence }: { readonly wallMs: number; readonly evidence: Evidence },
): OwnerRecord {
  return { name, address, process, sinceMs: wallTime(wallMs), evidence };
}

/** A wall clock's time as records keep it: they know no time before 1970. */
export function wallTime(wallMs: number): bigint {
  return BigInt(Math.max(0, Math.floor(wallMs)));
}
