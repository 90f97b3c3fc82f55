/*
 * The limits on starting jobs, across all workers (Q26 to Q28 in docs/protocols/queues.md). They are a part of the head.
 *
 * A handler begins some time after its job was taken, and after a change of the server that may be seconds. So a job holds its place in
 * the rate limit from when it is taken, and its window starts only when its worker has reported the beginning.
 */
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

/** `null` removes a limit. An absent one stays as it is. */
export interface LimitChange {
  readonly concurrency?: number | null;
  readonly rateLimit?: RateLimit | null;
}

/** The starts within this part of a window count from the last of them. That bounds the head, and costs up to 3% of the rate. */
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
  if (JSON.stringify(limits) === JSON.stringify(former)) return null;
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

/** The limits within one run. */
export class Throttle {
  readonly #head: Head;
  readonly #states: States;
  readonly #nowMs: number;
  readonly #wasShut: boolean;

  constructor(head: Head, states: States, nowMs: number) {
    this.#head = head;
    this.#states = states;
    this.#nowMs = nowMs;
    if (head.limits !== undefined) this.#passTime(head.limits);
    this.#wasShut = this.opensAtMs === Infinity;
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

  /** True if the other workers have no time to wait for, and would not learn of the room that this run leaves. */
  get hasOpened(): boolean {
    return this.#wasShut && this.opensAtMs !== Infinity;
  }

  /** The jobs of a worker that hold a place in the rate limit, and whose windows have not started. */
  unbegunCountOf(worker: string): number {
    return this.#head.limits?.rate?.unbegun[worker] ?? 0;
  }

  /** A worker has taken jobs. */
  took(worker: string, count: number): void {
    const rate = this.#head.limits?.rate;
    if (rate !== undefined && count > 0) rate.unbegun[worker] = this.unbegunCountOf(worker) + count;
  }

  /** All but `leftCount` jobs of a worker have begun, or never will. */
  begun(worker: string, leftCount: number): void {
    const rate = this.#head.limits?.rate;
    const count = this.unbegunCountOf(worker) - leftCount;
    if (rate === undefined || count <= 0) return;
    if (leftCount > 0) rate.unbegun[worker] = leftCount;
    else Reflect.deleteProperty(rate.unbegun, worker);
    rate.starts = sliced([...rate.starts, [this.#nowMs, count]], rate.durationMs);
    this.#states.changed("head");
  }

  /** No job is taken for this long. */
  hold(delayMs: number): void {
    const limits = (this.#head.limits ??= {});
    const untilMs = Math.max(limits.hold?.untilMs ?? 0, Math.ceil(this.#nowMs + delayMs));
    limits.hold = { sinceMs: this.#nowMs, untilMs };
    this.#states.changed("head");
  }

  /** Forgets what is over, which needs no write. If the clock has gone back, each wait begins again now. */
  #passTime(limits: Limits): void {
    const [{ rate, hold }, nowMs] = [limits, this.#nowMs];
    if (Math.max(hold?.sinceMs ?? 0, rate?.starts.at(-1)?.[0] ?? 0) > nowMs) this.#states.changed("head");
    if (hold !== undefined && hold.untilMs <= nowMs) limits.hold = undefined;
    else if (hold !== undefined && hold.sinceMs > nowMs)
      limits.hold = { sinceMs: nowMs, untilMs: nowMs + hold.untilMs - hold.sinceMs };
    if (rate === undefined) return;
    rate.starts = rate.starts
      .filter(([atMs]) => windowEndMs(rate, atMs) > nowMs)
      .map(([atMs, count]) => [Math.min(atMs, nowMs), count]);
  }
}

/** The clock drops the fraction of a millisecond. */
function windowEndMs({ durationMs }: Rate, atMs: number): number {
  return atMs + durationMs + 1;
}

function usedCountOf({ starts, unbegun }: Rate): number {
  return [...starts, ...Object.entries(unbegun)].reduce((sum, [, count]) => sum + count, 0);
}

function rateOpensAtMs(rate: Rate): number {
  let usedCount = usedCountOf(rate);
  if (usedCount < rate.max) return -Infinity;
  for (const [atMs, count] of rate.starts) {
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
