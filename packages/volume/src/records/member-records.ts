/*
 * The members tree: the server's data on each member, under keys that begin with its rid.
 *
 *   rid, 0                  the member's record
 *   rid, 1, first block     an extent that it was granted and has not returned
 *   rid, 2, operation       the result of a mutating operation, until the member has seen it
 *   rid, 3                  the owner record, until `rid` has no blocks in quarantine
 *   rid, 4                  its lease on named locks, until that is over
 *   rid, 5                  a note that it is away
 *   rid, 6                  its times
 *   rid, 7                  a note that it wants a receipt
 *   rid, 8                  the receipt of its eviction, until its process has read it
 *   rid, 9                  the machine id of its host, while it is a member or an owner
 *   rid, 10                 its fence tag, as long
 *   rid, 11                 the highest format version that it accepts, as long
 *
 * One scan finds all entries of a member. They are removed together, the member's record last. Only the kinds 3, 4 and 8 to 11 outlive
 * the membership, because a former member may still act. Results stay as long as the receipt (W20).
 */
import { JournalRegion } from "@holdfast/item-store";
import { copyBytes, hexId, HoldfastError, utf8 } from "@holdfast/environment/internal";
import type { BTree, TreeEntry } from "@holdfast/btree";
import { flag, type StructCodec, struct, text, u32, u64 } from "@holdfast/wire-format/internal";
import { NAME_BYTES_MAX } from "../protocol.ts";
import { ProcessRecord } from "../process-record.ts";
import type { StoredExtent } from "../volume-state.ts";
import { LeaseRecord } from "./lease-record.ts";
import { MemberTimes } from "./member-times.ts";
import { OwnerRecord } from "./owner-record.ts";
import { ReceiptRecord } from "./receipt-record.ts";

/** The committed record of one member. */
export interface MemberRecord {
  /** The member's number on this volume. */
  readonly number: number;
  /** True if the member listens and votes. */
  readonly isVoter: boolean;
  /** True once the member is evicted, while its journal and blocks are being recovered. */
  readonly isEvicted: boolean;
  /** The term in which the member joined. */
  readonly joinedTerm: bigint;
  /** The journal epochs up to this one have been written to segments. */
  readonly journalEpoch: bigint;
  /** The location of the member's journal. */
  readonly journal: JournalRegion;
  /** The member's address; empty if it has none. */
  readonly address: string;
  /** Display name. */
  readonly name: string;
  /** The process in which the member runs. */
  readonly process: ProcessRecord;
}

/** Layout of a member's record. */
export const MemberRecord: StructCodec<MemberRecord> = struct("MemberRecord", {
  number: u32,
  isVoter: flag,
  isEvicted: flag,
  joinedTerm: u64,
  journalEpoch: u64,
  journal: JournalRegion,
  address: text(255),
  name: text(NAME_BYTES_MAX),
  process: ProcessRecord,
});

const MemberFormat = struct<{ readonly formatVersion: number }>("MemberFormat", { formatVersion: u32 });

/** Most grants that one change revokes: each may change several leaves of other trees. */
export const GRANTS_PER_COMMIT = 32;

/** A member returned or recorded blocks that it was not granted. */
export class NotGrantedError extends HoldfastError<
  "ERR_HOLDFAST_NOT_GRANTED",
  { readonly rid: bigint; readonly start: bigint; readonly lengthBlocks: number }
> {
  static override readonly name: string = "NotGrantedError";

  constructor(rid: bigint, extent: StoredExtent) {
    super(
      "ERR_HOLDFAST_NOT_GRANTED",
      "protocol",
      `member ${hexId(rid)} names blocks ${extent.start}+${extent.lengthBlocks} that it does not hold`,
      { rid, start: extent.start, lengthBlocks: extent.lengthBlocks },
    );
  }
}

type Decoder<V> = Pick<StructCodec<V>, "decode">;

const RECORD = 0;
const GRANT = 1;
const RESULT = 2;
const OWNER = 3;
const LEASE = 4;
const AWAY = 5;
const TIMES = 6;
const WANTS_RECEIPT = 7;
const RECEIPT = 8;
const MACHINE = 9;
const FENCE_TAG = 10;
const FORMAT = 11;

/** Reads and writes the members tree; changes belong to the commit that is being made. */
export class MemberRecords {
  readonly #tree: BTree;
  #removalsCount = 0;

  constructor(tree: BTree) {
    this.#tree = tree;
  }

  /** Rises with each removal of a member, even if that is undone. While it stays the same, the members have not become fewer. */
  get removalsCount(): number {
    return this.#removalsCount;
  }

  /** The record of a member; undefined if `rid` is not a member. */
  get(rid: bigint): Promise<MemberRecord | undefined> {
    return this.#read(rid, RECORD, MemberRecord);
  }

  /** The record of a member that is not being evicted; undefined if there is none. */
  async living(rid: bigint): Promise<MemberRecord | undefined> {
    const record = await this.get(rid);
    return record?.isEvicted === true ? undefined : record;
  }

  /** Writes the record of a member. */
  put(rid: bigint, record: MemberRecord): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, RECORD), MemberRecord.encode(record));
  }

  /** Every member with its record, by rid; only the first `countMax` of them if there are more. */
  list(countMax: number = Infinity): Promise<ReadonlyMap<bigint, MemberRecord>> {
    return this.#all(RECORD, MemberRecord, countMax);
  }

  /** Records the timeouts of a member. */
  putTimes(rid: bigint, times: MemberTimes): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, TIMES), MemberTimes.encode(times));
  }

  /** The timeouts of the members, by rid. A member that joined under an earlier format has none. */
  times(): Promise<ReadonlyMap<bigint, MemberTimes>> {
    return this.#all(TIMES, MemberTimes);
  }

  /** Records the machine id of a member's host. */
  putMachineId(rid: bigint, machineId: string): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, MACHINE), utf8.encode(machineId));
  }

  /** The machine id of the host of a member or an owner; empty if none is recorded. */
  async machineId(rid: bigint): Promise<string> {
    return (await this.#read(rid, MACHINE, utf8)) ?? "";
  }

  /** Records the tag that a fence must cut off to stop the writes of a member or an owner. */
  putFenceTag(rid: bigint, tag: string): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, FENCE_TAG), utf8.encode(tag));
  }

  /** The fence tag of a member or an owner; empty if none is recorded. */
  async fenceTag(rid: bigint): Promise<string> {
    return (await this.#read(rid, FENCE_TAG, utf8)) ?? "";
  }

  /** Records the highest format version that a member accepts. */
  putFormatVersion(rid: bigint, formatVersion: number): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, FORMAT), MemberFormat.encode({ formatVersion }));
  }

  /** The members and owners that do not accept this format version. */
  async olderThan(formatVersion: number): Promise<readonly bigint[]> {
    const formats = await this.#all(FORMAT, MemberFormat);
    return [...formats].filter(([, format]) => format.formatVersion < formatVersion).map(([rid]) => rid);
  }

  /** Notes that a member is away and has no lease. */
  async noteAway(rid: bigint): Promise<void> {
    if ((await this.living(rid)) !== undefined)
      await this.#tree.put(encodeMemberKey(rid, AWAY), new Uint8Array(0));
  }

  /** Removes the note that a member is away. */
  async clearAway(rid: bigint): Promise<void> {
    await this.#tree.delete(encodeMemberKey(rid, AWAY));
  }

  /** The members that are noted as away. */
  async away(): Promise<readonly bigint[]> {
    const rids: bigint[] = [];
    for await (const { key } of this.#tree.scan()) if (key[8] === AWAY) rids.push(wordAt(key, 0));
    return rids;
  }

  /** The record of an owner of quarantined blocks. */
  owner(rid: bigint): Promise<OwnerRecord | undefined> {
    return this.#read(rid, OWNER, OwnerRecord);
  }

  /** Writes the record of an owner. */
  putOwner(rid: bigint, owner: OwnerRecord): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, OWNER), OwnerRecord.encode(owner));
  }

  /** Forgets an owner. */
  async removeOwner(rid: bigint): Promise<void> {
    await this.#tree.delete(encodeMemberKey(rid, OWNER));
    if ((await this.get(rid)) === undefined) await this.#forgetHost(rid);
  }

  /** Every owner that is known, by rid. */
  owners(): Promise<ReadonlyMap<bigint, OwnerRecord>> {
    return this.#all(OWNER, OwnerRecord);
  }

  /** The lease of a process on named locks. */
  lease(rid: bigint): Promise<LeaseRecord | undefined> {
    return this.#read(rid, LEASE, LeaseRecord);
  }

  /** Records a lease. */
  putLease(rid: bigint, lease: LeaseRecord): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, LEASE), LeaseRecord.encode(lease));
  }

  /** Forgets a lease. */
  async removeLease(rid: bigint): Promise<void> {
    await this.#tree.delete(encodeMemberKey(rid, LEASE));
  }

  /** Every lease, by rid. */
  leases(): Promise<ReadonlyMap<bigint, LeaseRecord>> {
    return this.#all(LEASE, LeaseRecord);
  }

  /** Notes that a member wants a receipt if it is evicted. */
  noteWantsReceipt(rid: bigint): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, WANTS_RECEIPT), new Uint8Array(0));
  }

  /** True if the member wants a receipt when it is evicted. */
  async wantsReceipt(rid: bigint): Promise<boolean> {
    return (await this.#tree.get(encodeMemberKey(rid, WANTS_RECEIPT))) !== undefined;
  }

  /** The receipt of an evicted member. */
  receipt(rid: bigint): Promise<ReceiptRecord | undefined> {
    return this.#read(rid, RECEIPT, ReceiptRecord);
  }

  /** Records a receipt. */
  putReceipt(rid: bigint, receipt: ReceiptRecord): Promise<void> {
    return this.#tree.put(encodeMemberKey(rid, RECEIPT), ReceiptRecord.encode(receipt));
  }

  /** Removes a receipt, and the results of operations that were kept for it. */
  async removeReceipt(rid: bigint): Promise<void> {
    if ((await this.receipt(rid)) === undefined) return;
    await this.#deleteRange(encodeMemberKey(rid, RESULT, 0n), encodeMemberKey(rid, RESULT, LAST_WORD));
    await this.#tree.delete(encodeMemberKey(rid, RECEIPT));
  }

  /** Every receipt, by rid. */
  receipts(): Promise<ReadonlyMap<bigint, ReceiptRecord>> {
    return this.#all(RECEIPT, ReceiptRecord);
  }

  /** The extents a member holds. */
  async grants(rid: bigint): Promise<readonly StoredExtent[]> {
    const range = { from: encodeMemberKey(rid, GRANT, 0n), to: encodeMemberKey(rid, GRANT, LAST_WORD) };
    return await Array.fromAsync(this.#tree.scan(range), grantOf);
  }

  /** Notes that a member may write to an extent. */
  grant(rid: bigint, extent: StoredExtent): Promise<void> {
    const value = new Uint8Array(4);
    new DataView(value.buffer).setUint32(0, extent.lengthBlocks, true);
    return this.#tree.put(encodeMemberKey(rid, GRANT, extent.start), value);
  }

  /**
   * Revokes a member's right to write to an extent. The rest of each affected grant remains. The extent may span adjacent grants,
   * because a member does not know their boundaries.
   *
   * @throws {@link NotGrantedError} `ERR_HOLDFAST_NOT_GRANTED` when a block of the extent is not granted.
   */
  async revoke(rid: bigint, extent: StoredExtent): Promise<void> {
    const end = extent.start + BigInt(extent.lengthBlocks);
    if (extent.lengthBlocks <= 0) throw new NotGrantedError(rid, extent);
    for (let start = extent.start; start < end;) {
      const around = await this.#grantAround(rid, start);
      const aroundEnd = around === undefined ? start : around.start + BigInt(around.lengthBlocks);
      if (around === undefined || aroundEnd <= start) throw new NotGrantedError(rid, extent);
      const cutEnd = aroundEnd < end ? aroundEnd : end;
      await this.#cut(rid, around, { start, end: cutEnd });
      start = cutEnd;
    }
  }

  /** The stored result of an operation. */
  result(rid: bigint, operation: bigint): Promise<Uint8Array | undefined> {
    return this.#tree.get(encodeMemberKey(rid, RESULT, operation));
  }

  /** Stores the result of an operation in the same commit as its effect, and drops the results that the member has seen. */
  async keepResult(rid: bigint, operation: bigint, seen: bigint, result: Uint8Array): Promise<void> {
    await this.#deleteRange(encodeMemberKey(rid, RESULT, 0n), encodeMemberKey(rid, RESULT, seen));
    await this.#tree.put(encodeMemberKey(rid, RESULT, operation), result);
  }

  /** Removes all entries of a member. The member's record is removed last. */
  async remove(rid: bigint): Promise<void> {
    const lastKind = (await this.receipt(rid)) === undefined ? RESULT : GRANT;
    await this.#deleteRange(encodeMemberKey(rid, GRANT, 0n), encodeMemberKey(rid, lastKind, LAST_WORD));
    await this.clearAway(rid);
    await this.#tree.delete(encodeMemberKey(rid, TIMES));
    await this.#tree.delete(encodeMemberKey(rid, WANTS_RECEIPT));
    if ((await this.owner(rid)) === undefined) await this.#forgetHost(rid);
    await this.#tree.delete(encodeMemberKey(rid, RECORD));
    this.#removalsCount += 1;
  }

  async #read<V>(rid: bigint, kind: number, codec: Decoder<V>): Promise<V | undefined> {
    const value = await this.#tree.get(encodeMemberKey(rid, kind));
    return value && codec.decode(value);
  }

  /** The entries of one kind, by rid. */
  async #all<V>(kind: number, codec: Decoder<V>, countMax = Infinity): Promise<ReadonlyMap<bigint, V>> {
    const found = new Map<bigint, V>();
    for await (const { key, value } of this.#tree.scan()) {
      if (key[8] === kind) found.set(wordAt(key, 0), codec.decode(value));
      if (found.size === countMax) break;
    }
    return found;
  }

  async #forgetHost(rid: bigint): Promise<void> {
    await this.#tree.delete(encodeMemberKey(rid, MACHINE));
    await this.#tree.delete(encodeMemberKey(rid, FENCE_TAG));
    await this.#tree.delete(encodeMemberKey(rid, FORMAT));
  }

  /** Takes a part out of one grant. */
  async #cut(
    rid: bigint,
    grant: StoredExtent,
    part: { readonly start: bigint; readonly end: bigint },
  ): Promise<void> {
    const before = Number(part.start - grant.start);
    const after = grant.lengthBlocks - Number(part.end - grant.start);
    if (before === 0) await this.#tree.delete(encodeMemberKey(rid, GRANT, grant.start));
    else await this.grant(rid, { start: grant.start, lengthBlocks: before });
    if (after > 0) await this.grant(rid, { start: part.end, lengthBlocks: after });
  }

  async #grantAround(rid: bigint, start: bigint): Promise<StoredExtent | undefined> {
    const range = {
      from: encodeMemberKey(rid, GRANT, 0n),
      to: encodeMemberKey(rid, GRANT, start),
      reverse: true,
    };
    for await (const entry of this.#tree.scan(range)) return grantOf(entry);
    return undefined;
  }

  async #deleteRange(from: Uint8Array, to: Uint8Array): Promise<void> {
    const keys: Uint8Array[] = [];
    for await (const { key } of this.#tree.scan({ from, to })) keys.push(copyBytes(key));
    for (const key of keys) await this.#tree.delete(key);
  }
}

const LAST_WORD = (1n << 64n) - 1n;

function encodeMemberKey(rid: bigint, kind: number, word?: bigint): Uint8Array {
  const key = new Uint8Array(word === undefined ? 9 : 17);
  const view = new DataView(key.buffer);
  view.setBigUint64(0, rid);
  view.setUint8(8, kind);
  if (word !== undefined) view.setBigUint64(9, word);
  return key;
}

function grantOf({ key, value }: TreeEntry): StoredExtent {
  const lengthBlocks = new DataView(value.buffer, value.byteOffset).getUint32(0, true);
  return { start: wordAt(key, 9), lengthBlocks };
}

function wordAt(key: Uint8Array, offset: number): bigint {
  return new DataView(key.buffer, key.byteOffset, key.byteLength).getBigUint64(offset);
}
