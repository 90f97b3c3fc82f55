/*
 * Measures a voter's requests: hints, elections, and the records and checks of its terms.
 *
 * A pause of the process looks like one slow request, so the value reported to others is a median.
 */
import type { BlockDevice } from "@holdfast/environment";
import { defer, deviceWith, LogLimit } from "@holdfast/environment/stable";
import { type Latency, LATENCY_MS_MAX, slowestMs } from "../latency.ts";
import type { QuorumTiming } from "../quorum-timing.ts";
import type { QuorumPorts } from "./block-io.ts";

/** How long a measurement stays valid, in milliseconds. */
const MEMORY_MS = 60_000;

/** The number of requests in the median. */
const SAMPLES_COUNT = 3;

/** A commit is two writes and a check in a row. The stall limit allows twice that, and some queueing. */
const STALL_REQUESTS = 8;

/** A single slow request raises the stall limit to at most this multiple of `deviceStallMs`. */
const PEAK_STALLS_MAX = 8;

/** A request may wait for a processor so many times: in a thread of the pool, after the device's answer, and in the event loop. */
const TURNS_PER_REQUEST = 4;

/** A device must stay slow, or fast again, for this many milliseconds before the change is logged. */
const LASTING_MS = 3000;

/** The latest requests of one kind. */
class Samples {
  #tookMs: readonly number[] = [];
  #endedAt = Number.NEGATIVE_INFINITY;

  /** Overlapping requests count as one, because the same pause may have delayed them all. */
  add(since: number, now: number): void {
    if (since < this.#endedAt) return;
    const tookMs = Math.min(now - since, LATENCY_MS_MAX);
    this.#tookMs = [...this.#recent(now), tookMs].slice(-SAMPLES_COUNT);
    this.#endedAt = now;
  }

  /** With two samples, the median is the lower one. */
  medianMs(now: number): number {
    const sorted = [...this.#recent(now)].sort((a, b) => a - b);
    return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  }

  lastMs(now: number): number {
    return this.#recent(now).at(-1) ?? 0;
  }

  #recent(now: number): readonly number[] {
    return now - this.#endedAt < MEMORY_MS ? this.#tookMs : [];
  }
}

/** Measures the requests to one device, and warns while it is slow. */
export class LatencyMeter {
  /** A wrapper of the device that measures its requests. */
  readonly device: BlockDevice;
  readonly #ports: QuorumPorts;
  readonly #timing: QuorumTiming;
  readonly #lateMs: () => number;
  readonly #warning: LogLimit;
  readonly #reads: Samples = new Samples();
  readonly #hints: Samples = new Samples();
  readonly #commits: Samples = new Samples();
  /** The start time of the hint write in flight. A voter has one at a time. */
  #hintSince: number | undefined;
  #peak = { tookMs: 0, at: Number.NEGATIVE_INFINITY };
  #state = { isSlow: false, since: Number.NEGATIVE_INFINITY };
  #hasWarned = false;

  /** @param lateMs - How long this thread waits for its turns. No request is seen to end sooner. */
  constructor(ports: QuorumPorts, timing: QuorumTiming, lateMs: () => number) {
    const { device, clock } = ports;
    this.#lateMs = lateMs;
    this.#ports = ports;
    this.#timing = timing;
    this.#warning = new LogLimit(ports, 1);
    this.device = deviceWith(device, {
      read: (offset, into) => this.#measure(this.#reads, device.read(offset, into)),
      write: async (offset, bytes, options) => {
        if (options.isDurable) return this.#measure(this.#commits, device.write(offset, bytes, options));
        this.#hintSince = clock.now();
        using _ = defer(() => (this.#hintSince = undefined));
        await this.#measure(this.#hints, device.write(offset, bytes, options));
      },
    });
  }

  /** The usual latency. */
  get usual(): Latency {
    const now = this.#ports.clock.now();
    const plainMs = Math.max(this.#reads.medianMs(now), this.#hints.medianMs(now), this.#lateMs());
    return { plainMs, durableMs: this.#commits.medianMs(now) };
  }

  /**
   * The usual latency, or that of the latest reading or hint if it is greater. While its own hint is delayed, a voter cannot expect hints
   * from others.
   */
  get current(): Latency {
    const now = this.#ports.clock.now();
    const { plainMs, durableMs } = this.usual;
    const waitedMs = now - (this.#hintSince ?? now);
    return {
      plainMs: Math.max(plainMs, this.#reads.lastMs(now), this.#hints.lastMs(now), waitedMs),
      durableMs,
    };
  }

  /** After this time without an answer the device counts as stalled, in milliseconds. Only completed requests lengthen it. */
  get stallMs(): number {
    const { deviceStallMs } = this.#timing;
    const peakMs = this.#ports.clock.now() - this.#peak.at < MEMORY_MS ? this.#peak.tookMs : 0;
    return Math.max(
      deviceStallMs,
      STALL_REQUESTS * slowestMs(this.usual),
      Math.min((STALL_REQUESTS / 2) * peakMs, PEAK_STALLS_MAX * deviceStallMs),
    );
  }

  /** The latency in milliseconds, from the warning `device.slow` until `device.quick`. */
  get slowMs(): number | undefined {
    return this.#hasWarned ? Math.round(slowestMs(this.usual)) : undefined;
  }

  /** A request that fails says nothing about the speed of the device. */
  async #measure(samples: Samples, request: Promise<void>): Promise<void> {
    const { clock } = this.#ports;
    const since = clock.now();
    await request;
    const now = clock.now();
    const tookMs = now - since;
    samples.add(since, now);
    if (tookMs >= this.#peak.tookMs || now - this.#peak.at >= MEMORY_MS) this.#peak = { tookMs, at: now };
    if (samples === this.#hints) this.review(now);
  }

  /** Starts or ends the warning. Each hint write does this; a voter that writes no hints must call it. */
  review(now: number): void {
    const { device, log } = this.#ports;
    const latencyMs = Math.round(slowestMs(this.usual));
    // A late thread sees each request late, which is not the fault of the device.
    const isSlow = latencyMs >= 2 * this.#timing.heartbeatMs + TURNS_PER_REQUEST * this.#lateMs();
    if (isSlow !== this.#state.isSlow) this.#state = { isSlow, since: now };
    if (now - this.#state.since < LASTING_MS || !(isSlow || this.#hasWarned)) return;
    this.#hasWarned = isSlow;
    const facts = { device: device.url, latencyMs };
    if (isSlow)
      this.#warning.warn(
        { event: "device.slow", ...facts },
        "the device is slow: calls take longer, and so does the replacement of a failed server",
      );
    else log.info({ event: "device.quick", ...facts }, "the device is fast again");
  }
}
