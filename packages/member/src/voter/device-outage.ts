/*
 * Tracks whether a voter has recently seen an outage of the device.
 *
 * An outage silences all members, so it says nothing about the previous server. A server elected after an outage waits for its
 * predecessor's member as long as for any other.
 *
 * A bad sector is not an outage, however often it is read. An outage is a period in which no request succeeds, followed by a success.
 */
import { type BlockDevice, type Clock, deviceWith } from "@holdfast/environment/internal";

/** The times that define an outage, in milliseconds. */
export interface OutageLimits {
  /** A longer period without a successful request is an outage. */
  readonly slowMs: number;
  /** How long an outage counts as recent after its end. */
  readonly memoryMs: number;
}

/** Watches a voter's requests to a device. */
export class DeviceOutage {
  /** The device that the voter must use. */
  readonly device: BlockDevice;
  readonly #original: BlockDevice;
  readonly #clock: Clock;
  readonly #limits: OutageLimits;
  #seenCount: number;
  #lastMs: number = Number.NEGATIVE_INFINITY;
  /** When a request last succeeded. */
  #workedMs: number = Number.NEGATIVE_INFINITY;
  /** The start of the first request that has failed since then. */
  #failingSinceMs: number | undefined;

  constructor(device: BlockDevice, clock: Clock, limits: OutageLimits) {
    this.#original = device;
    this.#clock = clock;
    this.#limits = limits;
    this.#seenCount = device.outagesCount ?? 0;
    this.device = deviceWith(device, {
      read: (offset, into) => this.#watch(device.read(offset, into)),
      write: (offset, bytes, options) => this.#watch(device.write(offset, bytes, options)),
      flush: () => this.#watch(device.flush()),
    });
  }

  /** True if an outage ended within `memoryMs`. */
  get isRecent(): boolean {
    this.#update(false);
    return this.#clock.now() - this.#lastMs < this.#limits.memoryMs;
  }

  async #watch(request: Promise<void>): Promise<void> {
    const sinceMs = this.#clock.now();
    try {
      await request;
    } catch (error) {
      this.#failingSinceMs ??= sinceMs;
      throw error;
    }
    // A slow request is not an outage if other requests succeeded meanwhile.
    const goneMs = Math.max(this.#workedMs, Math.min(sinceMs, this.#failingSinceMs ?? sinceMs));
    this.#update(this.#clock.now() - goneMs > this.#limits.slowMs);
    this.#workedMs = this.#clock.now();
    this.#failingSinceMs = undefined;
  }

  #update(wasUnavailable: boolean): void {
    const count = this.#original.outagesCount ?? 0;
    if (wasUnavailable || count !== this.#seenCount) this.#lastMs = this.#clock.now();
    this.#seenCount = count;
  }
}
