/*
 * Lets the transactions of one member that end in one iteration of the event loop share one operation (D25).
 *
 * None of them writes a key that another one reads or writes, so together they are one transaction. The server validates and commits it
 * like any other. If it fails, nothing was written, and each is sent separately. Keys that have just caused a conflict stay out, because
 * they would make the others fail with them.
 */
import type { Clock } from "@holdfast/environment";
import {
  type CachedRange,
  isSameValue,
  keyName,
  OperateOutcome,
  type Operation,
  type SeenAlive,
  type Shipment,
  type ShipmentResult,
  shippedBytes,
} from "@holdfast/item-store/internal";

/** The first attempt of a transaction that has read no range. Its items are listed by the names of their keys. */
export interface Share {
  readonly reads: ReadonlyMap<string, Operation>;
  readonly writes: ReadonlyMap<string, Operation>;
  readonly enclosed: readonly Operation[];
  readonly alive: SeenAlive | undefined;
  readonly ranges: Iterable<CachedRange>;
}

/** Sends an operation on these ranges. It takes no lock. */
export type ShipTogether = (shipment: Shipment, ranges: ReadonlySet<CachedRange>) => Promise<ShipmentResult>;

/** The size limit of a batch. Beyond it, the items cost more than the message that sharing saves. */
const SHARED_BYTES_MAX = 65_536;

/** The maximum number of keys that are remembered as contended. Forgetting one costs a round trip. */
const CONTENDED_MAX = 256;

/** A key counts as contended for this long after a conflict. Afterwards, batching it saves more than it risks. */
const CONTENDED_MS = 1000;

interface SharedCommit {
  readonly reads: Operation[];
  readonly writes: Operation[];
  readonly enclosed: Operation[];
  readonly access: Map<string, "read" | "write">;
  readonly ranges: Set<CachedRange>;
  readonly isDone: Promise<boolean>;
  untilMs: number;
  sizeBytes: number;
  count: number;
}

/** Batches the commits that one store is about to send to the server. */
export class SharedCommits {
  /** The number of running transactions in the store. A lone transaction does not wait for a batch. */
  runningCount = 0;
  readonly #clock: Clock;
  readonly #ship: ShipTogether;
  /** When each key has last caused a conflict, oldest first. */
  readonly #contended: Map<string, number> = new Map();
  #batch: SharedCommit | undefined;

  constructor(clock: Clock, ship: ShipTogether) {
    this.#clock = clock;
    this.#ship = ship;
  }

  /**
   * Resolves with true when the transaction is committed. After false or undefined nothing is written, and the caller
   * must send it separately.
   */
  commit(share: Share): Promise<boolean> | undefined {
    if (this.runningCount < 2 || !this.#mayJoin(share)) return undefined;
    const [reads, writes] = [[...share.reads.values()], [...share.writes.values()]];
    const sizeBytes = shippedBytes(reads) + shippedBytes(writes) + shippedBytes(share.enclosed);
    if (sizeBytes > SHARED_BYTES_MAX / 2) return undefined;
    const batch =
      this.#batch !== undefined && this.#batch.sizeBytes + sizeBytes <= SHARED_BYTES_MAX
        ? this.#batch
        : this.#begin();
    batch.reads.push(...reads);
    batch.writes.push(...writes);
    batch.enclosed.push(...share.enclosed);
    for (const name of share.reads.keys()) batch.access.set(name, "read");
    for (const name of share.writes.keys()) batch.access.set(name, "write");
    for (const range of share.ranges) batch.ranges.add(range);
    batch.untilMs = Math.min(batch.untilMs, share.alive?.untilMs ?? Infinity);
    batch.sizeBytes += sizeBytes;
    batch.count += 1;
    return batch.isDone;
  }

  /** Marks the keys that caused a conflict as contended. `found` has the server's values, in the order of `reads`. */
  conflicted(reads: readonly Operation[], found: readonly Operation[]): void {
    for (const [index, { key, value }] of found.entries())
      if (!isSameValue(value, reads[index]?.value)) this.#remember(keyName(key));
  }

  #remember(name: string): void {
    this.#contended.delete(name);
    this.#contended.set(name, this.#clock.now());
    const [oldest = name] = this.#contended.keys();
    if (this.#contended.size > CONTENDED_MAX) this.#contended.delete(oldest);
  }

  #isContended(name: string): boolean {
    const atMs = this.#contended.get(name);
    return atMs !== undefined && this.#clock.now() - atMs < CONTENDED_MS;
  }

  #mayJoin({ reads, writes, alive }: Share): boolean {
    // Checking the owners of ephemeral items would delay the other transactions of the batch.
    if (alive !== undefined && alive.owners.length > 0) return false;
    const access = this.#batch?.access;
    for (const name of reads.keys())
      if (this.#isContended(name) || access?.get(name) === "write") return false;
    for (const name of writes.keys()) if (this.#isContended(name) || access?.has(name) === true) return false;
    return true;
  }

  #begin(): SharedCommit {
    const batch: SharedCommit = {
      reads: [],
      writes: [],
      enclosed: [],
      access: new Map(),
      ranges: new Set(),
      isDone: this.#clock.yield().then(() => this.#send(batch)),
      untilMs: Infinity,
      sizeBytes: 0,
      count: 0,
    };
    return (this.#batch = batch);
  }

  async #send(batch: SharedCommit): Promise<boolean> {
    if (this.#batch === batch) this.#batch = undefined;
    const { reads, writes, ranges, untilMs, count } = batch;
    // A single transaction is sent separately, because it then gets a reservation after a conflict.
    if (count === 1) return false;
    const alive = untilMs === Infinity ? undefined : { untilMs, owners: [] };
    const enclosed = batch.enclosed.length === 0 ? undefined : batch.enclosed;
    const { outcome, items } = await this.#ship({ reads, writes, enclosed, alive }, ranges);
    if (outcome === OperateOutcome.conflict) this.conflicted(reads, items);
    return outcome === OperateOutcome.done;
  }
}
