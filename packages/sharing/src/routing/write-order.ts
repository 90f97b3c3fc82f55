/*
 * Keeps one member's plain writes to a range in the order of their calls, whether they commit locally or at the server (D14).
 *
 * A write that cannot be submitted at once is appended to a buffer, and has one promise there. The served ranges of a dataset share a
 * buffer, and any other range has its own. One loop empties a buffer: it submits the writes whose locks it gets, and ships the others
 * together, in one message and one slot. Buffers that have a range in common are emptied one after the other.
 */
import { CancelledError, checkLive, unlessAborted } from "@holdfast/environment/internal";
import {
  CommitQueueFullError,
  familyOf,
  type HeldLocks,
  isShippable,
  isWriteBan,
  NameQueues,
  type Operation,
  type QueuePlace,
  type Shipment,
  SHIPPED_BYTES_MAX,
  shippedBytes,
} from "@holdfast/item-store/internal";
import type { Call, Router } from "./router.ts";

/** A call that only writes. */
export interface WriteCall extends Call {
  /** The size of the write in a journal entry. */
  readonly itemsBytes: number;
}

/** Submits a write under its locks before it returns, and resolves when the write is committed. */
type CommitWrite = (held: HeldLocks) => Promise<void>;

interface Write {
  readonly call: WriteCall;
  readonly commit: CommitWrite;
  readonly resolve: (committed?: Promise<void>) => void;
  readonly reject: (error: unknown) => void;
}

/** Writes in the order of their calls. */
type WriteBuffer = Set<Write>;

/** The plain writes of one store. */
export class WriteOrder {
  readonly #router: Router;
  readonly #queues: NameQueues<WriteBuffer> = new NameQueues();
  readonly #bytesMax: number;
  readonly #obstacle: () => string | undefined;
  #queuedBytes = 0;

  /**
   * @param bytesMax - Bytes of writes that may wait, as in the journal's queue.
   * @param obstacle - Describes any known reason why locks are not being granted.
   */
  constructor(router: Router, bytesMax: number, obstacle: () => string | undefined) {
    this.#obstacle = obstacle;
    this.#router = router;
    this.#bytesMax = bytesMax;
  }

  /**
   * Resolves when the write is committed, by `commit` or by the server.
   *
   * @throws {@link CommitQueueFullError} at once.
   */
  write(call: WriteCall, commit: CommitWrite): Promise<void> {
    const names: string[] = [];
    let isBehind = false;
    for (const { range } of call.wanted.keys()) {
      names.push(range.id);
      isBehind ||= this.#queues.has(range.id);
    }
    const held = isBehind ? undefined : this.#router.tryAcquire(call);
    if (held !== undefined) return commit(held);
    const { signal, itemsBytes } = call;
    if (this.#queuedBytes > 0 && this.#queuedBytes + itemsBytes > this.#bytesMax)
      throw new CommitQueueFullError(this.#queuedBytes, this.#bytesMax);
    this.#queuedBytes += itemsBytes;
    const written = new Promise<void>((resolve, reject) =>
      this.#append({ call, commit, resolve, reject }, names),
    );
    if (signal === undefined) return written;
    const cancelled = (): Error =>
      new CancelledError("the commit", { cause: signal.reason, obstacle: this.#obstacle() });
    return unlessAborted(written, signal, cancelled);
  }

  #append(write: Write, names: string[]): void {
    const family = this.#servedFamilyOf(write.call);
    if (family !== undefined) names.push(family);
    // Writes share a buffer only if they touch served ranges of one dataset, or all need the same single lock. So no
    // write waits for a lock that only another write needs.
    const shared = family ?? (names.length === 1 ? names[0] : undefined);
    const last = shared === undefined ? undefined : this.#queues.lastOf(shared);
    const isAlike = last !== undefined && (family !== undefined || last.names.length === 1);
    if (isAlike && this.#queues.widen(last, names)) last.item.add(write);
    else void this.#empty(this.#queues.enter(names, new Set([write])));
  }

  /**
   * The key prefix of the dataset in which this write touches a served range. Undefined if it touches none, or cannot
   * be sent to the server.
   */
  #servedFamilyOf({ wanted, shipment }: WriteCall): string | undefined {
    for (const range of wanted.keys())
      if (this.#router.isServed(range)) return isShippable(shipment) ? familyOf(range.range) : undefined;
    return undefined;
  }

  /**
   * Commits each write of a buffer locally, or sends it to the server. It never rejects: each write gets its own
   * outcome.
   */
  async #empty(place: QueuePlace<WriteBuffer>): Promise<void> {
    const buffer = place.item;
    if (place.ready !== undefined) await place.ready.promise;
    // The loop also visits the writes that are appended while it waits.
    for (const first of buffer) {
      const { call } = first;
      let shipped: readonly Write[] = [first];
      const gather = (): Shipment => shipmentOf((shipped = nextShipped(buffer)));
      try {
        checkLive(call.signal, "the commit");
        const held =
          (buffer.size > 1 ? this.#router.tryAcquire(call) : undefined) ??
          (
            await this.#router.route({
              wanted: call.wanted,
              shipment: call.shipment,
              signal: call.signal,
              gather,
            })
          ).held;
        if (held === undefined) for (const write of shipped) this.#take(buffer, write).resolve();
        else {
          shipped = [first];
          const committed = first.commit(held);
          this.#take(buffer, first).resolve(committed);
        }
      } catch (error) {
        // When several writes were to be shipped together, two errors fail only the first: a cancellation, which
        // happens only before sending, and a read-only dataset, which the other writes may not touch.
        const isOwn = error instanceof CancelledError || isWriteBan(error);
        for (const write of isOwn ? [first] : shipped) this.#take(buffer, write).reject(error);
      }
    }
    this.#queues.leave(place);
  }

  #take(buffer: WriteBuffer, write: Write): Write {
    buffer.delete(write);
    this.#queuedBytes -= write.call.itemsBytes;
    return write;
  }
}

/**
 * Picks the buffered writes for the next shipment to the server: the first one, and those after it that fit into the
 * same message and are not cancelled.
 */
function nextShipped(buffer: WriteBuffer): readonly Write[] {
  const shipped: Write[] = [];
  let sizeBytes = 0;
  for (const write of buffer) {
    const { shipment, signal } = write.call;
    if (shipped.length > 0 && signal?.aborted === true) continue;
    sizeBytes += shippedBytes(shipment.writes);
    if (shipped.length > 0 && sizeBytes > SHIPPED_BYTES_MAX) break;
    shipped.push(write);
  }
  return shipped;
}

function shipmentOf(shipped: readonly Write[]): Shipment {
  const writes: Operation[] = [];
  for (const { call } of shipped) for (const operation of call.shipment.writes) writes.push(operation);
  return { reads: [], writes };
}
