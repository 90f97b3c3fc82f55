/*
 * Slots: the items that record which shipped writes were executed (D6). The value of a slot is the sequence number of its last operation,
 * followed by the former value of a counter that it has incremented, the reply of its procedure, or the verdicts of the lane.
 * Only the slot's own process reads that value.
 *
 *   OFFSET  SIZE  MEANING
 *        0     1  zone, 3
 *        1    10  zeros, so that one lock covers all slots
 *       11     8  the caller's rid, big-endian
 *       19     1  slot
 *       20    12  zeros
 */
import { KEY_BYTES, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import type { Operation } from "../types/operation.ts";
import { LOCK_PREFIX_BYTES, lockRangeOf } from "../keys/lock-ranges.ts";
import type { OperateRequest } from "./served-messages.ts";

/** Zone of the slots, and of the names of parts. */
export const SERVED_ZONE = 3;

/** The number of slots per member, which limits its writes in flight to the server. */
export const SLOTS_PER_MEMBER = 64;

/** A scratch buffer for numbers. A view of a new short array would move that array out of V8's heap. */
const word = new Uint8Array(8);
const wordView = new DataView(word.buffer);

/** All slots of all members. */
export const SLOT_RANGE: KeyRange = lockRangeOf(slotKey(0n, 0));

/** The slot and the sequence number under which the server records that it has executed a write. */
export type OutcomeSlot = Pick<OperateRequest, "slot" | "sequence">;

/** The item that proves that an operation was executed. It is relaxed, so that the operation's own writes decide the durability. */
export function slotItem(rid: bigint, { slot, sequence }: OutcomeSlot, result?: Uint8Array): Operation {
  wordView.setBigUint64(0, sequence, true);
  const value = new Uint8Array(word.length + (result?.length ?? 0));
  value.set(word);
  if (result !== undefined) value.set(result, word.length);
  return { key: slotKey(rid, slot), value, isRelaxed: true };
}

/** The items with which the server has answered an operation, from the result in its slot. */
export function itemsOfResult(
  { writes, isIncrement, call }: OperateRequest,
  result: Uint8Array,
): readonly Operation[] {
  const before = result.length > 0 ? result : undefined;
  if (call !== undefined) return [{ key: call.key, value: before ?? new Uint8Array() }];
  return isIncrement === true ? writes.map(({ key }) => ({ key, value: before })) : [];
}

/** The result that follows the sequence number in a slot's value; undefined unless the slot has that number. */
export function resultInSlot(sequence: bigint, value: Uint8Array | undefined): Uint8Array | undefined {
  if (value === undefined || value.length < word.length) return undefined;
  word.set(value.subarray(0, word.length));
  return wordView.getBigUint64(0, true) === sequence ? value.subarray(word.length) : undefined;
}

/** The member to which a slot belongs. */
export function ownerOfSlot(key: Key): bigint {
  return new DataView(key.buffer, key.byteOffset).getBigUint64(LOCK_PREFIX_BYTES);
}

/** The key of a member's slot. */
export function slotKey(rid: bigint, slot: number): Key {
  const key = new Uint8Array(KEY_BYTES);
  key[0] = SERVED_ZONE;
  wordView.setBigUint64(0, rid);
  key.set(word, LOCK_PREFIX_BYTES);
  key[LOCK_PREFIX_BYTES + 8] = slot;
  return key;
}
