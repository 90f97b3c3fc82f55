/*
 * What a member knows of the format of its volume from its servers, or a client from its members.
 *
 * Values are encoded within the program's call, which cannot wait for an answer. So while the format is an earlier one, it keeps asking.
 */
import { type Cancel, type Clock, sleep } from "@holdfast/environment/internal";
import { FORMAT_VERSION, type FormatReport } from "@holdfast/volume/internal";

const UNNAMED = 'those of an earlier release that "holdfast status" lists';

const ASK_EVERY_MS = 500;

/** A server upgrades five seconds after the last older process has left. An opening waits no longer than this for that. */
const IMMINENT_ASKS_MAX = 20;

/** The names of the processes for which the volume keeps an earlier format. Undefined if it has that of this release. */
export function olderProcessesIn({
  formatVersion,
  olderProcesses = UNNAMED,
}: FormatReport): string | undefined {
  return formatVersion === FORMAT_VERSION ? undefined : olderProcesses;
}

/** Follows the format until it is that of this release. */
export class FormatWatch {
  /** The names of the processes for which the volume keeps an earlier format. Undefined once it has that of this release. */
  olderProcesses: string | undefined = UNNAMED;
  readonly #clock: Clock;
  readonly #ask: (() => Promise<void>) | undefined;
  #cancelAsking: Cancel | undefined;
  #isClosed = false;

  /** @param ask - Makes a request whose answer is passed to {@link learn}. Undefined for a member that keeps the earlier format itself. */
  constructor(clock: Clock, ask: (() => Promise<void>) | undefined) {
    this.#clock = clock;
    this.#ask = ask;
  }

  /** A process of release 0.7 states no format. It also prevents the upgrade, so its successor's answer is soon enough. */
  learn(report: FormatReport): void {
    this.#cancelAsking?.();
    if (this.olderProcesses === undefined || this.#isClosed) return;
    this.olderProcesses = olderProcessesIn(report);
    const ask = this.#ask;
    if (this.olderProcesses === undefined || report.formatVersion === undefined || ask === undefined) return;
    // The request fails only if the membership or the session has ended.
    this.#cancelAsking = this.#clock.at(
      this.#clock.now() + ASK_EVERY_MS,
      () => void Promise.allSettled([ask()]),
    );
  }

  /** Waits for an upgrade that no process holds up any more. So the last process of a deploy starts in the new format. */
  async awaitImminent(signal: AbortSignal): Promise<void> {
    for (
      let left = IMMINENT_ASKS_MAX;
      left > 0 && this.olderProcesses === "" && !this.#isClosed && !signal.aborted;
      left -= 1
    )
      await sleep(this.#clock, ASK_EVERY_MS);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelAsking?.();
  }
}
