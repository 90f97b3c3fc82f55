/*
 * The lease under which a client holds all its named locks (K3 in docs/internals/protocols/named-locks.md).
 *
 * It runs from the request of a renewal, not from the answer. The client gives its locks up a fifth of the lease before a server may free
 * them. A lapse is final: a later answer brings no lock back, and no later report names one. The lease begins with the first acquisition and ends
 * when the client has been idle for a while, so a client that takes no locks sends nothing.
 */
import type { Cancel } from "@holdfast/environment";
import { WaitCycle } from "@holdfast/lock-protocol";
import {
  DEFAULT_LOCK_LEASE_MS,
  LeaseLength,
  NAMED_LOCK_COMMANDS,
  NAMED_LOCK_LIMITS,
  NamesReport,
  type ReportedName,
} from "@holdfast/lock-protocol/stable";
import type { NamedLockClientOptions } from "./named-lock-options.ts";
import { Round } from "./round.ts";

/** The part of the lease in which locks count as held. The rest is for late timers, and for holders to stop. */
const TRUSTED_PART = 0.8;

/** Renewals are frequent, so that most of the lease is left when a server fails. */
const RENEWALS_PER_LEASE = 10;

/** An idle client keeps its lease for this many renewals, because a new lease costs the server a durable write. */
const IDLE_RENEWALS_MAX = 30;

/** The acquisitions that depend on a lease. */
export interface LeaseHolder {
  /** True if nothing is held or wanted. */
  isIdle(): boolean;
  held(): readonly ReportedName[];
  /** The server takes acquisitions now, and knows none that waited before. */
  onReported(round: Round): void;
  /** The server gives no lease. */
  onRefused(refusal: number): void;
  onRenewed(suspected: WaitCycle): void;
  /** All locks are lost. */
  onLapse(): void;
}

/** When a renewal was asked for, and the length of the lease then. */
interface Asked {
  readonly askedMs: number;
  readonly leaseMs: number;
}

/** The lease of one client. */
export class LockLease {
  /** Its usual length, in milliseconds. */
  readonly lengthMs: number;
  readonly #options: NamedLockClientOptions;
  readonly #holder: LeaseHolder;
  /** What is added to its length. It is never more than the server has recorded (K14). */
  #stretchMs = 0;
  /** The round in which a request for another length is unanswered, or was refused. */
  #resizingRound: Round | undefined;
  #term = 0n;
  #round: Round | undefined;
  /** "unused": no server has heard of this client. "resting": after a lapse, while holders stop. */
  #state: "unused" | "idle" | "wanted" | "resting" | "stopped" = "unused";
  /** Infinity without a lease. */
  #lapseMs = Infinity;
  #idleRenewals = 0;
  #cancelRenewal: Cancel = () => {};
  #cancelWatch: Cancel = () => {};

  constructor(options: NamedLockClientOptions, holder: LeaseHolder) {
    this.lengthMs = options.leaseMs ?? DEFAULT_LOCK_LEASE_MS;
    this.#options = options;
    this.#holder = holder;
  }

  /** The current round, if a lease runs or is asked for. */
  get round(): Round | undefined {
    return this.#state === "wanted" ? this.#round : undefined;
  }

  /** False until the first call of {@link meet}. No request leaves before it. */
  get hasMetServer(): boolean {
    return this.#term > 0n;
  }

  /** Asks for a lease unless one runs. */
  want(): void {
    this.#idleRenewals = 0;
    if (this.#state === "unused" || this.#state === "idle") this.#beginRound();
  }

  /** Reports to a new server. An idle client does so too, because its last lease may still be recorded. */
  meet(term: bigint): void {
    if (term <= this.#term) return;
    this.#term = term;
    this.reportAgain();
  }

  /**
   * Turns to a server of an earlier term, unless a lease runs. A volume that was put back from a copy has such terms. A superseded server
   * does no harm here: it confirms no lease (K4).
   */
  meetEarlier(term: bigint): boolean {
    this.check();
    if (this.#lapseMs !== Infinity) return false;
    this.#term = term;
    this.reportAgain();
    return true;
  }

  /** Abandons the unanswered requests, and reports what is held. */
  reportAgain(): void {
    this.check();
    if (this.#state === "wanted" || this.#state === "idle") this.#beginRound();
  }

  /** Lets the lease lapse if its time is over. False if it did so now. */
  check(): boolean {
    if (this.#time() < this.#lapseMs) return true;
    this.#lapse();
    return false;
  }

  /** Stops for good. Returns the report that ends the lease at the server, if there may be one. */
  stop(): Uint8Array | undefined {
    const isKnown = this.#term > 0n && (this.#state === "wanted" || this.#state === "resting");
    this.#state = "stopped";
    this.#endRound();
    this.#endLease();
    return isKnown ? this.#encodeReport([], 0) : undefined;
  }

  #beginRound(): void {
    this.#endRound();
    this.#state = this.#holder.isIdle() ? "idle" : "wanted";
    if (this.#term === 0n) return;
    const round = new Round(this.#options, () => this.#lapse());
    this.#round = round;
    if (this.#state === "wanted") return this.#report(round, this.#holder.held(), 0);
    this.#endLease();
    // If this report fails, the lease expires at the server.
    round.call(NAMED_LOCK_COMMANDS.reportNames, this.#encodeReport([], 0), () => {});
  }

  #report(round: Round, held: readonly ReportedName[], from: number): void {
    const asked = this.#ask();
    const next = from + NAMED_LOCK_LIMITS.reported;
    round.insist(NAMED_LOCK_COMMANDS.reportNames, this.#encodeReport(held, from), (error) => {
      if (error !== 0) {
        this.#holder.onRefused(error);
        return this.#lapse();
      }
      if (next < held.length) return this.#report(round, held, next);
      if (!this.#extend(round, asked)) return;
      round.reported();
      this.#holder.onReported(round);
    });
  }

  #encodeReport(held: readonly ReportedName[], from: number): Uint8Array {
    const next = from + NAMED_LOCK_LIMITS.reported;
    return NamesReport.encode({
      term: this.#term,
      member: this.#options.name ?? "a client",
      leaseMs: this.#state === "wanted" ? this.#stretchedMs : 0,
      held: held.slice(from, next),
      isFirst: from === 0,
      isLast: next >= held.length,
    });
  }

  get #stretchedMs(): number {
    return this.lengthMs + this.#stretchMs;
  }

  #ask(): Asked {
    return { askedMs: this.#time(), leaseMs: this.#stretchedMs };
  }

  #renew(round: Round): void {
    if (!this.check()) return;
    this.#idleRenewals = this.#holder.isIdle() ? this.#idleRenewals + 1 : 0;
    if (this.#idleRenewals > IDLE_RENEWALS_MAX) return this.#beginRound();
    // Not at the answer: after a long turn, more of them may follow before any answer is read.
    this.#resize(round);
    if (this.#round !== round) return;
    const asked = this.#ask();
    round.insist(NAMED_LOCK_COMMANDS.renewNames, new Uint8Array(0), (error, body) => {
      if (error !== 0) return this.#lapse();
      this.#options.stretcher?.renewed(this.#time() - asked.askedMs);
      if (this.#extend(round, asked)) this.#holder.onRenewed(WaitCycle.decode(body));
    });
  }

  /** Asks for another length if one is due. Renewals go on beside that: the record needs the device, and they do not (K12). */
  #resize(round: Round): void {
    if (this.#resizingRound === round) return;
    const lease = { plainMs: this.lengthMs, stretchMs: this.#stretchMs, outlastsServer: true };
    const stretchMs = this.#options.stretcher?.nextStretchMs(lease);
    if (stretchMs === undefined) return;
    const [askedMs, leaseMs] = [this.#time(), this.lengthMs + stretchMs];
    this.#resizingRound = round;
    this.#stretchMs = Math.min(this.#stretchMs, stretchMs);
    this.#lapseMs = Math.min(this.#lapseMs, askedMs + TRUSTED_PART * leaseMs);
    if (!this.#watch()) return;
    round.insist(NAMED_LOCK_COMMANDS.resizeLease, LeaseLength.encode({ leaseMs }), (error) => {
      if (error !== 0) return;
      this.#resizingRound = undefined;
      this.#stretchMs = stretchMs;
      this.#trust({ askedMs, leaseMs });
    });
  }

  /** Moves the end of the lease. False if the answer came too late. */
  #trust({ askedMs, leaseMs }: Asked): boolean {
    if (!this.check()) return false;
    const beforeMs = this.#lapseMs === Infinity ? -Infinity : this.#lapseMs;
    const untilMs = Math.max(beforeMs, askedMs + TRUSTED_PART * leaseMs);
    // The lease may have become shorter.
    this.#lapseMs = Math.min(untilMs, this.#time() + TRUSTED_PART * this.#stretchedMs);
    return this.#watch();
  }

  /** The same, and the next renewal follows. */
  #extend(round: Round, asked: Asked): boolean {
    if (!this.#trust(asked)) return false;
    const { clock } = this.#options;
    // After a slow answer the next renewal leaves at once. A timer would cost a busy process another turn.
    const now = this.#time();
    const dueMs = Math.max(now, asked.askedMs + this.lengthMs / RENEWALS_PER_LEASE);
    if (dueMs > now) this.#cancelRenewal = clock.at(clock.now() + (dueMs - now), () => this.#renew(round));
    else void Promise.resolve().then(() => this.#round === round && this.#renew(round));
    return true;
  }

  /** Checks the lease now and at its end. */
  #watch(): boolean {
    if (!this.check()) return false;
    const { clock } = this.#options;
    this.#cancelWatch();
    this.#cancelWatch = clock.at(clock.now() + Math.max(1, this.#lapseMs - this.#time()), () =>
      this.#watch(),
    );
    return true;
  }

  /** The next report frees the lost locks, so it waits until their holders have had their time to stop. */
  #lapse(): void {
    const { clock } = this.#options;
    const lateMs = Math.max(0, this.#time() - this.#lapseMs);
    const restMs = Math.max(0, (1 - TRUSTED_PART) * this.lengthMs - lateMs);
    this.#state = "resting";
    this.#endRound();
    this.#endLease();
    this.#cancelRenewal = clock.at(clock.now() + restMs, () => this.#beginRound());
    this.#holder.onLapse();
  }

  #endRound(): void {
    this.#cancelRenewal();
    this.#round?.end();
    this.#round = undefined;
  }

  #endLease(): void {
    this.#cancelWatch();
    this.#lapseMs = Infinity;
    this.#stretchMs = 0;
  }

  /** Includes the time in which the machine was suspended: the server's clock went on. */
  #time(): number {
    const { clock } = this.#options;
    return clock.elapsed?.() ?? clock.now();
  }
}
