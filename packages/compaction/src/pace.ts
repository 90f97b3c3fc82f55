import { CancelledError } from "@holdfast/environment";
import type { CompactionPorts } from "./ports.ts";

/** The worker yields to the event loop after this many milliseconds of work. */
export const WORK_MS = 4;

/** The number of items between two checks of the clock and the abort signal. */
const ITEMS_PER_LOOK = 256;

/** The worker yields after this many items, regardless of the clock. */
const ITEMS_PER_YIELD = 16_384;

/** Makes a long merge yield to the event loop regularly, and checks for cancellation. */
export class Pace {
  readonly #ports: CompactionPorts;
  #since: number;
  #itemCount = 0;

  constructor(ports: CompactionPorts) {
    this.#ports = ports;
    this.#since = ports.clock.now();
  }

  /** Called once per item; true when {@link rest} should be awaited. */
  isDue(): boolean {
    this.#itemCount += 1;
    if (this.#itemCount % ITEMS_PER_LOOK !== 0) return false;
    this.check();
    return this.#itemCount % ITEMS_PER_YIELD === 0 || this.#ports.clock.now() - this.#since >= WORK_MS;
  }

  async rest(): Promise<void> {
    await this.#ports.clock.yield();
    this.check();
    this.#since = this.#ports.clock.now();
  }

  check(): void {
    const { signal } = this.#ports;
    if (signal?.aborted === true) throw new CancelledError("the compaction", { cause: signal.reason });
  }
}
