/*
 * A volume that stays usable across memberships. This is the only place that reopens a volume.
 *
 * A member cannot continue after an eviction, or after a write that the device refused, since that write may land at any later time. So
 * this process reopens the volume under another rid. All acknowledged writes are in the former journal, which the server replays.
 *
 * A failure is final only for a service. Otherwise the calls that waited for a failed opening get its error, and the next call tries
 * again.
 */
import { type Cancel, cancellable, isDeviceFenced, isError } from "@holdfast/environment/internal";
import type { CloseOptions, Receipts } from "@holdfast/member";
import { ClosedError, EvictedError } from "@holdfast/volume";
import { nodeClock } from "@holdfast/platform-node";
import type { VolumePort } from "../volume-port.ts";
import type { OpeningPlan } from "../opening/plan.ts";
import { CallWaits, type CallWaitsOptions } from "./call-waits.ts";
import { isOfDevice, ReopeningError } from "./errors.ts";
import { Lasting, type BoundHandle } from "./lasting.ts";
import { Membership } from "./membership.ts";
import { Rejoining, type RejoiningOptions } from "./rejoining.ts";

/** The options that each opening passes to `openVolume`. */
export interface Opening {
  readonly onLost: (error: Error) => void;
  /** Aborts when the lasting volume closes. */
  readonly signal: AbortSignal;
  /** The identity of the volume, from the second opening on. */
  readonly fsid?: bigint;
}

/** Options of {@link LastingVolume}. */
export interface LastingOptions extends Pick<CallWaitsOptions, "backlog" | "hasCalls"> {
  /** Opens the volume for one membership. If `patienceMs` is set, it must apply `plan` to that opening. */
  readonly open: (opening: Opening, plan: Pick<OpeningPlan, "waitObserver">) => Promise<VolumePort>;
  /** Ends a membership; by default the volume is just closed. */
  readonly close?: (membership: Membership, options: CloseOptions | undefined) => Promise<void>;
  /** If given, the volume is reopened as soon as a membership is lost. Otherwise the next call reopens it, with one attempt. */
  readonly rejoining?: RejoiningOptions;
  /**
   * While the device fails, a call rejects with {@link ReopeningError} after this time. With this option, calls also
   * keep the process alive. Without it, calls wait without a limit.
   */
  readonly patienceMs?: number;
  /** The membership ends when no call has used it for `afterMs`. If closing fails, `onError` is called. */
  readonly idle?: { readonly afterMs: number; readonly onError: (error: unknown) => void };
  /** The receipts that `open` passes to each member. They need `rejoining`. Without them, no write is retried. */
  readonly receipts?: Receipts;
  /** Called when a membership has ended by itself. */
  readonly onLost?: (error: Error) => void;
  /** Called with each membership, the first one too. */
  readonly onJoined?: (membership: Membership) => void;
}

/** A volume that opens with the first call, and again after each loss. */
export class LastingVolume extends Lasting<VolumePort> {
  /** Limits how long calls wait while the device fails. Present only if the option `patienceMs` is set. */
  readonly waits: CallWaits | undefined;
  readonly #options: LastingOptions;
  readonly #rejoining: Rejoining | undefined;
  /** Aborted when this volume ends for good. Its reason is the error that all later calls get. */
  readonly #ending: AbortController = new AbortController();
  readonly #failure: PromiseWithResolvers<never> = Promise.withResolvers();
  #bound: BoundHandle<VolumePort> | undefined;
  #opening: Promise<void> | undefined;
  #leaving: Promise<unknown> = Promise.resolve();
  #closing: Promise<void> | undefined;
  /** Why this process is not a member: the loss, or the failure of the latest opening since then. */
  #trouble: Error | undefined;
  #fsid: bigint | undefined;
  #callsCount = 0;
  #cancelIdle: Cancel | undefined;

  constructor(options: LastingOptions) {
    super();
    this.#options = options;
    this.#rejoining = options.rejoining && new Rejoining(options.rejoining);
    const { patienceMs, backlog, hasCalls } = options;
    const loss = (): Error | undefined => (isOfDevice(this.#trouble) ? this.#trouble : undefined);
    const onOverdue = (failure: Error): Error | undefined => this.#overdue(failure);
    this.waits =
      patienceMs === undefined
        ? undefined
        : new CallWaits({ patienceMs, loss, onOverdue, backlog, hasCalls });
    // Avoid an unhandled rejection. Later calls get this error too.
    void Promise.allSettled([this.#failure.promise]);
  }

  get now(): BoundHandle<VolumePort> | undefined {
    return this.#bound?.membership.isOver === false ? this.#bound : undefined;
  }

  /** Rejects with the reason when a service cannot be a member any more. */
  get ended(): Promise<never> {
    return this.#failure.promise;
  }

  /** True while a call is under way. */
  get isBusy(): boolean {
    return this.#callsCount > 0;
  }

  hold(): Cancel {
    this.#callsCount += 1;
    if (this.#callsCount === 1) {
      this.#cancelIdle?.();
      this.waits?.setBusy(true);
    }
    return this.#release;
  }

  async current(signal: AbortSignal | undefined): Promise<BoundHandle<VolumePort>> {
    for (;;) {
      this.#ending.signal.throwIfAborted();
      const { now } = this;
      if (now !== undefined) return now;
      const open = (): Promise<void> => cancellable(this.#open(), signal, "the wait for a membership");
      await (this.waits?.awaitOpening(open) ?? open());
    }
  }

  /**
   * If `error` is a {@link ReopeningError} (the device has failed), waits for the next membership. Any other error is
   * thrown. This is for work that the program would not restart, such as a watch.
   */
  async outlast(error: unknown, signal: AbortSignal | undefined): Promise<void> {
    if (!(error instanceof ReopeningError)) throw error;
    this.#ending.signal.throwIfAborted();
    if (this.now === undefined) await cancellable(this.#open(), signal, "the wait for a membership");
  }

  /** Makes all derived handles ask their parents again. See {@link Membership.renewed}. */
  renew(): void {
    const { now } = this;
    if (now !== undefined)
      this.#bound = { ...now, membership: now.membership.renewed(this.#options.receipts) };
  }

  /** Ends the present membership cleanly. The next call begins another one. */
  leave(options?: CloseOptions): Promise<void> {
    const membership = this.#bound?.membership;
    this.#bound = undefined;
    if (membership === undefined) return this.#leaving.then(() => {});
    const closed = this.#closeMembership(membership, options);
    // An error of closing goes only to the caller of `leave`. The next opening just waits for the close to end.
    this.#leaving = Promise.allSettled([closed]);
    return closed;
  }

  /** Leaves for good. Idempotent. */
  close(options?: CloseOptions): Promise<void> {
    return (this.#closing ??= this.#close(options));
  }

  async #close(options: CloseOptions | undefined): Promise<void> {
    this.#ending.abort(new ClosedError());
    this.#cancelIdle?.();
    // Ignore a failed opening: the calls that waited for it get its error.
    await Promise.allSettled([this.#opening]);
    await this.leave(options).finally(() => this.#options.receipts?.giveUp(this.#ending.signal.reason));
  }

  readonly #release = (): void => {
    this.#callsCount -= 1;
    if (this.#callsCount > 0) return;
    const { idle } = this.#options;
    this.waits?.setBusy(false);
    if (idle !== undefined && this.#bound !== undefined && !this.#ending.signal.aborted)
      this.#cancelIdle = nodeClock.at(nodeClock.now() + idle.afterMs, () => {
        this.leave().catch(idle.onError);
      });
  };

  #overdue(failure: Error): Error | undefined {
    this.#options.receipts?.giveUp(failure);
    if (this.#fsid !== undefined) return new ReopeningError(failure);
    // The volume has never been open. Where a failed opening would be final, as in a service, calls keep waiting for
    // the device. Otherwise they fail with its error.
    return this.#rejoining?.isFailureFinal === true ? undefined : failure;
  }

  #open(): Promise<void> {
    if (this.#opening !== undefined) return this.#opening;
    const opening = this.#join().finally(() => (this.#opening = undefined));
    // Avoid an unhandled rejection if no call is waiting. The next call then starts a new opening, and gets that one's error.
    void Promise.allSettled([opening]);
    return (this.#opening = opening);
  }

  async #join(): Promise<void> {
    const { signal } = this.#ending;
    try {
      do {
        await this.leave();
        const volume = await this.#openVolume();
        const membership = new Membership(volume, this.#options.receipts);
        this.#fsid = volume.member.fsid;
        this.#bound = { value: volume, membership };
        if (!membership.isOver) this.#trouble = undefined;
        this.#rejoining?.joined(volume.member);
        this.#options.onJoined?.(membership);
      } while (this.now === undefined && !signal.aborted);
    } catch (error) {
      signal.throwIfAborted();
      this.#options.receipts?.giveUp(error);
      if (this.#fsid !== undefined && this.#rejoining?.isFailureFinal === true) {
        this.#ending.abort(error);
        this.#failure.reject(error);
      }
      throw error;
    }
  }

  async #openVolume(): Promise<VolumePort> {
    const { signal } = this.#ending;
    const rejoining = this.#rejoining;
    const fsid = this.#fsid === undefined ? {} : { fsid: this.#fsid };
    const loss = this.#trouble;
    if (rejoining !== undefined && loss !== undefined) {
      // If this host was fenced off from the device, the volume is reopened only at the next call. Automatic retries
      // would loop, because each new membership would end at its first write.
      if (isDeviceFenced(loss)) {
        this.#trouble = undefined;
        throw loss;
      }
      if (rejoining.isExhausted || (rejoining.isFailureFinal && !rejoining.outlasts(loss))) throw loss;
      await rejoining.pause(loss, signal);
    }
    for (;;) {
      signal.throwIfAborted();
      try {
        const opening = { onLost: (error: Error) => this.#lost(error), signal, ...fsid };
        return await this.#options.open(opening, { waitObserver: this.waits });
      } catch (error) {
        if (rejoining === undefined || !isError(error)) throw error;
        // The very first opening is retried only if the process was evicted during it, as after a pause, and is not a
        // service for which failures are final. Its other failures are usually user errors.
        const isPause = error instanceof EvictedError && !rejoining.isFailureFinal;
        if (!isPause && this.#fsid === undefined) throw error;
        // As a condition, the guard would leave `error` no type in the other branch.
        const isFenced: boolean = isDeviceFenced(error);
        this.#trouble = isFenced ? undefined : error;
        if (!rejoining.outlasts(error)) throw error;
        this.waits?.deviceFailed();
        await rejoining.pause(error, signal);
      }
    }
  }

  #lost(error: Error): void {
    this.#trouble = error;
    this.waits?.deviceFailed();
    this.#options.onLost?.(error);
    if (this.#ending.signal.aborted) return;
    // Closing a lost membership does not fail.
    void (this.#rejoining === undefined ? this.leave() : this.#open());
  }

  async #closeMembership(membership: Membership, options: CloseOptions | undefined): Promise<void> {
    const { close } = this.#options;
    membership.leave();
    try {
      await (close === undefined ? membership.close(options) : close(membership, options));
    } catch (error) {
      // Closing a lost member only rethrows the cause of the loss, and an evicted member has nothing left to close.
      if (!membership.isLost && !(error instanceof EvictedError)) throw error;
    }
    if (membership.isLost) this.#rejoining?.lost(membership.volume.member);
  }
}
