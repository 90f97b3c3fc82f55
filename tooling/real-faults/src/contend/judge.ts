/*
 * Compares the notes of a contended run with what the volume holds at its end.
 */
import { ACCOUNTS, type Balances, BANKS, tallyKey, type Totals, type Transfer } from "./books.ts";
import { FeedJudge } from "./feed-judge.ts";
import { LeaseJudge } from "./lease-judge.ts";
import type { Activity, Note } from "./notes.ts";

/** The calls of one kind. */
export interface ActivityFigures {
  /** Calls that were answered. */
  calls: number;
  /** The longest call, counted until the kill if its process was killed. */
  longestMs: number;
}

/** The result of a contended run. */
export interface Verdict {
  kills: number;
  serverKills: number;
  /** Writes whose process was killed before the answer, and those of them that took effect. */
  interrupted: number;
  interruptedApplied: number;
  /** How often a process began to follow its server. */
  followings: number;
  /** The longest time in which no process had a write answered. */
  longestPauseMs: number;
  readonly activities: Partial<Record<Activity, ActivityFigures>>;
  /** What is wrong; empty if the run has passed. */
  readonly faults: string[];
}

/** More would say nothing new. */
const FAULTS_MAX = 20;

/** The calls that write, and keep a tally. */
const WRITING: ReadonlySet<Activity> = new Set(["count", "transfer", "watch"]);

/** The calls of one kind by one process. */
interface Calls {
  readonly worker: string;
  readonly activity: Activity;
  answeredCount: number;
  open: Extract<Note, { type: "began" }> | undefined;
}

/** Takes the notes of one run in their order. */
export class Judge {
  readonly #verdict: Verdict = {
    kills: 0,
    serverKills: 0,
    interrupted: 0,
    interruptedApplied: 0,
    followings: 0,
    longestPauseMs: 0,
    activities: {},
    faults: [],
  };
  readonly #calls: Map<string, Calls> = new Map();
  readonly #killedAtMs: Map<string, number> = new Map();
  readonly #balances: Balances = { checking: ACCOUNTS.map(() => 0), savings: ACCOUNTS.map(() => 0) };
  /** The counter is at least this: by the answered increments, and by the reads. */
  readonly #known = { increments: 0, read: 0 };
  /** What was known when the last read of each process began. */
  readonly #floors: Map<string, number> = new Map();
  /** Each is reported once, or its reads would hide all other faults. */
  readonly #staleReaders: Set<string> = new Set();
  readonly #leases: LeaseJudge = new LeaseJudge((text) => this.#fault(text));
  readonly #feed: FeedJudge = new FeedJudge((text) => this.#fault(text));
  #writtenAtMs: number | undefined;
  #holder: string | undefined;
  #token = -1n;

  take(note: Note): void {
    this.#leases.take(note);
    this.#feed.take(note);
    switch (note.type) {
      case "logged":
      case "granted":
      case "using":
      case "still-held":
      case "saw":
        return;
      case "wrong":
        return this.#fault(`${note.worker}: ${note.text}`);
      case "left":
        this.#killedAtMs.set(note.worker, note.atMs);
        return;
      case "began":
        this.#callsOf(note).open = note;
        if (note.activity === "read")
          this.#floors.set(note.worker, Math.max(this.#known.increments, this.#known.read));
        return;
      case "read":
        return this.#read(note.worker, note.counter);
      case "follows":
        this.#verdict.followings += 1;
        return;
      case "ended":
        return this.#ended(this.#callsOf(note), note.atMs);
      case "locked":
        return this.#locked(note.worker, BigInt(note.token));
      case "unlocking":
        if (this.#holder !== note.worker)
          this.#fault(`${note.worker} still ran when its lock was given away`);
        this.#holder = undefined;
        return;
      case "killed":
        this.#killedAtMs.set(note.worker, note.atMs);
        this.#verdict.kills += 1;
        if (note.isServer) this.#verdict.serverKills += 1;
    }
  }

  /** Judges the run; call it once, after the last note. */
  verdict({ counts, balances }: Totals, waitMsMax: number): Verdict {
    let increments = 0;
    for (const [key, calls] of this.#calls) {
      this.#waited(calls, this.#killedAtMs.get(calls.worker) ?? 0);
      const storedCount = counts.get(key) ?? 0;
      if (WRITING.has(calls.activity)) this.#settle(calls, storedCount);
      if (calls.activity === "count") increments += storedCount;
    }
    this.#feed.compare(counts);
    const counter = counts.get("counter") ?? 0;
    if (counter !== increments) this.#fault(`the counter is ${counter} after ${increments} increments`);
    for (const bank of BANKS) {
      const [stored, expected] = [balances[bank].join(), this.#balances[bank].join()];
      if (stored !== expected)
        this.#fault(`the balances of ${bank} are ${stored}, the transfers give ${expected}`);
    }
    for (const [activity, { longestMs }] of Object.entries(this.#verdict.activities))
      if (longestMs > waitMsMax)
        this.#fault(`a call of "${activity}" waited ${longestMs} ms, more than ${waitMsMax}`);
    return this.#verdict;
  }

  #callsOf({ worker, activity }: Pick<Calls, "worker" | "activity">): Calls {
    const key = tallyKey(activity, worker);
    const calls = this.#calls.get(key) ?? { worker, activity, answeredCount: 0, open: undefined };
    this.#calls.set(key, calls);
    return calls;
  }

  #ended(calls: Calls, atMs: number): void {
    this.#waited(calls, atMs).calls += 1;
    this.#apply(calls.open?.transfer);
    calls.answeredCount += 1;
    if (calls.activity === "count") this.#known.increments += 1;
    calls.open = undefined;
    if (!WRITING.has(calls.activity)) return;
    const pauseMs = atMs - (this.#writtenAtMs ?? atMs);
    this.#verdict.longestPauseMs = Math.max(this.#verdict.longestPauseMs, pauseMs);
    this.#writtenAtMs = atMs;
  }

  #waited({ activity, open }: Calls, untilMs: number): ActivityFigures {
    const figures = (this.#verdict.activities[activity] ??= { calls: 0, longestMs: 0 });
    if (open !== undefined) figures.longestMs = Math.max(figures.longestMs, untilMs - open.atMs);
    return figures;
  }

  #read(worker: string, counter: number): void {
    const floor = this.#floors.get(worker) ?? 0;
    if (counter < floor && !this.#staleReaders.has(worker)) {
      this.#staleReaders.add(worker);
      this.#fault(`${worker} read the counter as ${counter} when ${floor} was known`);
    }
    this.#known.read = Math.max(this.#known.read, counter);
  }

  #locked(worker: string, token: bigint): void {
    if (this.#holder !== undefined && !this.#killedAtMs.has(this.#holder))
      this.#fault(`${worker} got the lock while ${this.#holder} held it`);
    if (token <= this.#token) this.#fault(`token ${token} followed token ${this.#token}`);
    this.#holder = worker;
    this.#token = token;
  }

  /** The tally equals the answered calls, or exceeds them by the one that was interrupted. */
  #settle({ worker, activity, answeredCount, open }: Calls, storedCount: number): void {
    if (open !== undefined) this.#verdict.interrupted += 1;
    if (open !== undefined && storedCount === answeredCount + 1) {
      this.#verdict.interruptedApplied += 1;
      this.#apply(open.transfer);
    } else if (storedCount !== answeredCount) {
      this.#fault(
        `${worker} had ${answeredCount} calls of "${activity}" answered, and ${storedCount} took effect`,
      );
    }
  }

  #apply(transfer: Transfer | undefined): void {
    if (transfer === undefined) return;
    const { checking, savings } = this.#balances;
    checking[transfer.checking] = (checking[transfer.checking] ?? 0) - transfer.amount;
    savings[transfer.savings] = (savings[transfer.savings] ?? 0) + transfer.amount;
  }

  #fault(text: string): void {
    if (this.#verdict.faults.length < FAULTS_MAX) this.#verdict.faults.push(text);
  }
}
