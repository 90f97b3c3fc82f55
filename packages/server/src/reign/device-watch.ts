/*
 * Detects a device that no longer completes writes.
 *
 * Reads are not watched: a sector that is slow to fail is slow for every server, so a change of server would not help.
 *
 * Time is counted in the caller's ticks instead of by a clock. A paused process finds its requests unanswered when it resumes, which says
 * nothing about the device. Each tick proves that the process was running and could have received an answer.
 */
import { type BlockDevice, deviceWith } from "@holdfast/environment/internal";

interface Pending {
  readonly tick: number;
}

/** Watches the writes of one device. */
export class DeviceWatch {
  /** The wrapped device, whose writes are watched. */
  readonly device: BlockDevice;
  readonly #pending: Set<Pending> = new Set();
  #tick = 0;

  constructor(device: BlockDevice) {
    this.device = deviceWith(device, {
      write: (offset, bytes, options) => this.#watch(device.write(offset, bytes, options)),
      flush: () => this.#watch(device.flush()),
    });
  }

  /** Counts one interval in which this process was running. */
  tick(): void {
    this.#tick += 1;
  }

  /** How many ticks the oldest write waits; 0 when none does. */
  get waitingTicks(): number {
    // A set iterates in the order of insertion.
    const [oldest] = this.#pending;
    return oldest === undefined ? 0 : this.#tick - oldest.tick;
  }

  #watch<T>(request: Promise<T>): Promise<T> {
    const pending = { tick: this.#tick };
    this.#pending.add(pending);
    return request.finally(() => this.#pending.delete(pending));
  }
}
