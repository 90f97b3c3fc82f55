/*
 * Accepts or declines the calls of one round (batch) of the lane, and gathers their writes and locks (D43 to D46 in
 * docs/internals/protocols/lane.md).
 */
import { DONE } from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format/internal";
import {
  type CachedRange,
  encodeVerdicts,
  GROUP_BYTES_MAX,
  incremented,
  itemSizeBytes,
  type ItemStoreLockHold,
  keyName,
  type LaneCall,
  type LaneRequest,
  type LaneVerdict,
  type Lookup,
  type Operation,
  type OperationCaller,
  releaseAll,
  slotItem,
  submit,
  UNKNOWN,
} from "@holdfast/item-store/internal";
import type { ExecutorSources } from "./executor-sources.ts";
import { LOGGED_GROWTH } from "./rounds.ts";

/** The dependencies of a {@link LaneRound}. */
export interface LaneRoundSources extends ExecutorSources {
  /** The lock range of all slots. */
  readonly slots: CachedRange;
  /** False once a caller's operations may no longer be executed (D9). */
  readonly isLive: (caller: OperationCaller) => boolean;
  /** True if a transaction has reserved the key, or an admitted operation writes it. */
  readonly isKept: (key: Key) => boolean;
  /** The committed value of a key whose lock is held, if it is in memory. */
  readonly committed: (key: Key) => Lookup;
}

const NO_BYTES = new Uint8Array(0);

/** Bytes that a call may add to its writes: its verdict, and a sum in place of the numbers to add. */
const CALL_GROWTH_BYTES = 128;

/** The calls of the lane that are committed together as one transaction. */
export class LaneRound {
  readonly #sources: LaneRoundSources;
  readonly #held: Map<CachedRange, ItemStoreLockHold> = new Map();
  readonly #operations: Operation[] = [];
  readonly #seqs: bigint[] = [];
  readonly #bytesMax: number;
  #itemsBytes = 0;
  /** An upper bound for `#itemsBytes`, including the writes to slots. */
  #chargedBytes = 0;
  /**
   * The keys with pending writes: with their value if this round writes them, and otherwise `UNKNOWN`. It is built at
   * the first increment.
   */
  #changing: Map<string, Lookup> | undefined;

  constructor(sources: LaneRoundSources) {
    this.#sources = sources;
    this.#bytesMax = Math.min(GROUP_BYTES_MAX, sources.itemsBytesMax()) / LOGGED_GROWTH;
  }

  /** True if further requests should wait for the next round. */
  get isFull(): boolean {
    return 2 * this.#chargedBytes > this.#bytesMax;
  }

  /** Takes the calls that can be executed at once, and returns the encoded verdicts. Undefined if it declines them all. */
  add(request: LaneRequest, caller: OperationCaller): Uint8Array | undefined {
    const { isLive, slots } = this.#sources;
    if (!isLive(caller) || !this.#lock(slots)) return undefined;
    const count = this.#operations.length;
    const verdicts: LaneVerdict[] = [];
    for (const call of request.calls) verdicts.push(this.#judge(call, caller));
    if (this.#operations.length === count) return undefined;
    const encoded = encodeVerdicts(verdicts);
    // The results are stored in the caller's slot, in the same transaction as the writes (D43).
    this.#write(slotItem(caller.rid, request, encoded), slots);
    return encoded;
  }

  /** Commits the writes, and releases the locks. */
  submit(): Promise<void> {
    const { commits, logs, watches } = this.#sources;
    const operations = this.#operations;
    if (operations.length === 0) {
      this.abandon();
      return DONE;
    }
    const held = new Map(this.#held);
    this.#held.clear();
    this.#sources.onWrite();
    const committed = submit(
      commits,
      logs.withRows({ operations, seqs: this.#seqs, itemsBytes: this.#itemsBytes, held }),
      undefined,
    );
    watches.touched(operations);
    commits.playNow();
    return committed;
  }

  /** Releases the locks of a round that is not submitted. */
  abandon(): void {
    releaseAll(this.#held);
  }

  #judge({ writes, isIncrement }: LaneCall, caller: OperationCaller): LaneVerdict {
    const { ranges, isKept } = this.#sources;
    let chargedBytes = this.#chargedBytes + CALL_GROWTH_BYTES;
    for (const { key, value } of writes) {
      chargedBytes += itemSizeBytes(value, key);
      if (caller.isWelcome?.(key) === false || isKept(key) || !this.#lock(ranges.of(key))) return undefined;
    }
    if (chargedBytes > this.#bytesMax) return undefined;
    this.#chargedBytes = chargedBytes;
    if (isIncrement) return writes[0] && this.#increment(writes[0]);
    for (const write of writes) this.#write(write, ranges.of(write.key));
    return NO_BYTES;
  }

  /**
   * Needs no commit deadline: the new value expires together with the old one, so no reader can tell whether it was
   * written before the expiry (Z10).
   */
  #increment({ key, value: numbers, isRelaxed }: Operation): LaneVerdict {
    const { ranges, lifetimes, committed } = this.#sources;
    const changing = (this.#changing ??= this.#listChanging());
    const name = keyName(key);
    const stored = changing.has(name) ? changing.get(name) : committed(key);
    if (stored === UNKNOWN || numbers === undefined) return undefined;
    const lifetime = hasLifetime(stored) ? readLifetime(stored) : undefined;
    if (lifetime?.owner !== undefined) return undefined;
    const before = lifetime === undefined || lifetime.endMs > lifetimes.nowMs ? stored : undefined;
    const value = incremented(key, before, numbers);
    if (value === undefined) return undefined;
    this.#write({ key, value, isRelaxed }, ranges.of(key));
    return before === undefined ? NO_BYTES : new Uint8Array(before);
  }

  /** Keys with a write in the journal's queue are `UNKNOWN`, because that write may still be refused (D46). */
  #listChanging(): Map<string, Lookup> {
    const changing = new Map<string, Lookup>();
    for (const { key } of this.#sources.commits.unapplied()) changing.set(keyName(key), UNKNOWN);
    for (const { key, value } of this.#operations) changing.set(keyName(key), value);
    return changing;
  }

  #write(operation: Operation, range: CachedRange): void {
    const { key, value } = operation;
    this.#operations.push(operation);
    this.#seqs.push(this.#held.get(range)?.writeSeq ?? 0n);
    this.#itemsBytes += itemSizeBytes(value, key);
    this.#changing?.set(keyName(key), value);
  }

  /** Takes a cached WRITE lock, with that of the log if the dataset is watched (D45). */
  #lock(range: CachedRange): boolean {
    const { ports, logs } = this.#sources;
    if (this.#held.has(range)) return true;
    const hold = ports.locks.tryAcquire(range.range, "write");
    if (hold === undefined) return false;
    const hasLog = logs.tryLockFor(range, this.#held);
    if (hasLog) this.#held.set(range, hold);
    else hold.release();
    return hasLog;
  }
}
