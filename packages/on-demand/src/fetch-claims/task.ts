/* A task is one request to the origin that has to succeed, with the readers that wait for it. It is queued, claimed, resting or idle. */
import type { FetchClaim } from "../protocol/fetch-claim-messages.ts";
import type { WaitCause } from "../protocol/wait-messages.ts";
import type { ByteRange } from "../ranges.ts";
import type { Asker, WantedObject } from "./events.ts";

/** A request that the server holds. */
export interface Waiter extends Asker {
  readonly task: Task;
  /** The byte that it needs; 0 unless the task is a range. */
  readonly offset: number;
  readonly sinceMs: number;
  /** True while the reader may go on with its stale version. */
  hasStale: boolean;
}

/** The member that works on a task. */
export interface Holder {
  readonly rid: bigint;
  readonly claim: FetchClaim;
  readonly stallMs: number;
  readonly isFiller: boolean;
  hasProgress: boolean;
}

/** What a task asks the origin: a range if it has an object, a page if it has `after`, else a version. */
export interface Question {
  readonly name: string;
  readonly after?: string | undefined;
  readonly object?: WantedObject | undefined;
}

/** One task. */
export class Task {
  readonly question: Question;
  /** When its latest claim was granted. The time without a fetcher says nothing about the origin. */
  sinceMs: number;
  readonly waiters: Set<Waiter> = new Set();
  /** Members that asked for it and may fetch it. */
  readonly askers: Set<bigint> = new Set();
  /** Members whose attempt failed. Others are preferred. */
  readonly avoided: Set<bigint> = new Set();
  /** Members that the origin has refused. */
  readonly denied: Set<bigint> = new Set();
  /** The bytes that are not recorded yet, in order. */
  missing: readonly ByteRange[] = [];
  holder: Holder | undefined;
  isResting = false;
  /** True if it is worth an attempt even without a waiter. */
  isAhead = false;
  /** Since the last progress: all failed attempts, those that may not repeat for ever, and fetchers that vanished. */
  failuresCount = 0;
  strikesCount = 0;
  lossesCount = 0;
  cause: WaitCause | undefined;

  constructor(question: Question, now: number) {
    this.question = question;
    this.sinceMs = now;
  }

  /** The length of the first missing run, which is what a claim covers. */
  get nextBytes(): number {
    const [run] = this.missing;
    return run === undefined ? 0 : run.end - run.start;
  }

  /** Forgets all trouble, because some bytes have arrived. */
  progressed(): void {
    this.failuresCount = 0;
    this.strikesCount = 0;
    this.lossesCount = 0;
    this.cause = undefined;
    if (this.holder !== undefined) this.holder.hasProgress = true;
  }

  /** The next attempt, under the number `claim`. */
  toClaim(claim: number): FetchClaim {
    const { name, after, object } = this.question;
    const { failuresCount } = this;
    const [run] = this.missing;
    if (object === undefined || run === undefined) return { claim, name, after, failuresCount };
    const sha256 = this.nextBytes === object.size ? object.sha256 : undefined;
    const range = {
      ...run,
      object: object.id,
      version: object.version,
      sha256,
      isResumed: this.lossesCount > 0,
    };
    return { claim, name, range, failuresCount };
  }
}
