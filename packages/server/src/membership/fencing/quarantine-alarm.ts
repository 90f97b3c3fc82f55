/* Logs once when much of a volume is in quarantine, and once when that ends (docs/hosts/fencing.md). */
import { isQuarantineAlarming, type QuarantineTotals } from "@holdfast/alloc-extent/internal";
import type { Logger } from "@holdfast/environment";

/** A lasting quarantine is reported once it takes 1/n of the space that new data would otherwise have. */
const LASTING_SHARE = 10;

/** The alarm of one server. */
export class QuarantineAlarm {
  readonly #log: Logger;
  #isRaised = false;
  #hasUnconfirmed = false;
  #weight = { blocks: 0, roomBlocks: 0 };
  /** The size of the quarantine at the last `quarantine.lasts` warning. */
  #toldBlocks = 0;

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Notes that this host cannot confirm the death of some owner. */
  unconfirmed(): void {
    this.#hasUnconfirmed = true;
    this.#warnIfLasting();
  }

  /** Takes the quarantine's totals after a commit, and the blocks that are left for new data. */
  weigh({ blocks }: QuarantineTotals, roomBlocks: number): void {
    this.#weight = { blocks, roomBlocks };
    if (blocks > 0) return this.#warnIfLasting();
    this.#hasUnconfirmed = false;
    this.#toldBlocks = 0;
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

  /** Warns once, and again whenever the quarantine has doubled. */
  #warnIfLasting(): void {
    const { blocks, roomBlocks } = this.#weight;
    const isLarge = blocks * LASTING_SHARE >= blocks + roomBlocks;
    if (!this.#hasUnconfirmed || !isLarge || blocks <= 2 * this.#toldBlocks) return;
    this.#toldBlocks = blocks;
    this.#log.warn(
      { event: "quarantine.lasts", blocks, roomBlocks },
      'blocks stay in quarantine until the end of their members is confirmed: see "holdfast fence"',
    );
  }
}
