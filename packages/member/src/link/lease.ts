/*
 * A member's lease on its cached locks (G4 and W5 in ARCHITECTURE.md).
 *
 * The lease runs from the request of a renewal, not from the answer. However late the answer arrives, the server had not begun to
 * count the member as silent at the time of the request. A reader checks the lease after it has fetched its data, so that it notices a
 * pause in between. `Clock.elapsed` measures the lease: suspending a machine stops its other clocks, but not the server that reassigns
 * the locks.
 *
 * The server's own member has a shorter lease, so that a successor can break its locks soon (decision 9). The lease becomes
 * short before the first record of the reign is written, whichever server granted it: a successor that adopts this record assumes the
 * short lease. The normal length returns when a later server counts the member in.
 *
 * The short lease is renewed only while it is used, and for one normal lease after that. So it is still valid at the end of a slow
 * read, and an idle server does not read the device to renew it. A member that rests or stands by does the same with the normal lease, later.
 *
 * In the page cache, a read without a lease checks the volume (read-check.ts) (W27). The lease is then renewed only for frequent reads.
 *
 * A member with a deputy has the short lease too, from before a server is told of the deputy until a server has recorded that there is none (G6).
 *
 * Slow renewals stretch both lengths (G5). A stretch counts once a server has recorded it, and ends before a server is told so. At every
 * moment the lease is therefore no longer than the volume says.
 */
import { type Cancel, CancelledError, type Clock, defer, onAbort } from "@holdfast/environment/internal";
import type { Stretcher } from "@holdfast/quorum/internal";
import { ReadCheck, type VolumeCheck } from "./read-check.ts";

/** The number of renewals per lease period, so that one late or lost renewal does no harm. */
const RENEWALS_PER_LEASE = 4;

/**
 * A resting member (one without timers while idle) renews an unused lease for this many milliseconds. A later read
 * waits for one answer of the server.
 */
const UNUSED_MS_MAX = 5000;

/**
 * The most reads waiting for the lease that are woken in one iteration of the event loop. Thousands would together
 * outlast the lease, and all have to retry.
 */
const WOKEN_MAX = 256;

/**
 * How often an idle (resting) member renews a lease that it does not use, while that lease is lengthened because
 * renewals were slow. That is enough for the extra length to shrink twice.
 */
const UNUSED_RENEWALS_MAX = 8;

/** The settings and ports of a {@link Lease}. */
export interface LeaseOptions {
  readonly clock: Clock;
  readonly leaseMs: number;
  /** The length of the lease while this member serves. */
  readonly ownLeaseMs: number;
  /** If true, not only a server's short lease but also the normal lease is renewed only while it is used. */
  readonly rests?: boolean;
  /** Checks the device for an eviction or a later term, so that the rare reads of a resting member need no lease. */
  readonly volumeCheck?: VolumeCheck | undefined;
  /** Requests a renewal. `answered` is called once with the server's answer, however late. */
  readonly ask: (answered: (isGranted: boolean) => void) => void;
  /**
   * Like `ask`, but the server first records by how much this member's leases are lengthened (`stretchMs`), and its
   * {@link Lease.deputy}. Without this callback, a lease is never lengthened.
   */
  readonly askStretch?: (stretchMs: number, answered: (isGranted: boolean) => void) => void;
  /**
   * Computes from the latency of renewals by how much the lease is lengthened (its stretch). Without it, a lease keeps
   * its length.
   */
  readonly stretcher?: Stretcher;
  /** The least time by which the lease is lengthened (its stretch), in milliseconds. Default 0. */
  readonly stretchMsMin?: () => number;
  /** The deputy that the member names when it joins. */
  readonly deputy?: bigint | undefined;
}

/** The lease of one member. */
export class Lease {
  /** True while the member is a standby voter. It then renews its lease only while the lease is in use. */
  isStandingBy = false;
  readonly #options: LeaseOptions;
  readonly #check: ReadCheck | undefined;
  #untilMs: number = Number.NEGATIVE_INFINITY;
  /** The latest term that this member won. The next field is the latest term whose server has accepted this member. */
  #wonTerm = 0n;
  #countedTerm = 0n;
  #cancelTimer: Cancel = () => {};
  #isAsking = false;
  #isCheckDeferred = false;
  #stretchMs = 0;
  #deputy: bigint | undefined;
  /** True while the volume's metadata may still record a deputy for this member. */
  #mayHaveDeputy: boolean;
  /** The pending calls of {@link appoint} that have not been sent to a server yet. */
  readonly #appointments: PromiseWithResolvers<boolean>[] = [];
  /** When the lease was last checked. */
  #usedMs: number = Number.NEGATIVE_INFINITY;
  /** True while renewals are suspended for lack of use. The next read that needs the lease resumes them. */
  #isSuspended = false;
  #unusedRenewalsCount = 0;
  #failure: { readonly error: Error } | undefined;
  readonly #waiters: Set<PromiseWithResolvers<void>> = new Set();

  constructor(options: LeaseOptions) {
    this.#options = options;
    this.#check = options.volumeCheck && new ReadCheck(options.volumeCheck, () => this.#afterCheck());
    this.#deputy = options.deputy;
    this.#mayHaveDeputy = options.deputy !== undefined;
  }

  /** The member of this process that is to act as the server in place of this member. */
  get deputy(): bigint | undefined {
    return this.#deputy;
  }

  /** Names a deputy, or none. Resolves with true when a server has recorded that. */
  appoint(deputy: bigint | undefined): Promise<boolean> {
    if (this.#failure !== undefined) return Promise.resolve(false);
    this.#deputy = deputy;
    this.#mayHaveDeputy ||= deputy !== undefined;
    const recorded = Promise.withResolvers<boolean>();
    this.#appointments.push(recorded);
    this.#renew();
    return recorded.promise;
  }

  /** True while cached locks may be trusted. */
  get isValid(): boolean {
    if (this.#isCheckDeferred) return true;
    const now = this.time();
    this.#usedMs = now;
    this.#check?.count(now);
    const isValid = this.#isRunningAt(now) || this.#passesCheck(now);
    // If renewals were suspended because the lease was unused, this check resumes them. A caller that polls instead of
    // waiting then finds the lease valid later.
    if (this.#isSuspended && this.#isNeededAt(now)) this.#renew();
    return isValid;
  }

  /**
   * Runs synchronous `reads`, and checks the lease only once, after they have fetched all their data (W29). Undefined
   * if that check fails.
   */
  withOneCheck<T>(reads: () => T): T | undefined {
    let result: T;
    this.#isCheckDeferred = true;
    try {
      result = reads();
    } finally {
      this.#isCheckDeferred = false;
    }
    return result !== undefined && this.isValid ? result : undefined;
  }

  /**
   * Shortens the lease when this member has won an election. A successor waits only for the short lease of a server
   * before it breaks this member's locks.
   */
  won(term: bigint): void {
    this.#wonTerm = term;
    this.#untilMs = Math.min(this.#untilMs, this.time() + this.#options.ownLeaseMs + this.#stretchMs);
  }

  /**
   * Reads the clock by which leases are measured, in milliseconds. Where possible, it includes the time for which the
   * machine was suspended.
   */
  time(): number {
    const { clock } = this.#options;
    return clock.elapsed?.() ?? clock.now();
  }

  /**
   * Starts the lease and its renewals, once the server of `term` has accepted this member. The lease runs from
   * `askedMs`, when the accepted request was sent, on the clock of {@link time}.
   */
  countedIn(term: bigint, askedMs: number): void {
    this.#countedTerm = term;
    this.#extend(askedMs);
  }

  /**
   * Resolves when the lease is valid.
   *
   * @throws the error that ended the lease, or {@link CancelledError}.
   */
  async valid(signal?: AbortSignal): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.isValid) return;
    const waiter = Promise.withResolvers<void>();
    using _watch = defer(
      onAbort(signal, () =>
        waiter.reject(new CancelledError("the wait for the lease", { cause: signal?.reason })),
      ),
    );
    this.#waiters.add(waiter);
    using _ = defer(() => this.#waiters.delete(waiter));
    await waiter.promise;
    this.#usedMs = this.time();
  }

  /** Ends the lease for good. */
  end(error: Error): void {
    this.#failure ??= { error };
    this.#untilMs = Number.NEGATIVE_INFINITY;
    this.#cancelTimer();
    this.#isSuspended = false;
    for (const waiter of this.#waiters) waiter.reject(error);
    this.#waiters.clear();
    for (const recorded of this.#appointments.splice(0)) recorded.resolve(false);
  }

  #extend(askedMs: number): void {
    if (this.#failure !== undefined) return;
    this.#untilMs = Math.max(this.#untilMs, askedMs + this.#lengthMs);
    this.#wake();
    this.#renewLater();
  }

  #passesCheck(now: number): boolean {
    return this.#failure === undefined && this.#countedTerm > 0n && this.#check?.passes(now) === true;
  }

  /**
   * Called when an asynchronous check of the device for an eviction has ended. Reads that wait for the lease go on if a
   * synchronous check passes now; otherwise the lease is renewed for them.
   */
  #afterCheck(): void {
    if (this.#waiters.size === 0) return;
    if (this.#check?.keepsWaiting === false && this.#passesCheck(this.time())) this.#wakeSome();
    if (this.#waiters.size > 0) this.#renew();
  }

  #isNeededAt(now: number): boolean {
    const { leaseMs, stretchMsMin, volumeCheck } = this.#options;
    // Reads can check the device instead of holding a lease only while the lease has its normal length. While it is
    // lengthened because renewals are slow, or is to be, it must be renewed: only renewals change its length.
    if (
      this.#check !== undefined &&
      volumeCheck?.isCheap() === true &&
      this.#stretchMs === 0 &&
      (stretchMsMin?.() ?? 0) === 0
    )
      return now - this.#check.leaseWantedMs <= leaseMs;
    return now - this.#usedMs <= (this.#isShort ? leaseMs : UNUSED_MS_MAX);
  }

  #wake(): void {
    if (this.#isRunningAt(this.time())) this.#wakeSome();
  }

  #wakeSome(): void {
    let wokenCount = 0;
    for (const waiter of this.#waiters) {
      if (wokenCount === WOKEN_MAX) return void this.#options.clock.yield().then(() => this.#wake());
      wokenCount += 1;
      this.#waiters.delete(waiter);
      waiter.resolve();
    }
  }

  #isRunningAt(now: number): boolean {
    return now < this.#untilMs;
  }

  get #isShort(): boolean {
    return this.#countedTerm <= this.#wonTerm || this.#mayHaveDeputy;
  }

  get #lengthMs(): number {
    return this.#plainMs + this.#stretchMs;
  }

  /**
   * The lease's length without the extra time for slow renewals. It is the short length once this member has won a
   * term, even if an earlier server granted the lease, since that server is deposed.
   */
  get #plainMs(): number {
    const { leaseMs, ownLeaseMs } = this.#options;
    return this.#isShort ? ownLeaseMs : leaseMs;
  }

  #renewLater(): void {
    const { clock, rests = false } = this.#options;
    if (this.#isAsking) return;
    this.#cancelTimer();
    if (this.#appointments.length > 0) return this.#renew();
    this.#cancelTimer = clock.at(clock.now() + this.#lengthMs / RENEWALS_PER_LEASE, () => {
      const isUnused = !this.#isNeededAt(this.time());
      this.#unusedRenewalsCount = isUnused ? this.#unusedRenewalsCount + 1 : 0;
      // An unused lease is still renewed while it is lengthened, since only renewals can bring it back to its normal
      // length. A resting member stops eventually, because the renewals of many idle volumes would slow each other
      // down.
      const isSettled = this.#stretchMs === 0 || (rests && this.#unusedRenewalsCount > UNUSED_RENEWALS_MAX);
      this.#isSuspended =
        (this.#isShort || rests || this.isStandingBy) && isUnused && isSettled && this.#waiters.size === 0;
      if (!this.#isSuspended) this.#renew();
    });
  }

  #renew(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#isSuspended = false;
    if (this.#restretch()) return;
    const askedMs = this.time();
    this.#options.ask((isGranted) => {
      this.#isAsking = false;
      if (this.#failure !== undefined) return;
      if (isGranted) this.#options.stretcher?.renewed(this.time() - askedMs);
      if (isGranted) this.#extend(askedMs);
      else this.#renewLater();
    });
  }

  /**
   * Asks the server to record a change in how much this member's lease is lengthened, or in which member is its deputy.
   * Returns false if no change is due. The answer does not count as a renewal, because the server may already be
   * waiting out the lease at its former, shorter length.
   */
  #restretch(): boolean {
    const { askStretch, stretchMsMin, stretcher } = this.#options;
    const changedMs = stretcher?.nextStretchMs({
      plainMs: this.#plainMs,
      stretchMs: this.#stretchMs,
      stretchMsMin: stretchMsMin?.(),
    });
    if (askStretch === undefined || (changedMs === undefined && this.#appointments.length === 0))
      return false;
    const wantedMs = changedMs ?? this.#stretchMs;
    const [deputy, appointments] = [this.#deputy, this.#appointments.splice(0)];
    this.#stretchMs = Math.min(this.#stretchMs, wantedMs);
    this.#untilMs = Math.min(this.#untilMs, this.time() + this.#lengthMs);
    askStretch(wantedMs, (isGranted) => {
      this.#isAsking = false;
      for (const recorded of appointments) recorded.resolve(isGranted);
      if (this.#failure !== undefined) return;
      if (isGranted) this.#stretchMs = wantedMs;
      if (isGranted) this.#mayHaveDeputy = (deputy ?? this.#deputy) !== undefined;
      this.#renew();
    });
    return true;
  }
}
