/* Warns of slow rounds. A moment needs all its objects, so a large one holds back all later writes until it has arrived. */
import type { Clock, Logger } from "@holdfast/environment/internal";
import { SLOW_ROUND_MS } from "@holdfast/volume/internal";

/** What the warning needs of its sender. */
export interface PaceParts {
  /** With 0, only flushes send, and their callers see the wait. */
  readonly everyMs: number;
  readonly clock: Pick<Clock, "now" | "at">;
  readonly log: Logger;
}

/** Slow rounds in a row cause one warning. */
export class Pace {
  readonly #parts: PaceParts;
  #wasSlow = false;

  constructor(parts: PaceParts) {
    this.#parts = parts;
  }

  async watch<T>(round: Promise<T>): Promise<T> {
    const { everyMs, clock, log } = this.#parts;
    if (everyMs === 0) return await round;
    let isSlow = false;
    const cancel = clock.at(clock.now() + everyMs + SLOW_ROUND_MS, () => {
      isSlow = true;
      if (this.#wasSlow) return;
      log.warn(
        { event: "backup.slow" },
        "a large or slow transfer holds back the backup, so a restore would lack the latest writes; wait for flushBackup before you give up this disk",
      );
    });
    try {
      return await round;
    } finally {
      cancel();
      this.#wasSlow = isSlow;
    }
  }
}
