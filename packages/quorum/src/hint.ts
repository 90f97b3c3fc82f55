/*
 * Hints: the status that voters publish through the device. Only liveness depends on them.
 *
 * At every heartbeat, each voter writes a random block of the hints. So no block has an owner, and nothing needs configuration. An
 * overwritten, lost or torn hint only costs time.
 */
import { BlockType, openBlock, type StructCodec, sealBlock, struct, u16, u64 } from "@holdfast/wire-format";
import { flag, list, text, u53 } from "@holdfast/wire-format/stable";
import { RECORD_ADDRESS_BYTES_MAX } from "./commit-record.ts";
import type { Latency } from "./latency.ts";
import type { QuorumRegion } from "./region.ts";
import { unlessDamaged } from "./unless-damaged.ts";

/** The status of a voter. */
export interface Hint {
  /** The voter. */
  readonly rid: bigint;
  /** The term of the latest server that the voter knows of; 0 if it knows none. */
  readonly term: bigint;
  /** Increases with each hint of this voter. A voter counts as alive while its counter changes, so no clocks are compared. */
  readonly counter: number;
  /** True if the voter has heard from the server within the election timeout, or is the server. */
  readonly reachesServer: boolean;
  /** True if the voter has won `term` and has not resigned. */
  readonly isServing: boolean;
  /** Where it listens. */
  readonly address: string;
  /** Absent in the hints of a voter that has no network and a quick device. */
  readonly note?: HintNote | undefined;
}

/** Where a voter runs. */
export interface VoterPlace {
  /** Equal for the voters of one host, at most {@link HOST_BYTES_MAX} bytes; empty if unknown. */
  readonly host: string;
  /** True if its address cannot be dialled from another host. */
  readonly isHostOnly: boolean;
}

/** A voter's report on its host, network and device. The latencies are whole milliseconds. */
export interface HintNote extends VoterPlace, Latency {
  /** True if it has heard the server of the hint's term, or was that server. */
  readonly isMember: boolean;
  /** True if the voter may stop writing hints while it is alive. */
  readonly mayRest: boolean;
  /** True if another voter in the same process should serve instead. That voter represents both, and they usually fail together. */
  readonly hasDeputy: boolean;
  /** Voters that have answered its probes. A server does not probe, and names the connected voters that stand by. */
  readonly reached: readonly bigint[];
}

/** The longest name of a host. */
export const HOST_BYTES_MAX = 64;

/** The most voters that a note names: one reading shows no more. */
export const REACHED_VOTERS_MAX = 64;

/** The voters that stand by, if the hint is a server's. There may be more if it names {@link REACHED_VOTERS_MAX}. */
export function standbysOf({ isServing, note }: Hint): readonly bigint[] {
  return isServing ? (note?.reached ?? []) : [];
}

/** Layout of a note, which follows the {@link HintBody} in the payload. */
export const HintNote: StructCodec<HintNote> = struct("HintNote", {
  plainMs: u16,
  durableMs: u16,
  isMember: flag,
  isHostOnly: flag,
  mayRest: flag,
  hasDeputy: flag,
  host: text(HOST_BYTES_MAX),
  reached: list(u64, REACHED_VOTERS_MAX),
});

/** Layout of a hint's payload. The voter's rid is in the block's header. */
export const HintBody: StructCodec<Omit<Hint, "rid" | "note">> = struct("HintBody", {
  term: u64,
  counter: u53,
  reachesServer: flag,
  isServing: flag,
  address: text(RECORD_ADDRESS_BYTES_MAX),
});

/**
 * The block that holds a hint.
 *
 * @param block - Any block of the hints.
 * @throws RangeError when the address is longer than `RECORD_ADDRESS_BYTES_MAX` bytes.
 */
export function sealHint(region: QuorumRegion, block: bigint, hint: Hint): Uint8Array {
  const { fsid, generation } = region;
  const seq = BigInt(generation);
  const identity = { fsid, address: block, term: 0n, writer: hint.rid, seq, type: BlockType.hint };
  if (hint.note === undefined) return sealBlock(identity, HintBody.encode(hint));
  const payload = new Uint8Array(HintBody.sizeBytes + HintNote.sizeBytes);
  payload.set(HintBody.encode(hint));
  payload.set(HintNote.encode(hint.note), HintBody.sizeBytes);
  return sealBlock(identity, payload);
}

/** The hint in a block, or undefined when there is none of this generation that can be read. */
export function readHint(region: QuorumRegion, address: bigint, block: Uint8Array): Hint | undefined {
  // A lost hint costs time only.
  return unlessDamaged(() => {
    // Most of these blocks are pristine, and an error for each would cost more than reading it.
    const types = [BlockType.hint, BlockType.pristine];
    const { header, payload } = openBlock(block, { fsid: region.fsid, address, types });
    if (header.type !== BlockType.hint || header.seq !== BigInt(region.generation)) return undefined;
    const hint = { rid: header.writer, ...HintBody.decode(payload.subarray(0, HintBody.sizeBytes)) };
    if (payload.length === HintBody.sizeBytes) return hint;
    return { ...hint, note: HintNote.decode(payload.subarray(HintBody.sizeBytes)) };
  });
}
