/*
 * A won term. Commits run one at a time. One check serves all callers that asked before it began.
 *
 * The first error is final: every later call fails with it, and nothing more is written. A device timeout is such an error, even if the
 * device completes the request later.
 */
import { invariant } from "@holdfast/environment";
import { countIds } from "../block-reading.ts";
import { Check } from "../check.ts";
import type { CommitRecord } from "../commit-record.ts";
import { Commit, type CommitOutcome } from "../commit.ts";
import { DEFAULT_QUORUM_TIMING } from "../quorum-timing.ts";
import { DeposedError, DeviceStalledError, type RecordWriteError } from "../errors.ts";
import type { Leadership } from "../leadership.ts";
import type { QuorumRegion } from "../region.ts";
import { type IoPorts, driveToOutcome, runCheck, runReading } from "./block-io.ts";
import { type TermLimits, withExtents } from "../term-limits.ts";
import { TermRecordReading } from "../term-record.ts";
import { unlessStalled } from "./stall.ts";

export type { Leadership };

/** Settings of a won term. */
export interface LeadershipOptions {
  readonly region: QuorumRegion;
  readonly rid: bigint;
  readonly term: bigint;
  readonly adopted: CommitRecord;
  /** A commit or check that takes more milliseconds ends the leadership. The default is in `DEFAULT_QUORUM_TIMING`. */
  readonly deviceStallMs?: number;
  /** The same limit, extended for the device's latency. Called while a commit or a check is waiting. */
  readonly longerStallMs?: () => number;
}

/** Starts the leadership of a term that an election has won. */
export function startLeadership(options: LeadershipOptions, ports: IoPorts): Leadership {
  return new LeadershipDriver(options, ports);
}

type LeadershipEnd = DeposedError | RecordWriteError | DeviceStalledError;

class LeadershipDriver implements Leadership {
  readonly term: bigint;
  readonly adopted: CommitRecord;
  readonly #options: LeadershipOptions;
  readonly #ports: IoPorts;
  readonly #commit: Commit;
  #terms: TermLimits | undefined;
  /** The term limits in the newest record, which may still be in flight. */
  #recordedTerms: TermLimits | undefined;
  #isCommitting = false;
  #committedSeq: bigint | undefined;
  /** The commit under way, or the last one; its writes may outlast the wait for it. */
  #writing: Promise<CommitOutcome | undefined> = Promise.resolve(undefined);
  #isSignedOut = false;
  #end: LeadershipEnd | undefined;
  /** The check that has not begun yet, and the one before it. */
  #nextCheck: Promise<void> | undefined;
  #lastCheck: Promise<unknown> = Promise.resolve();

  constructor(options: LeadershipOptions, ports: IoPorts) {
    this.#options = options;
    this.#ports = ports;
    this.term = options.term;
    this.adopted = options.adopted;
    this.#terms = options.adopted.terms;
    this.#recordedTerms = this.#terms;
    this.#commit = new Commit({ ...options, terms: this.#terms });
  }

  get terms(): TermLimits | undefined {
    return this.#terms;
  }

  get hasNews(): boolean {
    return this.#terms !== this.#recordedTerms;
  }

  get settledSeq(): bigint | undefined {
    return this.#isCommitting || this.#end !== undefined ? undefined : this.#committedSeq;
  }

  limit(terms: TermLimits): void {
    this.#terms = terms;
  }

  async commit(payload: Uint8Array, address: string): Promise<bigint> {
    this.#throwIfOver();
    invariant(!this.#isCommitting, "one record is in flight at a time");
    const first = this.#commit.handle({ type: "commit", payload, address, terms: this.#terms });
    this.#recordedTerms = this.#terms;
    this.#isCommitting = true;
    const beforeWrite = (): void => this.#throwIfOver();
    const written = driveToOutcome<CommitOutcome>(this.#commit, { first, beforeWrite }, this.#ports);
    this.#writing = written.catch(() => undefined);
    const outcome = await this.#inTime(written);
    this.#isCommitting = false;
    switch (outcome.type) {
      case "committed":
        this.#committedSeq = outcome.seq;
        return outcome.seq;
      case "deposed":
        throw this.#finish(new DeposedError(this.term, outcome.by));
      case "failed":
        throw this.#finish(outcome.error);
      case "signed-out":
        invariant(false, "a commit does not sign out");
    }
  }

  check(): Promise<void> {
    if (this.#nextCheck === undefined) {
      const begin = (): Promise<void> => {
        this.#nextCheck = undefined;
        return this.#readCheck();
      };
      this.#nextCheck = this.#lastCheck.then(begin, begin);
      this.#lastCheck = this.#nextCheck;
    }
    return this.#nextCheck;
  }

  async signOut(): Promise<void> {
    if (!(this.#end instanceof DeposedError) || this.#isSignedOut) return;
    this.#isSignedOut = true;
    if ((await this.#writing)?.type === "failed" || !(await this.#isStillNamed())) return;
    const first = this.#commit.handle({ type: "sign-out" });
    const outcome = await driveToOutcome<CommitOutcome>(this.#commit, { first }, this.#ports);
    if (outcome.type === "failed") throw outcome.error;
  }

  /** If the device was formatted meanwhile, these blocks hold other records. */
  async #isStillNamed(): Promise<boolean> {
    const { region, rid } = this.#options;
    const reading = new TermRecordReading(withExtents(region, this.#terms), countIds(), this.term);
    await runReading(reading, this.#ports);
    return reading.record?.writer === rid;
  }

  async #readCheck(): Promise<void> {
    this.#throwIfOver();
    const { region, term } = this.#options;
    const check = new Check({ region, term, terms: this.#recordedTerms }, countIds());
    const outcome = await this.#inTime(runCheck(check, this.#ports));
    this.#throwIfOver();
    if (outcome.type === "deposed") throw this.#finish(new DeposedError(term, outcome.by));
  }

  #throwIfOver(): void {
    if (this.#end !== undefined) throw this.#end;
  }

  #inTime<T>(task: Promise<T>): Promise<T> {
    const { deviceStallMs: limitMs = DEFAULT_QUORUM_TIMING.deviceStallMs } = this.#options;
    const longerLimitMs = this.#options.longerStallMs;
    const onStall = (): Error =>
      this.#finish(new DeviceStalledError(this.term, Math.max(limitMs, Math.round(longerLimitMs?.() ?? 0))));
    return unlessStalled(task, { limitMs, longerLimitMs, clock: this.#ports.clock, onStall });
  }

  #finish(error: LeadershipEnd): Error {
    this.#end ??= error;
    return this.#end;
  }
}
