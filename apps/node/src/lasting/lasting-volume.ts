/*
 * A volume through one membership after another. It is the one place that opens a volume again.
 *
 * A member cannot go on after an eviction, or behind a write that the device refused, since that may land at any later time. So this
 * process opens the volume again under another rid. What was acknowledged is in the former journal, which the server replays.
 *
 * No failure is final: the calls that waited for a failed opening get its error, and the next call tries again.
 */
import type { Cancel } from "@holdfast/environment";
import { ClosedError, type CloseOptions, EvictedError } from "@holdfast/member";
import { cancellable } from "@holdfast/object-store";
import type { Volume } from "../open-volume.ts";
import { Lasting, type Tenure } from "./lasting.ts";
import { Membership } from "./membership.ts";

/** What each opening passes on to `openVolume`. */
export interface Opening {
  readonly onLost: (error: Error) => void;
  /** Aborts when the lasting volume closes. */
  readonly signal: AbortSignal;
  /** The identity of the volume, from the second opening on. */
  readonly fsid?: bigint;
}

/** Options of {@link LastingVolume}. */
export interface LastingOptions {
  readonly open: (opening: Opening) => Promise<Volume>;
  /** Called when the first call begins, and when the last one has ended. */
  readonly onBusy?: (isBusy: boolean) => void;
  /** Called when a membership has ended by itself. */
  readonly onLost?: (error: Error) => void;
  /** Called with each membership, the first one too. */
  readonly onJoined?: (membership: Membership) => void;
}

/** A volume that opens with the first call, and again after each loss. */
export class LastingVolume extends Lasting<Volume> {
  readonly #options: LastingOptions;
  readonly #closing: AbortController = new AbortController();
  #tenure: Tenure<Volume> | undefined;
  #opening: Promise<Tenure<Volume>> | undefined;
  #leaving: Promise<unknown> = Promise.resolve();
  #fsid: bigint | undefined;
  #callsCount = 0;

  constructor(options: LastingOptions) {
    super();
    this.#options = options;
  }

  get now(): Tenure<Volume> | undefined {
    return this.#tenure?.membership.isOver === false ? this.#tenure : undefined;
  }

  /** True while a call is under way. */
  get isBusy(): boolean {
    return this.#callsCount > 0;
  }

  hold(): Cancel {
    this.#callsCount += 1;
    if (this.#callsCount === 1) this.#options.onBusy?.(true);
    return this.#release;
  }

  async current(signal: AbortSignal | undefined): Promise<Tenure<Volume>> {
    for (;;) {
      if (this.#closing.signal.aborted) throw new ClosedError();
      const { now } = this;
      if (now !== undefined) return now;
      await cancellable(this.#open(), signal, "the wait for a membership");
    }
  }

  /** Ends the present membership in order. The next call begins another one. */
  leave(options?: CloseOptions): Promise<void> {
    const membership = this.#tenure?.membership;
    this.#tenure = undefined;
    if (membership === undefined) return this.#leaving.then(() => {});
    const closed = this.#closeMembership(membership, options);
    // The caller gets the error; the next opening only waits.
    this.#leaving = Promise.allSettled([closed]);
    return closed;
  }

  /** Leaves for good. */
  async close(options?: CloseOptions): Promise<void> {
    this.#closing.abort(new ClosedError());
    // The calls that waited for an opening have its error.
    await Promise.allSettled([this.#opening]);
    await this.leave(options);
  }

  readonly #release = (): void => {
    this.#callsCount -= 1;
    if (this.#callsCount === 0) this.#options.onBusy?.(false);
  };

  #open(): Promise<Tenure<Volume>> {
    return (this.#opening ??= this.#join().finally(() => (this.#opening = undefined)));
  }

  async #join(): Promise<Tenure<Volume>> {
    await this.leave();
    const volume = await this.#openVolume();
    const membership = new Membership(volume);
    this.#fsid = volume.fsid;
    this.#tenure = { value: volume, membership };
    this.#options.onJoined?.(membership);
    return { value: volume, membership };
  }

  async #openVolume(): Promise<Volume> {
    const { signal } = this.#closing;
    for (;;) {
      try {
        const fsid = this.#fsid === undefined ? {} : { fsid: this.#fsid };
        return await this.#options.open({ onLost: (error) => this.#lost(error), signal, ...fsid });
      } catch (error) {
        if (signal.aborted) throw new ClosedError();
        // This process has stood still during the opening too.
        if (!(error instanceof EvictedError)) throw error;
      }
    }
  }

  #lost(error: Error): void {
    this.#options.onLost?.(error);
    // If this opening fails, the next call makes another one and gets its error.
    if (!this.#closing.signal.aborted) void Promise.allSettled([this.#open()]);
  }

  async #closeMembership(membership: Membership, options: CloseOptions | undefined): Promise<void> {
    membership.leave();
    try {
      await membership.volume.close(options);
    } catch (error) {
      // A lost member only repeats why it was lost, and an evicted one has nothing left to do.
      if (!membership.isLost && !(error instanceof EvictedError)) throw error;
    }
  }
}
