/*
 * The limits on starting jobs, across all workers (Q26 to Q28 in docs/internals/protocols/queues.md). They are a part of the head.
 *
 * A handler begins some time after its job was taken, and after a change of the server that may be seconds. So a job occupies a slot of
 * the rate limit as soon as it is taken, but its window starts only when the worker reports that the handler has begun. A blocking
 * handler can delay that report, so the window starts no later than the worker's deadline for beginning the job.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { type Head, type Limits, type Rate, type RateLimit, States } from "./states.ts";

/** The limits of a queue, which hold across all processes. */
export interface QueueLimits {
  /** The maximum number of active jobs. */
  readonly concurrency?: number;
  readonly rateLimit?: RateLimit;
  /** After a `RateLimitError`, no job starts before this time, in milliseconds since 1970. */
  readonly heldUntilMs?: number;
}

/** A change of limits. `null` removes a limit, and an omitted limit is unchanged. */
export interface LimitChange {
  readonly concurrency?: number | null;
  readonly rateLimit?: RateLimit | null;
}

/**
 * Job starts are grouped into this many buckets per window, each dated by its latest start. That bounds the size of the
 * head record, and costs up to 3% of the rate.
 */
const SLICES_PER_WINDOW = 32;

/** Sets or removes limits. A changed rate limit still counts the earlier starts. */
export async function setLimits(
  items: ProcedureItems,
  { concurrency, rateLimit }: LimitChange,
): Promise<null> {
  const states = new States(items);
  const { head } = await states.read("head");
  const former = head.limits ?? {};
  const limits: Limits = {
    ...former,
    ...(concurrency !== undefined && { concurrency: concurrency ?? undefined }),
    ...(rateLimit === null && { rate: undefined, hold: undefined }),
    ...(rateLimit && { rate: { starts: [], unbegun: {}, ...former.rate, ...rateLimit } }),
  };
  if (encodeJson(limits) === encodeJson(former)) return null;
  head.limits = limits;
  states.changed("head");
  await states.wakeWorkers();
  states.save();
  items.useReserve();
  return null;
}

/** The limits that are in force. */
export function limitsOf({ limits: { concurrency, rate, hold } = {} }: Head, nowMs: number): QueueLimits {
  return {
    ...(concurrency !== undefined && { concurrency }),
    ...(rate !== undefined && { rateLimit: { max: rate.max, durationMs: rate.durationMs } }),
    ...(hold !== undefined && hold.untilMs > nowMs && { heldUntilMs: hold.untilMs }),
  };
}

/** Enforces the queue's limits within one transaction. */
export class Throttle {
  readonly #head: Head;
  readonly #states: States;
  readonly #nowMs: number;
  readonly #formerOpensAtMs: number;

  constructor(head: Head, states: States, nowMs: number) {
    this.#head = head;
    this.#states = states;
    this.#nowMs = nowMs;
    if (head.limits !== undefined) this.#passTime(head.limits);
    this.#formerOpensAtMs = this.opensAtMs;
  }

  /** The number of jobs that may be taken now. */
  get roomCount(): number {
    const { limits, activeCount } = this.#head;
    if (limits === undefined) return Infinity;
    const { concurrency = Infinity, rate, hold } = limits;
    if (hold !== undefined) return 0;
    return Math.max(0, Math.min(concurrency - activeCount, rate ? rate.max - usedCountOf(rate) : Infinity));
  }

  /** No job may be taken before this time. It is infinite if only a worker's step can make room. */
  get opensAtMs(): number {
    const { limits, activeCount } = this.#head;
    if (limits === undefined) return -Infinity;
    const { concurrency = Infinity, rate, hold } = limits;
    if (activeCount >= concurrency) return Infinity;
    return Math.max(hold?.untilMs ?? -Infinity, rate === undefined ? -Infinity : rateOpensAtMs(rate));
  }

  /** True if this transaction lets jobs start earlier than the other workers expect, so they must be woken. */
  get hasOpened(): boolean {
    return this.opensAtMs < this.#formerOpensAtMs;
  }

  /** The number of a worker's jobs that occupy a slot of the rate limit, but are not yet reported as begun. */
  unbegunCountOf(worker: string): number {
    return this.#head.limits?.rate?.unbegun[worker] ?? 0;
  }

  /** Records that a worker has taken `count` jobs. `withinMs` is its deadline for beginning all its unbegun jobs. */
  took(
    worker: string,
    { count, withinMs }: { readonly count: number; readonly withinMs: number | undefined },
  ): void {
    const rate = this.#head.limits?.rate;
    if (rate === undefined || this.unbegunCountOf(worker) + count === 0) return;
    rate.unbegun[worker] = this.unbegunCountOf(worker) + count;
    const beginByMs = (rate.beginByMs ??= {});
    // The deadline never moves back, because the worker uses the previous one until it receives the reply.
    if (withinMs !== undefined) beginByMs[worker] = Math.max(beginByMs[worker] ?? 0, this.#nowMs + withinMs);
    this.#states.changed("head");
  }

  /**
   * Records that only `leftCount` jobs of a worker are still to begin. Returns false if those jobs have lost their
   * slots in the rate limit to other jobs.
   */
  begun(worker: string, leftCount: number): boolean {
    const rate = this.#head.limits?.rate;
    const count = this.unbegunCountOf(worker) - leftCount;
    if (rate === undefined || count === 0) return true;
    if (count < 0 && usedCountOf(rate) - count > rate.max) return false;
    const atMs = Math.min(this.#nowMs, rate.beginByMs?.[worker] ?? Infinity);
    if (count > 0) rate.starts = sliced(startsWith(rate, [[atMs, count]]), rate.durationMs);
    if (leftCount > 0) rate.unbegun[worker] = leftCount;
    else forget(rate, worker);
    this.#states.changed("head");
    return true;
  }

  /** Records that a worker has no roster any more, so no `reclaim` will start the windows of its jobs. A deadline does that by itself. */
  forsake(worker: string): void {
    if (this.#head.limits?.rate?.beginByMs?.[worker] === undefined) this.begun(worker, 0);
  }

  /** Stops all workers from taking jobs for `delayMs`. */
  hold(delayMs: number): void {
    const limits = (this.#head.limits ??= {});
    const untilMs = Math.max(limits.hold?.untilMs ?? 0, Math.ceil(this.#nowMs + delayMs));
    limits.hold = { sinceMs: this.#nowMs, untilMs };
    this.#states.changed("head");
  }

  /** Drops expired holds and windows, which needs no write. If the clock has gone back, each of them restarts now. */
  #passTime(limits: Limits): void {
    const [{ rate, hold }, nowMs] = [limits, this.#nowMs];
    if (Math.max(hold?.sinceMs ?? 0, rate?.starts.at(-1)?.[0] ?? 0) > nowMs) this.#states.changed("head");
    if (hold !== undefined && hold.untilMs <= nowMs) limits.hold = undefined;
    else if (hold !== undefined && hold.sinceMs > nowMs)
      limits.hold = { sinceMs: nowMs, untilMs: nowMs + hold.untilMs - hold.sinceMs };
    if (rate === undefined) return;
    for (const [worker, atMs = Infinity] of Object.entries(rate.beginByMs ?? {}))
      if (windowEndMs(rate, atMs) <= nowMs) forget(rate, worker);
    rate.starts = rate.starts
      .filter(([atMs]) => windowEndMs(rate, atMs) > nowMs)
      .map(([atMs, count]) => [Math.min(atMs, nowMs), count]);
  }
}

function forget({ unbegun, beginByMs = {} }: Rate, worker: string): void {
  for (const record of [unbegun, beginByMs]) Reflect.deleteProperty(record, worker);
}

function startsWith({ starts }: Rate, more: Rate["starts"]): Rate["starts"] {
  return [...starts, ...more].sort(([oneMs], [otherMs]) => oneMs - otherMs);
}

/** The extra millisecond compensates for the clock, which rounds down to whole milliseconds. */
function windowEndMs({ durationMs }: Rate, atMs: number): number {
  return atMs + durationMs + 1;
}

function usedCountOf({ starts, unbegun }: Rate): number {
  return [...starts, ...Object.entries(unbegun)].reduce((sum, [, count]) => sum + count, 0);
}

function rateOpensAtMs(rate: Rate): number {
  let usedCount = usedCountOf(rate);
  if (usedCount < rate.max) return -Infinity;
  const promised = Object.entries(rate.unbegun).map(
    ([worker, count]) => [rate.beginByMs?.[worker] ?? Infinity, count] as const,
  );
  for (const [atMs, count] of startsWith(rate, promised)) {
    usedCount -= count;
    if (usedCount < rate.max) return windowEndMs(rate, atMs);
  }
  return Infinity;
}

function sliced(starts: Rate["starts"], durationMs: number): Rate["starts"] {
  const slices = new Map<number, readonly [atMs: number, count: number]>();
  for (const [atMs, count] of starts) {
    const slice = Math.floor((atMs * SLICES_PER_WINDOW) / durationMs);
    slices.set(slice, [atMs, count + (slices.get(slice)?.[1] ?? 0)]);
  }
  return [...slices.values()];
}
