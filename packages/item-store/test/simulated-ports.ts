/*
 * The time and the chance of the world in world.ts.
 */
import type { Clock, Random } from "@holdfast/environment";

/** A clock that advances only when a timer is awaited. */
export class WaitingClock implements Clock {
  #nowMs = 0;

  now(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs;
  }

  at(deadlineMs: number, action: () => void): () => void {
    const handle = setImmediate(() => {
      this.#nowMs = Math.max(this.#nowMs, deadlineMs);
      action();
    });
    return () => clearImmediate(handle);
  }

  yield(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }
}

/** xorshift32, from a seed. */
export class SeededRandom implements Random {
  #state: number;

  constructor(seed: number) {
    this.#state = seed | 1;
  }

  u32(): number {
    let x = this.#state;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#state = x;
    return x >>> 0;
  }

  u64(): bigint {
    return (BigInt(this.u32()) << 32n) | BigInt(this.u32());
  }

  bytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => this.u32() & 0xff);
  }
}
