/*
 * The state of a block in the term slots: pristine, a candidate's mark, a record, or unreadable.
 *
 * A pristine block is as mkfs wrote it. A block leaves that state once and never returns to it. A block that is neither pristine nor valid
 * counts as unreadable, and an unreadable block never counts as pristine. All rules depend on that.
 *
 * A record in the other copy's block proves only that it was written: see `commit-record-search.ts`. Blocks from another lap also count as
 * unreadable, but can be recognized. Their records have another term, and their pristine blocks and marks have another generation.
 */
import { BlockType, openBlock, type StructCodec, sealBlock, struct, u64 } from "@holdfast/wire-format";
import { flag } from "@holdfast/wire-format/stable";
import { type CommitRecord, readRecord } from "./commit-record.ts";
import { placeOf, type QuorumRegion, recordBlock } from "./region.ts";
import { unlessDamaged } from "./unless-damaged.ts";

/** The content of a splitter block. The candidate's rid is in the block's header. */
export interface SplitterMark {
  /** The nonce: the random number of one attempt. It is never reused, so a late write of an earlier attempt cannot be mistaken for this one. */
  readonly claim: bigint;
  /** True if the mark is not a bid. The term was unreadable, and is marked so that no reader takes it for pristine. */
  readonly isVoid: boolean;
}

/** Layout of a splitter block. */
export const SplitterMark: StructCodec<SplitterMark> = struct("SplitterMark", { claim: u64, isVoid: flag });

/** The state of a block in the term slots. */
export type TermSlotState =
  | { readonly state: "pristine" }
  | { readonly state: "mark"; readonly mark: SplitterMark; readonly writer: bigint }
  | { readonly state: "record"; readonly record: CommitRecord }
  /** A genuine record of this half that belongs in the other copy's block. The device wrote it here by mistake. */
  | { readonly state: "misplaced"; readonly record: CommitRecord }
  /** `lap` is set if the block is intact but belongs to an earlier or later use of this slot. */
  | { readonly state: "unreadable"; readonly lap?: "earlier" | "later" };

/** Judges what was read at `address`, a block of the slots or of the records; undefined means the read failed. */
export function readSlot(
  region: QuorumRegion,
  address: bigint,
  block: Uint8Array | undefined,
): TermSlotState {
  if (block === undefined || isBlank(block)) return UNREADABLE;
  const slot = judgeSlot(region, address, block);
  const other =
    slot.state === "unreadable" && slot.lap === undefined ? otherCopyOf(region, address) : undefined;
  if (other === undefined) return slot;
  const meant = judgeSlot(region, other, block);
  return meant.state === "record" ? { state: "misplaced", record: meant.record } : slot;
}

/**
 * True if the first byte of the block's magic is zero. Searches meet many unwritten blocks, and an error for each would cost more than the
 * read.
 */
function isBlank(block: Uint8Array): boolean {
  return block[4] === 0;
}

/** The place of the same record in the other copy, for a block of the records. */
function otherCopyOf(region: QuorumRegion, address: bigint): bigint | undefined {
  const place = placeOf(region, address);
  if (place.kind !== "record") return undefined;
  return recordBlock(region, place.term, place.copy === 0 ? 1 : 0) + BigInt(place.half);
}

function judgeSlot(region: QuorumRegion, address: bigint, block: Uint8Array): TermSlotState {
  return unlessDamaged(() => parseSlot(region, address, block)) ?? UNREADABLE;
}

/** The lap of a splitter block. */
export interface SplitterLap {
  readonly generation: number;
  readonly isPristine: boolean;
  /** True if a candidate has marked it. */
  readonly hasBid: boolean;
}

/** The lap of a splitter's block; undefined when it cannot be read. */
export function splitterLap(
  region: QuorumRegion,
  address: bigint,
  block: Uint8Array | undefined,
): SplitterLap | undefined {
  if (block === undefined || isBlank(block)) return undefined;
  return unlessDamaged(() => {
    const types = [BlockType.pristine, BlockType.splitterX, BlockType.splitterY];
    const { header, payload } = openBlock(block, { fsid: region.fsid, address, types });
    const isPristine = header.type === BlockType.pristine;
    const hasBid = !isPristine && !SplitterMark.decode(payload).isVoid;
    return { generation: Number(header.seq), isPristine, hasBid };
  });
}

/** The term in a record block, of any lap; 0 if the block is pristine or unreadable. */
export function recordTerm({ fsid }: QuorumRegion, address: bigint, block: Uint8Array | undefined): bigint {
  if (block === undefined || isBlank(block)) return 0n;
  const types = [BlockType.pristine, ...TYPES.record];
  return unlessDamaged(() => openBlock(block, { fsid, address, types }).header.term) ?? 0n;
}

/** The block that marks X or Y of a term. */
export function sealMark(
  region: QuorumRegion,
  options: { readonly address: bigint; readonly writer: bigint; readonly mark: SplitterMark },
): Uint8Array {
  const { address, writer, mark } = options;
  const place = placeOf(region, address);
  const [type] = TYPES[place.kind];
  return sealBlock(
    { fsid: region.fsid, address, term: place.term, writer, seq: BigInt(region.generation), type },
    SplitterMark.encode(mark),
  );
}

/** A pristine block, as mkfs writes it. */
export function sealPristine(region: QuorumRegion, address: bigint): Uint8Array {
  const { fsid, generation } = region;
  const seq = BigInt(generation);
  return sealBlock({ fsid, address, term: 0n, writer: 0n, seq, type: BlockType.pristine }, NOTHING);
}

const TYPES = {
  x: [BlockType.splitterX],
  y: [BlockType.splitterY],
  record: [BlockType.record, BlockType.limitedRecord],
} as const;
const PRISTINE: TermSlotState = { state: "pristine" };
const UNREADABLE: TermSlotState = { state: "unreadable" };
const EARLIER: TermSlotState = { state: "unreadable", lap: "earlier" };
const LATER: TermSlotState = { state: "unreadable", lap: "later" };
const NOTHING = new Uint8Array(0);

function parseSlot(region: QuorumRegion, address: bigint, block: Uint8Array): TermSlotState {
  const place = placeOf(region, address);
  const types = [BlockType.pristine, ...TYPES[place.kind]];
  const opened = openBlock(block, { fsid: region.fsid, address, types });
  const { type, term, seq } = opened.header;
  const generation = BigInt(region.generation);
  if (type === BlockType.pristine) return seq === generation ? PRISTINE : ofAnotherLap(seq, generation);
  if (place.kind === "record") {
    const record = readRecord(opened);
    if (record === undefined) return UNREADABLE;
    return term === place.term ? { state: "record", record } : ofAnotherLap(term, place.term);
  }
  if (seq !== generation) return ofAnotherLap(seq, generation);
  if (term !== place.term) return UNREADABLE;
  return { state: "mark", mark: SplitterMark.decode(opened.payload), writer: opened.header.writer };
}

function ofAnotherLap(found: bigint, own: bigint): TermSlotState {
  return found < own ? EARLIER : LATER;
}
