/*
 * The frames of the lane (docs/internals/protocols/lane.md). All integers are little-endian. Both directions begin alike:
 *
 *   OFFSET  SIZE  MEANING
 *        0     4  bytes of the whole frame
 *        4     8  sequence number
 *
 * A request goes on with the term (8), the slot (1), and its calls. A call has flags (1), a count of writes (2), and for each write the
 * length of its key (2), that of its value (4; −1 for a deletion), the key and the value.
 *
 * An answer goes on with a verdict for each call: 0 if it is declined, and otherwise 1 + n followed by the n bytes that a counter had before.
 */
import { concatBytes } from "@holdfast/environment/internal";
import { type Format, isKey, KEY_BYTES } from "@holdfast/wire-format/internal";
import { DATASET_ZONE, USER_ITEM_TYPE, USER_KEY_OFFSET } from "../keys/user-key.ts";
import type { Operation } from "../types/operation.ts";
import { type OutcomeSlot, SLOTS_PER_MEMBER } from "./outcome-slots.ts";

/** The signature of the frame layout, for the record of the protocol. */
export const LANE_FORMAT: Format = {
  signature: "Lane{size u32,sequence u64,term u64,slot u8,[flags u8,count u16,[key u16,value i32]]}",
};

/** The longest frame. It is each member's share of a round (D16). */
export const FRAME_BYTES_MAX = 65_536;

/** The maximum number of calls in one frame. It is limited because their results are stored in one slot. */
export const FRAME_CALLS_MAX = 256;

/** Bytes of a request before its calls. */
export const REQUEST_HEAD_BYTES = 21;

/** Bytes of each of the two secrets with which the ends of a lane's socket prove who they are. */
export const LANE_SECRET_BYTES = 16;

const HEAD_BYTES = 12;
const [CALL_BYTES, WRITE_BYTES] = [3, 6];
const [INCREMENT, RELAXED] = [1, 2];

/** Writes that take effect together. */
export interface LaneCall {
  /** The writes are either all relaxed or all strict. */
  readonly writes: readonly Operation[];
  /** True if the only write holds numbers to add to a counter (D26). */
  readonly isIncrement: boolean;
}

/** The calls that a member sends in one frame. */
export interface LaneRequest extends OutcomeSlot {
  readonly term: bigint;
  readonly calls: readonly LaneCall[];
}

/** The result of a call: undefined if nothing was written, the counter's previous value for an increment, and otherwise empty. */
export type LaneVerdict = Uint8Array | undefined;

/** A shared buffer for encoding and decoding. A view of a new short array would move that array out of V8's heap. */
const scratch = new Uint8Array(FRAME_BYTES_MAX);
const view = new DataView(scratch.buffer);

/** Bytes that a call takes in a request. */
export function callBytes({ writes }: LaneCall): number {
  let sizeBytes = CALL_BYTES;
  for (const { key, value } of writes) sizeBytes += WRITE_BYTES + key.length + (value?.length ?? 0);
  return sizeBytes;
}

/** Encodes a request, which must fit into one frame. The result is valid until the next call into this module. */
export function encodeRequest({ sequence, term, slot, calls }: LaneRequest): Uint8Array {
  let at = REQUEST_HEAD_BYTES;
  for (const { writes, isIncrement } of calls) {
    scratch[at] = (isIncrement ? INCREMENT : 0) | (writes[0]?.isRelaxed === true ? RELAXED : 0);
    view.setUint16(at + 1, writes.length, true);
    at += CALL_BYTES;
    for (const { key, value } of writes) {
      view.setUint16(at, key.length, true);
      view.setInt32(at + 2, value?.length ?? -1, true);
      scratch.set(key, at + WRITE_BYTES);
      at += WRITE_BYTES + key.length;
      if (value !== undefined) scratch.set(value, at);
      at += value?.length ?? 0;
    }
  }
  view.setUint32(0, at, true);
  view.setBigUint64(4, sequence, true);
  view.setBigUint64(HEAD_BYTES, term, true);
  scratch[REQUEST_HEAD_BYTES - 1] = slot;
  return scratch.subarray(0, at);
}

/** Decodes a request, and copies its keys and values. @throws RangeError unless the frame is exactly one valid request. */
export function decodeRequest(frame: Uint8Array): LaneRequest {
  const end = frame.length;
  if (end <= REQUEST_HEAD_BYTES || end > FRAME_BYTES_MAX) throw malformed("has an impossible length");
  scratch.set(frame);
  const slot = view.getUint8(REQUEST_HEAD_BYTES - 1);
  if (view.getUint32(0, true) !== end || slot >= SLOTS_PER_MEMBER) throw malformed("has a wrong head");
  const calls: LaneCall[] = [];
  for (let at = REQUEST_HEAD_BYTES; at < end;) {
    if (calls.length === FRAME_CALLS_MAX) throw malformed("has too many calls");
    const call = decodeCall(at, end);
    calls.push(call);
    at += callBytes(call);
  }
  return { sequence: view.getBigUint64(4, true), term: view.getBigUint64(HEAD_BYTES, true), slot, calls };
}

/** Encodes the results of a frame's calls, for its slot and its answer. */
export function encodeVerdicts(verdicts: readonly LaneVerdict[]): Uint8Array {
  let at = 0;
  for (const verdict of verdicts) {
    scratch[at] = verdict === undefined ? 0 : 1 + verdict.length;
    if (verdict !== undefined) scratch.set(verdict, at + 1);
    at += 1 + (verdict?.length ?? 0);
  }
  return scratch.slice(0, at);
}

/** @throws RangeError unless the bytes are exactly `count` verdicts. */
export function decodeVerdicts(bytes: Uint8Array, count: number): readonly LaneVerdict[] {
  const verdicts: LaneVerdict[] = [];
  let at = 0;
  while (at < bytes.length) {
    const sizeBytes = bytes[at] ?? 0;
    verdicts.push(sizeBytes === 0 ? undefined : bytes.slice(at + 1, at + sizeBytes));
    at += Math.max(1, sizeBytes);
  }
  if (at !== bytes.length || verdicts.length !== count) throw malformed("lacks one verdict for each call");
  return verdicts;
}

/** The frame of an answer. It is valid until the next call of this module. */
export function encodeAnswer(sequence: bigint, verdicts: Uint8Array): Uint8Array {
  view.setUint32(0, HEAD_BYTES + verdicts.length, true);
  view.setBigUint64(4, sequence, true);
  scratch.set(verdicts, HEAD_BYTES);
  return scratch.subarray(0, HEAD_BYTES + verdicts.length);
}

/** The encoded verdicts in a frame of {@link FrameReader}; undefined if it answers another request. */
export function verdictsFor(sequence: bigint, frame: Uint8Array): Uint8Array | undefined {
  scratch.set(frame);
  return view.getBigUint64(4, true) === sequence ? scratch.slice(HEAD_BYTES, frame.length) : undefined;
}

/** Cuts the bytes of a stream into frames. */
export class FrameReader {
  readonly #take: (frame: Uint8Array) => void;
  #rest: Uint8Array | undefined;

  /** @param take - Must not keep the frame. */
  constructor(take: (frame: Uint8Array) => void) {
    this.#take = take;
  }

  /** @throws RangeError at an impossible length, before it waits for that many bytes. */
  push(piece: Uint8Array): void {
    const bytes = this.#rest === undefined ? piece : concatBytes([this.#rest, piece]);
    let at = 0;
    while (at + 4 <= bytes.length) {
      let sizeBytes = 0;
      for (let index = 3; index >= 0; index -= 1) sizeBytes = sizeBytes * 256 + (bytes[at + index] ?? 0);
      if (sizeBytes <= HEAD_BYTES || sizeBytes > FRAME_BYTES_MAX) throw malformed("has an impossible length");
      if (at + sizeBytes > bytes.length) break;
      this.#take(sizeBytes === bytes.length ? bytes : bytes.subarray(at, at + sizeBytes));
      at += sizeBytes;
    }
    this.#rest = at === bytes.length ? undefined : new Uint8Array(bytes.subarray(at));
  }
}

function decodeCall(start: number, end: number): LaneCall {
  if (start + CALL_BYTES > end) throw malformed("ends within a call");
  const flags = view.getUint8(start);
  const count = view.getUint16(start + 1, true);
  const isRelaxed = (flags & RELAXED) !== 0;
  const writes: Operation[] = [];
  for (let at = start + CALL_BYTES; writes.length < count;) {
    if (at + WRITE_BYTES > end) throw malformed("ends within a call");
    const valueAt = at + WRITE_BYTES + view.getUint16(at, true);
    const valueBytes = view.getInt32(at + 2, true);
    const key = scratch.slice(at + WRITE_BYTES, valueAt);
    at = valueAt + Math.max(0, valueBytes);
    if (at > end || valueBytes < -1) throw malformed("ends within a write");
    const isOfUser = key[0] === DATASET_ZONE && key[USER_KEY_OFFSET - 1] === USER_ITEM_TYPE;
    if (!isOfUser || (key.length !== KEY_BYTES && !isKey(key))) throw malformed("has a key of no dataset");
    writes.push({ key, value: valueBytes < 0 ? undefined : scratch.slice(valueAt, at), isRelaxed });
  }
  const isIncrement = (flags & INCREMENT) !== 0;
  if (
    flags > (INCREMENT | RELAXED) ||
    count === 0 ||
    (isIncrement && (count > 1 || writes[0]?.value === undefined))
  )
    throw malformed("has an impossible call");
  return { writes, isIncrement };
}

function malformed(problem: string): RangeError {
  return new RangeError(`a frame of the lane ${problem}`);
}
