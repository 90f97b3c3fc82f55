/*
 * An input of the server's patience: the missing members that run on its own host (Y9 in docs/internals/protocols/recovery.md).
 *
 * No network lies between them and a server that listens on that host only. If they keep writing hints, they are running, and only a busy
 * processor delays their report. A paused or dead member writes no hints, so its deadline is not extended.
 */
import { type Cancel, DeviceError, unlessError } from "@holdfast/environment/internal";
import type { Hint, QuorumRegion } from "@holdfast/quorum";
import { type MemberTiming, readNewestHints } from "@holdfast/volume/internal";
import type { CoreContext } from "../core-context.ts";

/** The hints are read this many times per `recoveryMs`. Most recoveries end before the first read. */
const READINGS = 5;

/** The watch ends after this multiple of `recoveryMs`. A running member that has not reported by then is not merely short of processor time. */
const RECOVERIES_MAX = 10;

/** Options of {@link HintWatch}. */
export interface HintWatchOptions extends Pick<CoreContext, "device" | "clock" | "onFatal"> {
  readonly region: QuorumRegion;
  readonly timing: Pick<MemberTiming, "recoveryMs">;
  /** The server's host, as the hints name it. */
  readonly host: string;
  /** The members that the grace period waits for. */
  readonly missing: () => ReadonlySet<bigint>;
  /** Called for a missing member that has written a new hint, with the time until which the server should wait for it. */
  readonly onRunning: (rid: bigint, untilMs: number) => void;
  /** Called after each reading. */
  readonly onRead: () => void;
}

/** Watches the hints while members are missing. */
export class HintWatch {
  readonly #options: HintWatchOptions;
  #hints: ReadonlyMap<bigint, Hint> | undefined;
  #endMs = Number.NEGATIVE_INFINITY;
  #cancelTimer: Cancel = () => {};

  constructor(options: HintWatchOptions) {
    this.#options = options;
  }

  /** Starts with the grace period. */
  begin(): void {
    const { clock, timing } = this.#options;
    this.#endMs = clock.now() + RECOVERIES_MAX * timing.recoveryMs;
    this.#readLater();
  }

  /** Ends the watch. */
  close(): void {
    this.#endMs = Number.NEGATIVE_INFINITY;
    this.#cancelTimer();
  }

  get #isNeeded(): boolean {
    return this.#options.clock.now() < this.#endMs && this.#options.missing().size > 0;
  }

  #readLater(): void {
    if (!this.#isNeeded) return;
    const { clock, timing, onFatal } = this.#options;
    this.#cancelTimer = clock.at(clock.now() + timing.recoveryMs / READINGS, () => {
      if (this.#isNeeded) this.#read().catch(onFatal);
    });
  }

  async #read(): Promise<void> {
    const { region, device, onRead } = this.#options;
    // Unreadable hints prolong nothing. The reign's watchdog judges the device.
    const hints = await unlessError(readNewestHints(region, device), DeviceError);
    if (hints !== undefined) this.#compare(hints);
    onRead();
    this.#readLater();
  }

  #compare(hints: ReadonlyMap<bigint, Hint>): void {
    const { clock, host, timing, missing, onRunning } = this.#options;
    const untilMs = Math.min(clock.now() + timing.recoveryMs, this.#endMs);
    const before = this.#hints;
    const newest = new Map(before);
    for (const [rid, hint] of hints) {
      // With many voters, a voter's newest hint may be overwritten, so that an older one appears as its latest.
      if (hint.note?.host !== host || hint.counter <= (before?.get(rid)?.counter ?? 0)) continue;
      newest.set(rid, hint);
      if (before !== undefined && missing().has(rid)) onRunning(rid, untilMs);
    }
    this.#hints = newest;
  }
}
