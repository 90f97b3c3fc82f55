/* Tracks one handle of `open`: its calls in progress, and the resources that end when it closes. */
import { type Cancel, cancellable, onAbort, withAnySignal } from "@holdfast/environment/internal";
import { type CloseOptions, ReadOnlyError } from "@holdfast/member";
import { type ItemOwner, WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import { refusalInMigration } from "@holdfast/mistakes";
import { ClosedError } from "@holdfast/volume";
import type { Caller, Lasting, Membership, VolumePort } from "@holdfast/volume-node";
import { Shutdown } from "../queue/shutdown.ts";
import type { SharedVolume } from "../opening/shared-volume.ts";

/** Closes a resource of a handle. */
export type Closer = () => Promise<void> | void;

/** Stops a leader. `impatience` aborts if the handle closes without waiting for it. */
export type LeaderStopper = (impatience: AbortSignal) => Promise<void>;

/** The lifecycle of one handle. */
export class Scope implements Caller {
  readonly shared: SharedVolume;
  readonly isReadOnly: boolean;
  /** The parent of all that the handle opens. A handle that only reads goes on in a database that has ended. */
  readonly volume: Lasting<VolumePort>;
  readonly #leaders: Set<LeaderStopper> = new Set();
  readonly #watches: Set<Closer> = new Set();
  readonly #holdings: Set<Closer> = new Set();
  readonly #waits: AbortController = new AbortController();
  #owner: { readonly value: ItemOwner; readonly membership: Membership } | undefined;
  #shutdown: Shutdown | undefined;
  #isClosing = false;
  #isClosed = false;
  #callsCount = 0;
  #steps: Scope | undefined;
  #drained: PromiseWithResolvers<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(shared: SharedVolume, { readOnly = false }: { readonly readOnly?: boolean } = {}) {
    this.shared = shared;
    this.isReadOnly = readOnly;
    this.volume = readOnly ? shared.lasting : shared.tenure;
  }

  /** True once `close` was called. */
  get isClosing(): boolean {
    return this.#isClosing;
  }

  /** True once the handle takes no calls. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The scope for the later steps of pending calls. It closes only when `close` no longer waits for them. */
  get steps(): Scope {
    if (this.#steps !== undefined) return this.#steps;
    const steps = new Scope(this.shared, { readOnly: this.isReadOnly });
    return (this.#steps = steps.#steps = steps);
  }

  /** @throws {@link ClosedError} once the handle takes no calls. */
  check(): void {
    if (this.isClosed) throw new ClosedError();
  }

  /** Runs a call that `close` waits for, and that has this weight among the pending calls. */
  async call<R>(work: () => Promise<R>, weight: number = WEIGHTS.usual): Promise<R> {
    this.begin(weight);
    try {
      return await work();
    } finally {
      this.end(weight);
    }
  }

  /** @throws {@link ReadOnlyError} */
  checkWritable(): void {
    if (this.isReadOnly) throw new ReadOnlyError();
  }

  /** The same as {@link call} for a change, which a read-only handle refuses, and so does the function of a migration. */
  write<R>(work: () => Promise<R>, weight?: number): Promise<R> {
    const refusal = this.isReadOnly ? new ReadOnlyError() : refusalInMigration();
    return refusal === undefined ? this.call(work, weight) : Promise.reject(refusal);
  }

  /**
   * Counts the start of a call, for hot paths that avoid the extra promise of {@link call}.
   * @throws {@link ClosedError}
   */
  begin(weight: number = WEIGHTS.light): void {
    this.check();
    this.#callsCount += 1;
    this.shared.callsCount += 1;
    pendingCalls.weight += weight;
  }

  /** Counts the end of a call that {@link begin} has started. */
  end(weight: number = WEIGHTS.light): void {
    this.#callsCount -= 1;
    this.shared.callsCount -= 1;
    pendingCalls.weight -= weight;
    if (this.#callsCount === 0) this.#drained?.resolve();
  }

  /** Runs an unbounded wait, which `close` ends with {@link ClosedError}. */
  wait<R>(signal: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<R>): Promise<R> {
    return this.call(() =>
      withAnySignal([signal, this.#waits.signal], work).catch((error: unknown) => {
        this.check();
        throw error;
      }),
    );
  }

  /**
   * The registry that closes this handle's queue workers, event streams and waits for jobs. `close` runs it first,
   * while calls are still accepted.
   */
  get shutdown(): Shutdown {
    return (this.#shutdown ??= new Shutdown());
  }

  /** Registers a leader's function. It is stopped together with the workers, and its calls are accepted until it has ended. */
  addLeader(stop: LeaderStopper): Cancel {
    this.#leaders.add(stop);
    return () => void this.#leaders.delete(stop);
  }

  /** Registers a watch. It is closed before `close` waits for leaders, because a leader may be iterating over it. */
  addWatch(close: Closer): Cancel {
    this.#watches.add(close);
    return () => void this.#watches.delete(close);
  }

  /** Registers a lock or an open object. It is closed after the last call. */
  addHolding(close: Closer): Cancel {
    this.#holdings.add(close);
    return () => void this.#holdings.delete(close);
  }

  /** The owner of this handle's ephemeral items. */
  ownerIn(membership: Membership): ItemOwner {
    if (this.#owner?.membership.volume !== membership.volume)
      this.#owner = { value: membership.volume.joined().itemOwner(), membership };
    return this.#owner.value;
  }

  async endEphemeralItems(): Promise<void> {
    const owner = this.#owner;
    if (owner === undefined || owner.membership.volume.hasEnded) return;
    await owner.value.close().catch(async (error: unknown) => {
      if (!(await owner.membership.isLostWith(error))) throw error;
    });
  }

  /**
   * Closes the handle. Idempotent. When `signal` aborts, running jobs return to their queues. If it is the first call's
   * signal, closing also stops waiting for anything else.
   */
  close(options: CloseOptions): Promise<void> {
    this.#shutdown?.listeners.excuseCaller();
    const close = (signal: AbortSignal | undefined): Promise<void> => this.#close({ signal });
    if (this.#closing === undefined)
      return (this.#closing =
        this.shared.lasting.waits?.limitClosing(options.signal, close) ?? close(options.signal));
    return this.#closing.finally(onAbort(options.signal, () => void this.#shutdown?.giveBack()));
  }

  async #close(options: CloseOptions): Promise<void> {
    const release = this.shared.lasting.hold();
    this.#isClosing = true;
    try {
      // Stopping the leaders is deferred by a microtask, so that `#closing` is already set if a leader's abort listener
      // calls `close` again.
      const finished = this.#leaders.size > 0 ? Promise.resolve().then(() => this.#finish()) : this.#finish();
      await cancellable(finished, options.signal, "closing");
    } finally {
      if (this.#shutdown?.isNeeded === true) await this.#shutdown.giveBack();
      // Watches that are still open are closed even if closing the handle has failed, so that the program's loops over
      // them end without an error.
      if (this.#watches.size > 0) await closeAll(this.#watches);
      this.#refuseCalls();
      this.steps.#isClosed = true;
      await this.shared.release(options).finally(release);
    }
  }

  #refuseCalls(): void {
    this.#isClosed = true;
    this.#shutdown?.interruptAll();
    this.#waits.abort(new ClosedError());
  }

  async #finish(): Promise<void> {
    const leaders = Array.from(this.#leaders, (stop) => stop(this.#waits.signal));
    if (this.#shutdown?.isNeeded === true) await this.#shutdown.run();
    if (leaders.length > 0) await Promise.all([closeAll(this.#watches), ...leaders]);
    this.#refuseCalls();
    if (this.#callsCount > 0) await (this.#drained = Promise.withResolvers()).promise;
    await closeAll([...this.#watches, ...this.#holdings]);
    if (this.#owner !== undefined) await this.endEphemeralItems();
  }
}

async function closeAll(closers: Iterable<Closer>): Promise<void> {
  await Promise.all(Array.from(closers, async (close) => await close()));
}
