/*
 * Gates: one cluster lock for each dataset, which covers no item (docs/protocols/datasets.md).
 *
 * A write stays inside the gate, with READ, until it has taken effect. Destroying shuts the gate, with WRITE. So a member that has found a
 * dataset in the catalog knows that it exists until the lock is revoked, and no write is under way when the dataset ends.
 *
 * Cluster locks do not exclude holders at one member; the queue here does. Gates are taken before locks of items and in the order of their
 * datasets' numbers, the catalog's gate last.
 */
import {
  CancelledError,
  checkLive,
  type Deferred,
  deferred,
  Mutex,
  unlessAborted,
} from "@holdfast/environment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { lockRangeOf } from "../lock-ranges.ts";
import type { StoreLockHold, StoreLocks } from "../ports.ts";
import { DATASET_ZONE, datasetOf, datasetRange } from "../user-key.ts";
import { CATALOG } from "./catalog-keys.ts";

const TYPE_OFFSET = 9;

/** No item has this type. */
const GATE_TYPE = 0;

/** What gates need of their store. */
export interface GatePorts {
  readonly locks: Pick<StoreLocks, "acquire" | "tryAcquire">;
  /** Resolves when the writes that are under way have taken effect or never will, also those whose callers gave up. */
  settled(): Promise<void>;
}

/** The gates of one member. It keeps those whose lock is cached or in use. */
export class DatasetGates {
  /** Called when a dataset may have been destroyed since this member was last inside the catalog's gate. */
  onCatalogChange: () => void = () => {};
  readonly #ports: GatePorts;
  readonly #gates: Map<bigint, Gate> = new Map();

  constructor(ports: GatePorts) {
    this.#ports = ports;
  }

  /** The gate of a dataset. Ask again after an await, unless it is still open. */
  of(dataset: bigint): Gate {
    let gate = this.#gates.get(dataset);
    if (gate === undefined) {
      gate = new Gate(dataset, this.#ports);
      this.#gates.set(dataset, gate);
    }
    return gate;
  }

  /** The gate of a dataset, if this member keeps it. */
  find(dataset: bigint): Gate | undefined {
    return this.#gates.get(dataset);
  }

  /** The member gives up the lock that starts at this key, which may be a gate. */
  revoked(start: Key): void {
    if (start[0] !== DATASET_ZONE || start[TYPE_OFFSET] !== GATE_TYPE) return;
    const dataset = datasetOf(start);
    const gate = this.of(dataset);
    gate.isOpen = false;
    if (gate.isIdle) this.#gates.delete(dataset);
    if (dataset === CATALOG) this.onCatalogChange();
  }
}

/** The gate of one dataset at one member. */
export class Gate {
  /** True while the dataset is known to exist. */
  isOpen = false;
  readonly #range: KeyRange;
  readonly #ports: GatePorts;
  readonly #queue: Mutex = new Mutex();
  #queuedCount = 0;
  #insideCount = 0;
  #emptied: Deferred<void> | undefined;

  constructor(dataset: bigint, ports: GatePorts) {
    const { start } = datasetRange(dataset);
    start[TYPE_OFFSET] = GATE_TYPE;
    this.#range = lockRangeOf(start);
    this.#ports = ports;
  }

  get isIdle(): boolean {
    return this.#queuedCount === 0 && this.#insideCount === 0;
  }

  /** Starts `work` inside the gate before it returns; undefined if that would need a wait. */
  tryInside<T>(work: () => Promise<T>): Promise<T> | undefined {
    if (!this.isOpen || this.#queuedCount > 0) return undefined;
    const hold = this.#ports.locks.tryAcquire(this.#range, "read");
    return hold && this.#stay(hold, work);
  }

  /**
   * Runs `work` inside the gate. Works start in the order of the calls.
   *
   * @param verify - Rejects if the dataset does not exist.
   */
  inside<T>(work: () => Promise<T>, signal?: AbortSignal, verify?: () => Promise<void>): Promise<T> {
    const entered = this.#inTurn(async () => {
      const hold = await this.#acquire("read", signal);
      try {
        if (!this.isOpen) await verify?.();
      } catch (error) {
        hold.release();
        throw error;
      }
      this.isOpen = true;
      // Wrapped, so that the next in the queue does not wait for the work.
      return { done: this.#stay(hold, work) };
    });
    return cancellable(
      entered.then(({ done }) => done),
      signal,
    );
  }

  /** Runs `work` while no member is inside. Once `work` has begun, cancelling ends only the caller's wait. */
  shut<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const done = this.#inTurn(async () => {
      this.#emptied = deferred();
      if (this.#insideCount > 0) await cancellable(this.#emptied.promise, signal);
      const hold = await this.#acquire("write", signal);
      this.isOpen = false;
      try {
        return await work();
      } finally {
        hold.release();
      }
    });
    return cancellable(done, signal);
  }

  async #acquire(mode: "read" | "write", signal: AbortSignal | undefined): Promise<StoreLockHold> {
    checkLive(signal, WAIT);
    return await this.#ports.locks.acquire(this.#range, mode, signal);
  }

  async #inTurn<T>(task: () => Promise<T>): Promise<T> {
    this.#queuedCount += 1;
    try {
      return await this.#queue.run(task);
    } finally {
      this.#queuedCount -= 1;
    }
  }

  #stay<T>(hold: StoreLockHold, work: () => Promise<T>): Promise<T> {
    this.#insideCount += 1;
    const leave = (): void => {
      this.#insideCount -= 1;
      hold.release();
      if (this.#insideCount === 0) this.#emptied?.resolve();
    };
    const done = work();
    // A cancelled write may still take effect.
    void done.then(leave, () => this.#ports.settled().then(leave));
    return done;
  }
}

const WAIT = "the call on the dataset";

function cancellable<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return unlessAborted(work, signal, () => new CancelledError(WAIT, { cause: signal?.reason }));
}
