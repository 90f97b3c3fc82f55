/*
 * Gates: one cluster lock for each dataset, which covers no item (docs/internals/protocols/datasets.md).
 *
 * A write stays inside the gate, with READ, until it has taken effect. The server shuts the gate, with WRITE, to destroy the dataset. So a
 * member that has found a dataset knows that it exists until the lock is revoked, and no write is in flight when the dataset is destroyed.
 *
 * Gates are taken before locks of items, and in the order of their datasets' numbers.
 */
import { CancelledError, checkLive, Mutex, unlessAborted } from "@holdfast/environment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { datasetOfGate, gateLockOf } from "../keys/dataset-locks.ts";
import type { ItemStoreLockHold, ItemStoreLocks } from "../ports/item-store-ports.ts";

/** The services of the store that gates use. */
export interface GatePorts {
  readonly locks: Pick<ItemStoreLocks, "acquire" | "tryAcquire" | "obstacle">;
  /** Resolves when the writes in flight have settled, including those whose callers have cancelled them. */
  settled(): Promise<void>;
}

/** The gates of one member. It keeps those whose lock is cached or in use. */
export class DatasetGates {
  readonly #ports: GatePorts;
  readonly #gates: Map<bigint, Gate> = new Map();

  constructor(ports: GatePorts) {
    this.#ports = ports;
  }

  /** The gate of a dataset. After an await, fetch it again unless it is still open, because it may have been dropped. */
  of(dataset: bigint): Gate {
    return this.#gates.getOrInsertComputed(dataset, () => new Gate(dataset, this.#ports));
  }

  /** The gate of a dataset, if this member keeps it. */
  find(dataset: bigint): Gate | undefined {
    return this.#gates.get(dataset);
  }

  /** Called when the member loses the lock that starts at this key. If the lock is a gate, the gate is closed. */
  revoked(start: Key): void {
    const dataset = datasetOfGate({ start });
    if (dataset === undefined) return;
    const gate = this.of(dataset);
    gate.isOpen = false;
    if (gate.isIdle) this.#gates.delete(dataset);
  }
}

/** The gate of one dataset at one member. */
export class Gate {
  /** True while the dataset is known to exist. */
  isOpen = false;
  /**
   * True if the dataset was a collection at its last look-up. The server revokes the gate's lock before it changes a
   * dataset's kind.
   */
  holdsCollection = false;
  readonly #range: KeyRange;
  readonly #ports: GatePorts;
  readonly #queue: Mutex = new Mutex();
  #queuedCount = 0;
  #insideCount = 0;

  constructor(dataset: bigint, ports: GatePorts) {
    this.#range = gateLockOf(dataset);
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
   * Runs `work` inside the gate. Calls start in the order in which they were made.
   *
   * @param verify - Rejects if the dataset does not exist.
   * @param isKnown - True if the caller needs no `verify` while the gate is open.
   */
  inside<T>(
    work: () => Promise<T>,
    signal: AbortSignal | undefined,
    verify: () => Promise<void>,
    isKnown: () => boolean = () => true,
  ): Promise<T> {
    const entered = this.#serialized(async () => {
      checkLive(signal, WAIT);
      const hold = await this.#ports.locks.acquire(this.#range, "read", signal);
      try {
        if (!this.isOpen || !isKnown()) await verify();
      } catch (error) {
        hold.release();
        throw error;
      }
      this.isOpen = true;
      // The promise is wrapped in an object, so that the next queued call does not wait for this work to finish.
      return { done: this.#stay(hold, work) };
    });
    return unlessAborted(
      entered.then(({ done }) => done),
      signal,
      () => new CancelledError(WAIT, { cause: signal?.reason, obstacle: this.#ports.locks.obstacle?.() }),
    );
  }

  async #serialized<T>(task: () => Promise<T>): Promise<T> {
    this.#queuedCount += 1;
    try {
      return await this.#queue.run(task);
    } finally {
      this.#queuedCount -= 1;
    }
  }

  #stay<T>(hold: ItemStoreLockHold, work: () => Promise<T>): Promise<T> {
    this.#insideCount += 1;
    const leave = (): void => {
      this.#insideCount -= 1;
      hold.release();
    };
    const done = work();
    // After a failure the gate is held until all writes have settled, because a cancelled write may still take effect.
    void done.then(leave, () => this.#ports.settled().then(leave));
    return done;
  }
}

const WAIT = "the call on the dataset";
