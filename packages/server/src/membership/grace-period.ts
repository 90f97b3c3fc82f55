/*
 * The time in which the recorded members report their locks to a new server (Y7 and Y8 in docs/internals/protocols/recovery.md).
 *
 * It lasts `recoveryMs`. Beyond that it lasts while reports keep arriving: a member that
 * is still missing then may only be queued behind the others. The more members are missing, the longer the pause between reports may be,
 * because all of them search for the server on one device. The period never exceeds `recoveryMaxMs`, and it ends when no member is missing.
 *
 * No member is given up before its own `recoveryMs` has passed, which outlasts its lease from an earlier server (G5).
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { type MemberTiming, recoveryMaxMsOf } from "@holdfast/volume/internal";
import { Deadlines, type Extension } from "./deadlines.ts";

/** Share of `recoveryMs` that remains at least after a report. Prompt reports thus do not prolong the wait for a dead member. */
const EXTENSION_SHARE = 0.5;

/** Each missing member lengthens that remaining time by this share of `recoveryMs`. */
const MEMBER_SHARE = 0.01;

/** Options of {@link GracePeriod}. */
export interface GracePeriodOptions {
  readonly clock: Clock;
  readonly timing: Pick<MemberTiming, "recoveryMs" | "recoveryMaxMs">;
  /** A member's own `recoveryMs`, which holds beyond the server's limit too. */
  readonly recoveryMsOf?: (rid: bigint) => number;
  /** How much longer to wait for a member at the end. */
  readonly extensionMs?: Extension;
  /** Called for each member that is still missing at the end. */
  readonly onMissed: (rid: bigint) => void;
}

/** The grace period of one server. */
export class GracePeriod {
  readonly #options: GracePeriodOptions;
  readonly #extensionMs: number;
  /** The missing members whose deadline has passed. `extensionMs` may still extend their wait. */
  readonly #overdue: Deadlines;
  #missing: Set<bigint> = new Set();
  #beganMs = 0;
  #heardMs = 0;
  #latestEndMs = 0;
  #cancelTimer: Cancel = () => {};

  constructor(options: GracePeriodOptions) {
    this.#options = options;
    this.#extensionMs = options.timing.recoveryMs * EXTENSION_SHARE;
    const miss = (rid: bigint): void => {
      this.#missing.delete(rid);
      options.onMissed(rid);
    };
    this.#overdue = new Deadlines(options.clock, miss, options.extensionMs);
  }

  /** The members whose report is not complete. */
  get missing(): ReadonlySet<bigint> {
    return this.#missing;
  }

  /** Starts the wait for these members. */
  begin(members: readonly bigint[]): void {
    const { clock, timing } = this.#options;
    this.#missing = new Set(members);
    this.#beganMs = clock.now();
    this.#heardMs = this.#beganMs;
    this.#latestEndMs = clock.now() + recoveryMaxMsOf(timing);
    if (members.length > 0) this.#lookAt(clock.now() + timing.recoveryMs);
  }

  /** When a missing member is given up, unless reports prolong the period. */
  dueMsOf(rid: bigint): number {
    return Math.max(this.#ownEndMs(rid), this.#beganMs + this.#options.timing.recoveryMs);
  }

  /** Notes progress of a member's report. */
  heard(rid: bigint): void {
    if (this.#missing.has(rid)) this.#heardMs = this.#options.clock.now();
  }

  /** Stops waiting for a member. */
  remove(rid: bigint): void {
    this.#missing.delete(rid);
    this.#overdue.disarm(rid);
    if (this.#missing.size === 0) this.#cancelTimer();
  }

  /** Stops waiting for all members. */
  close(): void {
    this.#missing.clear();
    this.#overdue.close();
    this.#cancelTimer();
  }

  get #endMs(): number {
    const crowdMs = this.#missing.size * MEMBER_SHARE * this.#options.timing.recoveryMs;
    return Math.min(this.#heardMs + this.#extensionMs + crowdMs, this.#latestEndMs);
  }

  #ownEndMs(rid: bigint): number {
    return this.#beganMs + (this.#options.recoveryMsOf?.(rid) ?? 0);
  }

  #lookAt(dueMs: number): void {
    const { clock } = this.#options;
    this.#cancelTimer = clock.at(dueMs, () => {
      const now = clock.now();
      // A late timer shows that this process stood still. Reports may be waiting unread.
      if (now - dueMs > this.#extensionMs / 2) this.#heardMs = now;
      // Wait in steps, because the deadline moves closer as fewer members are missing.
      if (this.#endMs > dueMs) return this.#lookAt(Math.min(this.#endMs, now + this.#extensionMs));
      for (const rid of this.#missing) if (this.#ownEndMs(rid) <= dueMs) this.#overdue.arm(rid, 0);
      const later = [...this.#missing].filter((rid) => !this.#overdue.isArmed(rid));
      if (later.length > 0) this.#lookAt(Math.min(...later.map((rid) => this.#ownEndMs(rid))));
    });
  }
}
