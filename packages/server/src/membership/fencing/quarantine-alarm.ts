/* Logs once when much of a volume is in quarantine, and once when that ends (docs/operations/fencing.md). */
import { isQuarantineAlarming, type QuarantineTotals } from "@holdfast/alloc-extent";
import type { Logger } from "@holdfast/environment";

/** The alarm of one server. */
export class QuarantineAlarm {
  readonly #log: Logger;
  #isRaised = false;

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Takes the quarantine's totals after a commit. */
  recorded(totals: QuarantineTotals, volumeBlocks: number): void {
    const isAlarming = isQuarantineAlarming(totals, volumeBlocks);
    if (isAlarming === this.#isRaised) return;
    this.#isRaised = isAlarming;
    const { blocks } = totals;
    const facts = { blocks, volumeBlocks };
    if (isAlarming)
      this.#log.warn({ event: "quarantine.alarm", ...facts }, "much of the volume is in quarantine");
    else
      this.#log.info({ event: "quarantine.alarm-over", ...facts }, "little of the volume is in quarantine");
  }
}
