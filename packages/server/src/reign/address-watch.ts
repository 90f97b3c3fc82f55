/*
 * Checks the server's address again when a voter reports that it cannot reach the server.
 *
 * Such a voter has no connection, so it reports through its hint on the device. A report alone never ends the reign, because the fault may
 * be the voter's. The reign ends only if the server cannot reach the address either. Time is counted in checks, so a pause of this process
 * costs one check at most.
 */
import { type Cancel, type Clock, DeviceError, makeAborter } from "@holdfast/environment/internal";
import type { Hint, Voter } from "@holdfast/quorum";
import { type MemberTiming, OwnAddressError } from "@holdfast/volume";

/** The settings and ports of an {@link AddressWatch}. */
export interface AddressWatchOptions {
  readonly clock: Clock;
  /** Sets timers that are suspended until the volume is written. A voter's report is such a write. */
  readonly stillness?: Pick<Clock, "at"> | undefined;
  readonly timing: MemberTiming;
  readonly term: bigint;
  readonly address: string;
  /** Reads the newest hint of each voter, by rid. */
  readonly readHints: () => Promise<ReadonlyMap<bigint, Hint>>;
  /** A resting voter has seen no report, so the hints need not be read. */
  readonly devicePace?: Pick<Voter, "isResting"> | undefined;
  /** Resolves if the address leads to this server. */
  readonly checkAddress: (signal: AbortSignal) => Promise<void>;
  /** Ends the reign. */
  readonly onEnd: (error: unknown) => void;
}

/** Watches the address during one reign. */
export class AddressWatch {
  readonly #options: AddressWatchOptions;
  /** How long the address may fail. Also the time between readings: the hints are too large to read at each heartbeat. */
  readonly #patienceMs: number;
  #hints: ReadonlyMap<bigint, Hint> | undefined;
  #cancel: Cancel = () => {};
  #isStopped = false;

  constructor(options: AddressWatchOptions) {
    this.#options = options;
    this.#patienceMs = options.timing.memberTimeoutMs + options.timing.quorum.deviceStallMs;
  }

  /** Schedules the next reading of the hints. */
  start(): void {
    if (this.#isStopped) return;
    const { clock, onEnd, stillness = clock } = this.#options;
    this.#cancel = stillness.at(clock.now() + this.#patienceMs, () => {
      this.#hasReport().then((hasReport) => (hasReport ? this.#check(0) : this.start()), onEnd);
    });
  }

  /** Stops for good, and cancels a running check. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /** A hint counts only if it is newer than the previous reading: hints of dead voters stay on the device. */
  async #hasReport(): Promise<boolean> {
    if (this.#options.devicePace?.isResting === true) return false;
    const previous = this.#hints;
    try {
      this.#hints = await this.#options.readHints();
    } catch (error) {
      // A server can serve without hints. The watchdog judges the device.
      if (error instanceof DeviceError) return false;
      throw error;
    }
    if (previous === undefined) return false;
    return [...this.#hints.values()].some(
      ({ rid, counter, reachesServer }) => !reachesServer && counter > (previous.get(rid)?.counter ?? 0),
    );
  }

  /** Runs one check per greeting timeout, until one passes or they have failed for too long. */
  #check(failedMs: number): void {
    if (this.#isStopped) return;
    const { clock, timing, term, address, checkAddress, onEnd } = this.#options;
    const { greetingTimeoutMs } = timing.session;
    const aborter = makeAborter();
    let isReached = false;
    let cause: unknown;
    checkAddress(aborter.signal).then(
      () => {
        isReached = true;
      },
      (error: unknown) => {
        cause = error;
      },
    );
    const cancelTimer = clock.at(clock.now() + greetingTimeoutMs, () => {
      aborter.abort();
      const waitedMs = failedMs + greetingTimeoutMs;
      if (isReached) this.start();
      else if (waitedMs < this.#patienceMs) this.#check(waitedMs);
      else onEnd(new OwnAddressError(term, address, waitedMs, { cause }));
    });
    this.#cancel = () => {
      cancelTimer();
      aborter.abort();
    };
  }
}
