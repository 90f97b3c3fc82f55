/* The waiting jobs. Each priority has two lists (lines): ready jobs in FIFO order, and delayed jobs by due time. */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import {
  endOf,
  type JobTicket,
  laterKey,
  laterPrefix,
  numberIn,
  parsed,
  type Placed,
  pointerKey,
  pointerText,
  pointerTo,
  readyKey,
  readyPrefix,
  recordText,
  required,
  sortable,
  wokenKey,
} from "./records.ts";
import { heldKeysOf } from "./returned.ts";
import type { Head, Later, States } from "./states.ts";

/** Enqueues and dequeues jobs within one transaction. */
export class Lines {
  readonly #items: ProcedureItems;
  readonly #states: States;

  constructor(items: ProcedureItems, states: States) {
    this.#items = items;
    this.#states = states;
  }

  /** Appends a job to the ready ones of its priority. */
  async append(ticket: JobTicket): Promise<void> {
    const hasPointers = await this.#states.hasPointers();
    const [{ tail }, priority] = [await this.#states.read("tail"), ticket.priority ?? 0];
    const number = tail[priority] ?? 0;
    tail[priority] = number + 1;
    this.#states.changed("tail");
    this.#put({ key: readyKey(priority, number), ticket }, hasPointers);
  }

  /** Puts a job among the delayed ones. */
  async postpone(ticket: JobTicket): Promise<void> {
    const hasPointers = await this.#states.hasPointers();
    const [{ later }, priority] = [await this.#states.read("later"), ticket.priority ?? 0];
    later.count += 1;
    if (ticket.dueAtMs <= dueFromMs(later, priority))
      later.from[priority] = laterPrefix(priority) + sortable(ticket.dueAtMs);
    this.#states.changed("later");
    this.#put({ key: laterKey(ticket), ticket }, hasPointers);
  }

  /** Takes up to `count` jobs: those of the highest priority, and among them those that have been due for longest. */
  async take(count: number): Promise<readonly Placed[]> {
    const { head, tail, later } = await this.#states.read("head", "tail", "later");
    const taken: Placed[] = [];
    const held = heldKeysOf(head.returned);
    for (const priority of prioritiesOf({ ...tail, ...held }, later.from)) {
      const heldKeys = held[priority]?.slice(0, count - taken.length) ?? [];
      if (heldKeys.length > 0) for (const job of await this.takeReturned(head, heldKeys)) taken.push(job);
      const wantedCount = count - taken.length;
      if (wantedCount === 0) break;
      const end = tail[priority] ?? 0;
      const hasReady = (head.next[priority] ?? 0) < end;
      const isDue = dueFromMs(later, priority) <= this.#items.nowMs;
      const ready = hasReady ? await this.#firstReady(head, priority, { end, count: wantedCount }) : [];
      // The extra ticket gives the due time of the first job that remains.
      const delayed = isDue ? await this.#firstDelayed(later, priority, wantedCount + 1) : [];
      while (taken.length < count) {
        const dueAtMs = delayed[0]?.ticket.dueAtMs ?? Infinity;
        const isDelayedFirst = dueAtMs <= Math.min(this.#items.nowMs, ready[0]?.ticket.dueAtMs ?? Infinity);
        const next = (isDelayedFirst ? delayed : ready).shift();
        if (next === undefined) break;
        taken.push(isDelayedFirst ? this.#wake(later, next) : this.#pass(head, priority, next));
      }
      if (isDue) this.#beginDelayedAt(later, priority, delayed[0]);
    }
    return taken;
  }

  /** Removes the jobs with these keys from the list of returned jobs, and reads their tickets. */
  async takeReturned(head: Head, keys: readonly string[]): Promise<readonly Placed[]> {
    if (keys.length === 0) return [];
    head.returned = head.returned.filter(({ key }) => !keys.includes(key));
    this.#states.changed("head");
    const texts = await this.#items.getMany(keys);
    return keys.map((key, index) => ({ key, ticket: required<JobTicket>(key, texts[index]) }));
  }

  #put(placed: Placed, hasPointer: boolean): void {
    const { key, ticket } = placed;
    this.#items.put(key, recordText(key, ticket));
    if (hasPointer) this.#items.put(pointerKey(ticket.id), pointerText(pointerTo(placed)));
  }

  /** Reads the first ready jobs by their consecutive numbers. Falls back to a scan if removed jobs have left gaps. */
  async #firstReady(
    head: Head,
    priority: number,
    { end, count }: { readonly end: number; readonly count: number },
  ): Promise<Placed[]> {
    const next = head.next[priority] ?? 0;
    const keys = Array.from({ length: Math.min(count, end - next) }, (_, index) =>
      readyKey(priority, next + index),
    );
    const texts = await this.#items.getMany(keys);
    const ready: Placed[] = [];
    for (const [index, key] of keys.entries()) {
      const ticket = parsed<JobTicket>(texts[index]);
      if (ticket === undefined) break;
      ready.push({ key, ticket });
    }
    if (ready.length === keys.length) return ready;
    const found = await this.#scan(readyPrefix(priority), readyKey(priority, next), count);
    head.next[priority] = found[0] === undefined ? end : numberIn(found[0].key);
    this.#states.changed("head");
    return found;
  }

  #firstDelayed(later: Later, priority: number, count: number): Promise<Placed[]> {
    return this.#scan(
      laterPrefix(priority),
      later.from[priority] ?? laterPrefix(priority),
      Math.min(count, later.count),
    );
  }

  async #scan(prefix: string, from: string, limit: number): Promise<Placed[]> {
    const items = await this.#items.scan({ from, to: endOf(prefix), limit });
    return items.map(({ key, value }) => ({ key, ticket: parsed<JobTicket>(value) }));
  }

  #pass(head: Head, priority: number, job: Placed): Placed {
    head.next[priority] = numberIn(job.key) + 1;
    head.goneCount += 1;
    this.#states.changed("head");
    return job;
  }

  #wake(later: Later, { key, ticket }: Placed): Placed {
    const woken = wokenKey(ticket.id);
    this.#items.delete(key);
    this.#items.put(woken, recordText(woken, ticket));
    later.count -= 1;
    this.#states.changed("later");
    return { key: woken, ticket };
  }

  #beginDelayedAt(later: Later, priority: number, first: Placed | undefined): void {
    if (first?.key === later.from[priority]) return;
    if (first === undefined) Reflect.deleteProperty(later.from, priority);
    else later.from[priority] = first.key;
    this.#states.changed("later");
  }
}

/** A lower bound for the due times of the delayed jobs of this priority. */
function dueFromMs({ from }: Later, priority: number): number {
  const key = from[priority];
  return key === undefined ? Infinity : numberIn(key);
}

/** The priorities that occur as keys in any of these records, highest first. */
export function prioritiesOf(...records: readonly object[]): readonly number[] {
  return Array.from(new Set(records.flatMap((record) => Object.keys(record))), Number).sort((a, b) => b - a);
}
