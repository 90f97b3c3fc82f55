/*
 * The claims of one cache: which member fetches what, and which readers wait for it (docs/internals/protocols/objects.md).
 *
 * Only a commit of its bytes fulfils the wait for a range, never the word of a fetcher (P2).
 * Every claim ends, by a report, by the loss of its member or by its deadline, and its task is then planned again (P3).
 * The loss of a fetcher fails no reader (P4).
 * A report counts only if its sender still holds the claim (P5).
 * A stale version is never the answer to the origin's refusal (P10).
 *
 * A claim saves work and protects nothing: bytes that are fetched twice are recorded once. So nothing here is durable.
 */
import type { CacheTrouble } from "@holdfast/object-store";
import type { FetchClaim } from "../protocol/fetch-claim-messages.ts";
import { type CacheActivity, TROUBLES_MAX } from "../protocol/status-messages.ts";
import type { FetchFailure, WaitCause, WaitReply } from "../protocol/wait-messages.ts";
import { type ByteRange, holdsByte, rangesWithout } from "../ranges.ts";
import type { Asker, FetchClaimEnd, FetchClaimsEffect, FetchClaimsEvent, RangeWanted } from "./events.ts";
import { FetchPace } from "./pace.ts";
import { type Choice, Scheduler } from "./scheduler.ts";
import { TaskTable } from "./task-table.ts";
import { type Holder, Task, type Waiter } from "./task.ts";
import { Timers } from "./timers.ts";

/** A request is held for as long as its reader has waited, within these bounds. Then the reader learns why it waits. */
const HOLD_MIN_MS = 1000;
const HOLD_MAX_MS = 30_000;

/** How long the readers of a stale version wait for the origin's word. */
const STALE_PATIENCE_MS = 3000;

/** How long a task without waiters keeps its history. Its readers are usually just asking again. */
const LINGER_MS = 10_000;

/** The same for a question that the origin failed to answer. While that is remembered, readers get a stale version without waiting. */
const FAILURE_LINGER_MS = 1000;

/** With more tasks than this, no prefetch is planned. */
const PREFETCH_TASKS_MAX = 4096;

/** Wrong digests, failed writes or full volumes in a row after which readers fail. */
const STRIKES_MAX = 3;

/** Lost fetchers in a row after which a task is reported as poison. */
const POISON_LOSSES = 6;

const EVERYTHING: ByteRange = { start: 0, end: Infinity };

/** The claims of one cache at one server. */
export class Claims {
  readonly #tasks: TaskTable = new TaskTable();
  readonly #pace: FetchPace = new FetchPace();
  readonly #scheduler: Scheduler = new Scheduler(this.#pace);
  readonly #timers: Timers<Task | Waiter> = new Timers();
  readonly #waiters: Map<string, Waiter> = new Map();
  readonly #claims: Map<number, Task> = new Map();
  readonly #counts = { fetchedBytes: 0, retriesCount: 0, takeOversCount: 0 };
  #effects: FetchClaimsEffect[] = [];
  #lastClaim = 0;
  #expectsFiller = false;
  #now = 0;

  /** When the driver must send the next `tick`. */
  get deadline(): number {
    return Math.min(this.#timers.deadline, this.#scheduler.deadline);
  }

  /** Bytes that the present claims are going to add. */
  get claimedBytes(): number {
    return this.#scheduler.claimedBytes;
  }

  /** The number of questions and pieces that are being tracked. It returns to 0 when nothing is wanted. */
  get tasksCount(): number {
    return this.#tasks.all.size;
  }

  /** A claim, if this member holds it. */
  held(rid: bigint, claim: number): FetchClaim | undefined {
    return this.#heldBy(rid, claim)?.holder.claim;
  }

  /** Like {@link held}, without the bytes that have been recorded since the grant. */
  remaining(rid: bigint, claim: number): FetchClaim | undefined {
    return this.#heldBy(rid, claim)?.task.toClaim(claim);
  }

  /** True if this member's failure means that the origin refuses the object. Where fillers have the credentials, others may just lack them. */
  isRefusal(rid: bigint, { kind, isAnswer }: FetchFailure): boolean {
    if (kind !== "denied") return kind === "invalid";
    const { fillers } = this.#scheduler;
    return fillers.size > 0 ? fillers.has(rid) : !this.#expectsFiller || isAnswer === true;
  }

  /** The current activity of the cache. */
  activity(now: number): Omit<CacheActivity, "evictedBytes" | "damagedCount"> {
    const waiters = [...this.#waiters.values()].toSorted((a, b) => a.sinceMs - b.sinceMs);
    const troubles = new Map<string, CacheTrouble>();
    for (const { name, task, sinceMs } of waiters) {
      if (troubles.size === TROUBLES_MAX) break;
      const cause = this.#causeOf(task, now);
      if (cause.reason !== "busy" && !troubles.has(name))
        troubles.set(name, { name, ...cause, forMs: Math.round(now - sinceMs) });
    }
    return {
      ...this.#counts,
      fillersCount: this.#scheduler.fillers.size,
      fetchingCount: this.#claims.size,
      waitingCount: waiters.length,
      oldestWaitMs: Math.round(now - (waiters[0]?.sinceMs ?? now)),
      troubles: [...troubles.values()],
    };
  }

  /** Takes one event, and returns its effects in order. */
  handle(event: FetchClaimsEvent, now: number): readonly FetchClaimsEffect[] {
    this.#now = now;
    this.#effects = [];
    this.#apply(event);
    for (let choice = this.#scheduler.next(now); choice !== undefined; choice = this.#scheduler.next(now))
      this.#grant(choice);
    return this.#effects;
  }

  #apply(event: FetchClaimsEvent): void {
    switch (event.type) {
      case "range-wanted":
        return this.#wantRange(event);
      case "name-wanted":
        return this.#wantName(event);
      case "page-wanted": {
        const task = this.#tasks.ask({ name: event.asker.name, after: event.after }, this.#now);
        return this.#hold(event.asker, { task, offset: 0, hasStale: false });
      }
      case "withdrawn":
        return this.#withdraw(event);
      case "offered":
        if (event.role === "none") return this.#dismiss(event.rid, "returned");
        if (this.#scheduler.enrol(event.rid, event.role, event.stallMs)) this.#planAll();
        return;
      case "renewed": {
        const held = this.#heldBy(event.rid, event.claim);
        if (held !== undefined) this.#timers.set(held.task, this.#now + held.holder.stallMs);
        return;
      }
      case "committing": {
        const held = this.#heldBy(event.rid, event.claim);
        if (held !== undefined) this.#scheduler.release(held.task);
        return;
      }
      case "reported":
        return this.#report(event);
      case "recorded":
        return this.#record(event.object, event.range);
      case "object-dropped":
        return this.#failObject(event.object, { kind: "gone", message: "was dropped" });
      case "disconnected":
        return this.#dismiss(event.rid, "lost");
      case "configured":
        this.#scheduler.capacityBytes = event.capacityBytes;
        this.#expectsFiller = event.expectsFiller;
        return;
      case "tick":
        for (const due of this.#timers.due(this.#now)) {
          if (due instanceof Task) this.#expire(due);
          else this.#putOff(due);
        }
    }
  }

  #wantRange(wanted: RangeWanted): void {
    const { asker, object, offset, plan } = wanted;
    const gap = asker.ticket === 0 ? undefined : wanted.gaps.find((range) => holdsByte(range, offset));
    const needed =
      gap === undefined ? [] : [{ ...gap, end: Math.min(gap.end, plan.start + plan.leastBytes) }];
    this.#tasks.cover(this.tasksCount < PREFETCH_TASKS_MAX ? wanted : { ...wanted, gaps: needed }, this.#now);
    const [task] = this.#tasks.lacking(object.id, { start: offset, end: offset + 1 });
    if (gap !== undefined && task !== undefined) this.#hold(asker, { task, offset, hasStale: false });
    else if (asker.ticket !== 0)
      this.#effects.push({ type: "answer", rid: asker.rid, ticket: asker.ticket, reply: {} });
    for (const ahead of this.#tasks.lacking(object.id, plan)) {
      if (asker.mayFetch) ahead.askers.add(asker.rid);
      this.#plan(ahead);
    }
  }

  #wantName({ asker, hasStale }: { readonly asker: Asker; readonly hasStale: boolean }): void {
    const task = this.#tasks.ask({ name: asker.name }, this.#now);
    // The origin is asked even if this reader goes on with the stale version.
    task.isAhead ||= hasStale;
    this.#hold(asker, { task, offset: 0, hasStale });
    // Once the origin is silent, a reader of many names does not wait anew for each.
    const witnesses = this.#pace.isSilent ? [...this.#claims.values()] : [task];
    const isSlow = witnesses.some(
      ({ holder, sinceMs }) => holder !== undefined && this.#now - sinceMs >= STALE_PATIENCE_MS,
    );
    if (hasStale && (isSlow || this.#causeOf(task, this.#now).reason !== "busy")) this.#serveStale(task);
  }

  #hold(asker: Asker, wish: Pick<Waiter, "task" | "offset" | "hasStale">): void {
    const waiter = { ...asker, ...wish, sinceMs: this.#now - asker.waitedMs };
    const holdMs = Math.min(HOLD_MAX_MS, Math.max(HOLD_MIN_MS, asker.waitedMs));
    this.#waiters.set(askerKey(asker), waiter);
    this.#timers.set(waiter, this.#now + (wish.hasStale ? STALE_PATIENCE_MS : holdMs));
    wish.task.waiters.add(waiter);
    if (asker.mayFetch) wish.task.askers.add(asker.rid);
    this.#plan(wish.task);
    if (wish.task.isResting) this.#tellOutage(wish.task);
  }

  #answer(waiter: Waiter, reply: WaitReply): void {
    this.#waiters.delete(askerKey(waiter));
    this.#timers.clear(waiter);
    waiter.task.waiters.delete(waiter);
    this.#effects.push({ type: "answer", rid: waiter.rid, ticket: waiter.ticket, reply });
  }

  /** Answers before the task is done: the reader uses its stale version, or asks again. */
  #putOff(waiter: Waiter): void {
    const { task } = waiter;
    this.#answer(waiter, waiter.hasStale ? {} : this.#excuseFor(waiter));
    if (task.waiters.size > 0 || task.holder !== undefined || task.isResting) return;
    // The task keeps its place in the queues while the reader asks again.
    this.#timers.set(task, this.#now + LINGER_MS);
  }

  /** A cache that is merely busy has no outage: its origin would give a better answer than any fallback. */
  #excuseFor({ task, hasFallback }: Waiter): WaitReply {
    const cause = this.#causeOf(task, this.#now);
    if (hasFallback !== true) return { cause };
    if (cause.reason !== "busy") return { outage: cause };
    if (task.holder !== undefined) this.#pace.unanswered(this.#now - task.sinceMs);
    return this.#pace.isSilent
      ? { outage: { reason: "origin", message: "the origin does not answer" } }
      : { cause };
  }

  /** After a single failure, readers with a fallback wait for the end of their hold: the next attempt usually succeeds. */
  #tellOutage(task: Task): void {
    if (!this.#pace.isFailing) return;
    for (const waiter of task.waiters) if (waiter.hasFallback === true) this.#putOff(waiter);
  }

  #serveStale(task: Task): void {
    for (const waiter of task.waiters) if (waiter.hasStale) this.#putOff(waiter);
  }

  #withdraw(wait: Pick<Asker, "rid" | "ticket">): void {
    const waiter = this.#waiters.get(askerKey(wait));
    if (waiter === undefined) return;
    this.#putOff(waiter);
    waiter.task.isAhead = false;
    this.#plan(waiter.task);
  }

  #causeOf(task: Task, now: number): WaitCause {
    if (task.cause?.reason === "poison") return task.cause;
    if (task.holder === undefined && this.#scheduler.candidates(task).length === 0) {
      const detail = task.cause === undefined ? "" : ` (${task.cause.message})`;
      return {
        reason: "no-fetcher",
        message: `no process can fetch from the origin; start "holdfast fill"${detail}`,
      };
    }
    if (task.cause !== undefined) return task.cause;
    if (task.holder !== undefined) return { reason: "busy", message: "a fetch is in progress" };
    const pauseMs = this.#pace.opensAt("urgent") - now;
    if (pauseMs <= 0) return { reason: "busy", message: "other fetches go first" };
    return {
      reason: "origin",
      message: `the origin has asked for a pause, which ends in ${Math.ceil(pauseMs / 1000)} s`,
    };
  }

  /** Queues a task that is wanted, and lets any other one expire. */
  #plan(task: Task): void {
    if (task.holder !== undefined || task.isResting) return;
    if (task.waiters.size > 0 || task.isAhead) this.#scheduler.enqueue(task);
    else this.#scheduler.release(task);
    const hasFailed = task.question.object === undefined && task.cause?.reason === "origin" && !task.isAhead;
    if (task.waiters.size > 0) this.#timers.clear(task);
    else this.#timers.set(task, this.#now + (hasFailed ? FAILURE_LINGER_MS : LINGER_MS));
  }

  #planAll(): void {
    for (const task of this.#tasks.all) this.#plan(task);
  }

  #rest(task: Task, pauseMs: number): void {
    if (pauseMs === 0) return this.#plan(task);
    task.isResting = true;
    task.isAhead = false;
    this.#timers.set(task, this.#now + pauseMs);
    this.#tellOutage(task);
    this.#serveStale(task);
  }

  #expire(task: Task): void {
    if (task.holder !== undefined) return this.#takeBack(task, "stalled");
    if (!task.isResting) return this.#finish(task, {});
    task.isResting = false;
    this.#plan(task);
  }

  #grant({ task, fetcher: { rid, stallMs } }: Choice): void {
    this.#lastClaim += 1;
    const claim = task.toClaim(this.#lastClaim);
    // Every candidate has had its turn, so the next round begins.
    if (task.avoided.has(rid)) task.avoided.clear();
    task.holder = { rid, claim, stallMs, isFiller: this.#scheduler.fillers.has(rid), hasProgress: false };
    task.sinceMs = this.#now;
    this.#claims.set(claim.claim, task);
    this.#timers.set(task, this.#now + stallMs);
    this.#effects.push({ type: "grant", rid, claim });
  }

  #heldBy(rid: bigint, claim: number): { readonly task: Task; readonly holder: Holder } | undefined {
    const task = this.#claims.get(claim);
    return task?.holder?.rid === rid ? { task, holder: task.holder } : undefined;
  }

  #release(task: Task, reason: FetchClaimEnd): void {
    const { holder } = task;
    this.#scheduler.release(task);
    this.#timers.clear(task);
    if (holder === undefined) return;
    task.holder = undefined;
    this.#claims.delete(holder.claim.claim);
    this.#effects.push({ type: "end-claim", rid: holder.rid, claim: holder.claim.claim, reason });
  }

  #finish(task: Task, reply: WaitReply): void {
    this.#release(task, reply.failure === undefined ? "done" : "failed");
    this.#tasks.delete(task);
    for (const waiter of task.waiters) this.#answer(waiter, reply);
  }

  #record(object: number, range: ByteRange): void {
    this.#counts.fetchedBytes += range.end - range.start;
    this.#pace.succeeded();
    for (const task of this.#tasks.lacking(object, range)) {
      this.#tasks.narrow(task, rangesWithout(task.missing, range));
      task.progressed();
      for (const waiter of task.waiters) if (holdsByte(range, waiter.offset)) this.#answer(waiter, {});
      if (task.missing.length === 0) this.#finish(task, {});
      else this.#plan(task);
    }
  }

  #report({ rid, claim, failure, page }: FetchClaimsEvent & { readonly type: "reported" }): void {
    const held = this.#heldBy(rid, claim);
    if (held === undefined) return;
    const { task, holder } = held;
    if (task.question.object === undefined && (failure === undefined || failure.kind === "not-found"))
      this.#pace.answered(this.#now - task.sinceMs);
    if (failure !== undefined) return this.#fail(task, holder, failure);
    if (task.question.object === undefined) return this.#finish(task, { page });
    if (!holder.hasProgress)
      return this.#fail(task, holder, { kind: "unavailable", message: "the fetcher stored nothing" });
    this.#release(task, "done");
    this.#plan(task);
  }

  #fail(task: Task, holder: Holder, failure: FetchFailure): void {
    const { kind, message } = failure;
    const { object } = task.question;
    this.#release(task, "failed");
    task.avoided.add(holder.rid);
    task.cause = {
      reason: kind === "full" || kind === "device" || kind === "quarantined" ? "space" : "origin",
      message,
    };
    switch (kind) {
      case "not-found":
      case "changed":
      case "gone":
        return object === undefined ? this.#finish(task, { failure }) : this.#failObject(object.id, failure);
      case "invalid":
        return this.#finish(task, { failure });
      case "denied":
        return this.#deny(task, holder, failure);
      case "digest":
      case "device":
      case "full":
        task.strikesCount += 1;
        return task.strikesCount < STRIKES_MAX ? this.#retry(task, failure) : this.#finish(task, { failure });
      case "unavailable":
      case "quarantined":
        return this.#retry(task, failure);
    }
  }

  #retry(task: Task, { retryAfterMs }: FetchFailure): void {
    this.#counts.retriesCount += 1;
    this.#rest(task, this.#pace.failed(task, retryAfterMs, this.#now));
  }

  #deny(task: Task, holder: Holder, failure: FetchFailure): void {
    task.denied.add(holder.rid);
    if (this.isRefusal(holder.rid, failure)) for (const waiter of task.waiters) waiter.hasStale = false;
    this.#plan(task);
    if (this.#scheduler.candidates(task).length > 0) return;
    // A filler that is absent may be restarting, and its death must not fail readers (P4).
    const isFillerAway = this.#expectsFiller && !holder.isFiller && this.#scheduler.fillers.size === 0;
    if (isFillerAway) this.#serveStale(task);
    else this.#finish(task, { failure });
  }

  #failObject(object: number, failure: FetchFailure): void {
    for (const task of this.#tasks.lacking(object, EVERYTHING)) this.#finish(task, { failure });
  }

  #dismiss(rid: bigint, reason: "returned" | "lost"): void {
    const fetcher = this.#scheduler.dismiss(rid);
    if (fetcher === undefined) return;
    for (const task of fetcher.claims.keys()) {
      if (reason === "lost") this.#takeBack(task, reason);
      else this.#release(task, reason);
    }
    for (const task of this.#tasks.all) task.denied.delete(rid);
    this.#planAll();
  }

  #takeBack(task: Task, reason: "lost" | "stalled"): void {
    if (reason === "stalled" && task.holder !== undefined) task.avoided.add(task.holder.rid);
    this.#release(task, reason);
    this.#counts.takeOversCount += 1;
    const pauseMs = this.#pace.lost(task, this.#now);
    if (task.lossesCount >= POISON_LOSSES) {
      const [run] = task.missing;
      const work = run === undefined ? "asking about this name" : `fetching bytes ${run.start} to ${run.end}`;
      const message = `${task.lossesCount} processes in a row died or stalled while ${work}`;
      task.cause = { reason: "poison", message };
      if (task.lossesCount === POISON_LOSSES)
        this.#effects.push({ type: "report-poison", name: task.question.name, message });
    }
    this.#rest(task, pauseMs);
  }
}

function askerKey({ rid, ticket }: Pick<Asker, "rid" | "ticket">): string {
  return `${rid}:${ticket}`;
}
