import type { Clock } from "@holdfast/environment";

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
