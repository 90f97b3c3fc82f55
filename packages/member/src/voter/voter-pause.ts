/*
 * The pause of a voter whose reign ended for a local reason: it could not reach its own address, or its device refused a record.
 *
 * The process does not vote during the pause, because each failed reign costs a term and leaves all members without locks for seconds.
 * After the pause it probes whether the cause is gone, which disturbs no other member. The pause doubles if the probe fails, or if the
 * next reign ends the same way.
 */
import { type Cancel, type Clock, doubledPause, makeAborter } from "@holdfast/environment/internal";

/** The longest pause, in milliseconds: a process that would be elected alone uses up 512 terms in three days, and 4,096 in a month. */
export const PAUSE_MS_MAX = 600_000;

/** After this long without a pause, the next pause has the first length again. */
const CALM_MS = 3 * PAUSE_MS_MAX;

/** The settings and callbacks of a {@link VoterPause}. */
export interface VoterPauseOptions {
  readonly clock: Clock;
  /** The first pause, in milliseconds. */
  readonly pauseMs: number;
  /** Rejects if the cause persists. */
  readonly probe: (signal: AbortSignal) => Promise<void>;
  /** The time limit of a probe, in milliseconds. */
  readonly probeMs: number;
  /** Called when the cause is gone. */
  readonly onOver: () => void;
}

/** The pauses of one process for one kind of cause. */
export class VoterPause {
  readonly #options: VoterPauseOptions;
  #pauseMs: number;
  #beganMs: number = Number.NEGATIVE_INFINITY;
  #cancelTimer: Cancel = () => {};
  #isWaiting = false;
  #isProbeOutdated = false;
  #isClosed = false;

  constructor(options: VoterPauseOptions) {
    this.#options = options;
    this.#pauseMs = options.pauseMs;
  }

  /** Begins a pause after a failed reign or probe. Returns its length in milliseconds. */
  begin(): number {
    if (this.#isClosed) return 0;
    const { clock } = this.#options;
    const now = clock.now();
    if (now - this.#beganMs > CALM_MS) this.#pauseMs = this.#options.pauseMs;
    const pauseMs = this.#pauseMs;
    this.#beganMs = now;
    this.#isWaiting = true;
    this.#pauseMs = doubledPause(pauseMs, PAUSE_MS_MAX);
    this.#cancelTimer = clock.at(now + pauseMs, () => this.#probe());
    return pauseMs;
  }

  /** Ends the wait of a pause, because its cause may be gone. A running probe is repeated if it fails. */
  probeNow(): void {
    this.#isProbeOutdated = true;
    if (!this.#isWaiting || this.#isClosed) return;
    this.#cancelTimer();
    this.#probe();
  }

  /** Cancels the pause for good, without a call of `onOver`. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
  }

  #probe(): void {
    const { clock, probe, probeMs, onOver } = this.#options;
    this.#isWaiting = false;
    this.#isProbeOutdated = false;
    const aborter = makeAborter();
    const cancelLimit = clock.at(clock.now() + probeMs, () => aborter.abort());
    this.#cancelTimer = () => {
      cancelLimit();
      aborter.abort();
    };
    probe(aborter.signal).then(
      () => {
        cancelLimit();
        if (!this.#isClosed) onOver();
      },
      // The error is not logged here: the member's session reports it whenever this process serves.
      () => {
        cancelLimit();
        this.begin();
        if (this.#isProbeOutdated) this.probeNow();
      },
    );
  }
}
