/* One of the successive openings of a volume. */
import { CancelledError, hasCode, HoldfastError } from "@holdfast/environment/internal";
import { OutcomeUnknownError } from "@holdfast/item-store";
import type { CloseOptions, Receipts } from "@holdfast/member";
import type { VolumePort } from "../volume-port.ts";

/** The period from one join to the next eviction or close. */
export class Membership {
  readonly volume: VolumePort;
  /** Returns a promise if a write must wait for it. */
  beforeWrite: (() => Promise<void> | undefined) | undefined;
  readonly #knowsOutcomes: boolean;
  #renewal: AbortController | undefined;
  #isLeft = false;
  #isCloseDue = false;
  #keptCount = 0;

  constructor(volume: VolumePort, receipts?: Receipts) {
    this.volume = volume;
    this.#knowsOutcomes = receipts?.covers(volume.member.rid) === true;
  }

  /** True once the membership was lost or left. */
  get isOver(): boolean {
    return this.#isLeft || this.volume.hasEnded;
  }

  /** True if the membership has ended without a close, for example by an eviction. */
  get isLost(): boolean {
    return !this.#isLeft && this.volume.hasEnded;
  }

  /** Notes that this process ends the membership on purpose. A membership that was lost before stays lost. */
  leave(): void {
    if (!this.volume.hasEnded) this.#isLeft = true;
  }

  /** Aborts when {@link renewed} ends this period, which no error of the volume would show to work that waits. */
  get renewal(): AbortSignal {
    return (this.#renewal ??= new AbortController()).signal;
  }

  /** Ends this period, and returns the next one, although the member stays. Handles are opened again, as after a rejoin. */
  renewed(receipts: Receipts | undefined): Membership {
    this.leave();
    (this.#renewal ??= new AbortController()).abort();
    return Object.assign(new Membership(this.volume, receipts), { beforeWrite: this.beforeWrite });
  }

  /** Ends the reading of a volume at rest. The next call opens the volume again. */
  outdateIfResting(): void {
    if (this.volume.isReadOnly) this.leave();
  }

  /** Keeps a volume at rest open until the returned function is called, even if it is outdated meanwhile. Call it exactly once. */
  keep(): () => Promise<void> {
    this.#keptCount += 1;
    return async () => {
      this.#keptCount -= 1;
      if (this.#isCloseDue) await this.close();
    };
  }

  /** Closes the volume, now or when it is no longer kept. */
  async close(options?: CloseOptions): Promise<void> {
    this.#isCloseDue = true;
    if (this.#keptCount === 0) await this.volume.close(options);
  }

  /** True if a call failed because this membership is over, so that it may succeed under the next one. */
  async isLostWith(error: unknown): Promise<boolean> {
    if (!(error instanceof HoldfastError)) return false;
    if (hasCode(error, "ERR_HOLDFAST_NO_REST", "ERR_HOLDFAST_DEVICE_REPLACED")) this.outdateIfResting();
    // A call may learn of an eviction before the member does. Any answer of the server informs the member.
    if (!this.isOver && error.category === "fenced") await Promise.allSettled([this.volume.member.statfs()]);
    return this.isOver;
  }

  /** Like {@link isLostWith}, and the write of that call has certainly not taken effect. */
  async isUnwrittenWith(error: unknown): Promise<boolean> {
    const mayBeWritten = error instanceof OutcomeUnknownError || error instanceof CancelledError;
    return this.#knowsOutcomes && !mayBeWritten && (await this.isLostWith(error));
  }
}
