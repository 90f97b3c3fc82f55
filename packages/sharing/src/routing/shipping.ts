/*
 * Sends operations to the server, so that each write takes effect exactly once.
 *
 * Only the server of the term that a write names executes it, and stores its sequence number in the caller's slot in the same transaction
 * (D6). If a later server answers instead, the caller reads the slot. The lock for that read waits for the former server's journal, and
 * without that lock the former server can execute nothing more (D9). A slot is reused only when its outcome is known (D7).
 *
 * If the member is evicted meanwhile, its receipt has the slot (W14).
 */
import { checkLive, defer } from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import {
  decodeVerdicts,
  type GroupCommit,
  itemsOfResult,
  type ItemStoreLane,
  type ItemStoreServer,
  type LaneCall,
  type LaneRequest,
  type LaneVerdict,
  type LockRanges,
  mayWrite,
  OperateOutcome,
  type OperateReply,
  type OperateRequest,
  OutcomeUnknownError,
  type Reads,
  type Receipt,
  resultInSlot,
  type Shipment,
  slotKey,
  type StorePorts,
} from "@holdfast/item-store/internal";
import { Window } from "./window.ts";

/** The dependencies of {@link Shipping}. */
export interface ShippingSources {
  readonly ports: StorePorts;
  readonly ranges: LockRanges;
  readonly reads: Reads;
  readonly commits: GroupCommit;
  /** Throws if the store has failed or is closing. */
  check(): void;
  /** Throws if the store has failed. */
  checkFailure(): void;
}

/** An operation that is about to be sent. */
export interface Departure {
  readonly shipment: Shipment;
  readonly signal: AbortSignal | undefined;
  /** Called just before sending, to add the writes that have queued up meanwhile. The answer is awaited even if `signal` aborts. */
  readonly gather?: () => Shipment;
}

const NO_REQUEST = new Uint8Array();

type SentWrite = Pick<OperateRequest, "term" | "slot" | "sequence">;

/** The operations that one member has sent. */
export class Shipping {
  readonly #sources: ShippingSources;
  readonly #slots: Window = new Window();
  /** Plain reads have a separate limit of requests in flight, because they never wait for a reservation of keys. */
  readonly #reads: Window = new Window();
  /** The unanswered writes, by slot. */
  readonly #writes: Map<number, Promise<unknown>> = new Map();
  #receipt: Promise<Receipt> | undefined;
  #sequence = 0n;

  constructor(sources: ShippingSources) {
    this.#sources = sources;
  }

  /**
   * Resolves with the server's answer. `otherTerm` means here that nothing was written. `signal` has no effect once the operation is
   * sent.
   *
   * @throws {@link OutcomeUnknownError}; what ended the store.
   */
  async ship(
    server: ItemStoreServer,
    { shipment, signal, gather }: Departure,
    inherited: readonly Key[],
  ): Promise<OperateReply> {
    const isWrite = mayWrite(shipment);
    const window = isWrite || shipment.failureCount !== undefined ? this.#slots : this.#reads;
    const slot = window.tryTake() ?? (await window.take(shipment.isUrgent === true ? "urgent" : "ordinary"));
    try {
      // Waits one iteration of the event loop, so that callers that were just answered can add their next writes.
      if (gather !== undefined) await this.#sources.ports.clock.yield();
      this.#sources.check();
      checkLive(signal, "the operation");
      this.#sequence += 1n;
      const { reads, ranges, alive, writes, usesReserve, isIncrement, scan, call, failureCount, turn } =
        gather?.() ?? shipment;
      const { enclosed } = shipment;
      const term = this.#sources.ports.term();
      const request = {
        reads,
        ranges,
        alive,
        writes,
        usesReserve,
        isIncrement,
        scan,
        // A server that skips `enclosed` must not commit the writes alone. It executes nothing beside a call, and declines an empty one.
        call: enclosed?.[0] === undefined ? call : { key: enclosed[0].key, request: NO_REQUEST },
        enclosed,
        failureCount,
        turn,
        outerTurns: shipment.outerTurns,
        inherited,
        term,
        slot,
        sequence: this.#sequence,
      };
      if (!isWrite) return await server.operate(request);
      const answered = this.#write(server, request);
      this.#writes.set(slot, answered);
      return await answered;
    } finally {
      if (isWrite) this.#writes.delete(slot);
      window.put(slot);
    }
  }

  /** Like {@link ship}, for calls of the lane. An empty list means that nothing was written. */
  async shipCalls(lane: ItemStoreLane, calls: readonly LaneCall[]): Promise<readonly LaneVerdict[]> {
    this.#sources.check();
    const slot = this.#slots.tryTake();
    if (slot === undefined) return [];
    this.#sequence += 1n;
    const answered = this.#send(lane, {
      term: this.#sources.ports.term(),
      slot,
      sequence: this.#sequence,
      calls,
    });
    this.#writes.set(slot, answered);
    try {
      return await answered;
    } finally {
      this.#writes.delete(slot);
      this.#slots.put(slot);
    }
  }

  /** Resolves when all writes that were sent have an outcome. Their callers get the errors. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#writes.values());
  }

  /** The slots of the writes in flight. */
  get openSlots(): readonly number[] {
    return [...this.#writes.keys()];
  }

  /** Called when the store has ended, with the receipt that will tell the outcomes of the {@link openSlots}. */
  relyOn(receipt: Promise<Receipt> | undefined): void {
    this.#receipt = receipt;
  }

  /** The values of slots of a member that is removed. */
  async readSlots(rid: bigint, slots: readonly number[]): Promise<Receipt["slots"]> {
    const values = new Map<number, Uint8Array | undefined>();
    for (const slot of slots) values.set(slot, await this.#readSlot(slotKey(rid, slot)));
    return values;
  }

  async #write(server: ItemStoreServer, request: OperateRequest): Promise<OperateReply> {
    try {
      const reply = await server.operate(request);
      if (reply.outcome !== OperateOutcome.otherTerm) return reply;
      const result = await this.#resultAfterFailOver(request);
      if (result === undefined) return reply;
      return { ...reply, outcome: OperateOutcome.done, items: itemsOfResult(request, result) };
    } catch (cause) {
      const items = itemsOfResult(request, await this.#resultInReceipt(request, cause));
      return { outcome: OperateOutcome.done, items, served: [], parts: [] };
    }
  }

  async #send(lane: ItemStoreLane, request: LaneRequest): Promise<readonly LaneVerdict[]> {
    const { calls } = request;
    try {
      const verdicts = await lane.send(request);
      if (verdicts !== undefined) return verdicts;
      const result = await this.#resultAfterFailOver(request);
      return result === undefined ? [] : decodeVerdicts(result, calls.length);
    } catch (cause) {
      const kept = await this.#resultInReceipt(request, cause);
      return decodeVerdicts(kept, calls.length);
    }
  }

  /** Reads the result that the former server has stored (D7). Undefined if that server has not executed the write. */
  async #resultAfterFailOver({ term, slot, sequence }: SentWrite): Promise<Uint8Array | undefined> {
    const { rid, server } = this.#sources.ports;
    const result = resultInSlot(sequence, await this.#readSlot(slotKey(rid, slot)));
    server?.onResolved?.({ term, wasExecuted: result !== undefined });
    return result;
  }

  /** The result of a write whose request has failed (W14). @throws unless the receipt proves that the write was executed. */
  async #resultInReceipt(request: SentWrite, cause: unknown): Promise<Uint8Array> {
    // A write to the server in this process has no slot. It has failed only if the receipt lacks its journal entry.
    const result =
      this.#receipt && resultInSlot(request.sequence, (await this.#receipt).slots.get(request.slot));
    if (result !== undefined) return result;
    this.#sources.checkFailure();
    throw new OutcomeUnknownError(request.term, { cause });
  }

  async #readSlot(key: Key): Promise<Uint8Array | undefined> {
    const { ports, ranges, reads, commits } = this.#sources;
    // If this member was the former server, its lock is still cached and would not wait for the journal. So pending
    // commits are awaited here.
    await commits.settled(commits.position);
    const range = ranges.of(key);
    // No lease is needed: the slot is final once its lock was granted, and stays as long as the member or its receipt.
    const hold = await ports.locks.acquire(range.range, "read");
    using _ = defer(() => hold.release());
    return await reads.get(key, range);
  }
}
