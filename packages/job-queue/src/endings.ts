/*
 * What becomes of a job when its attempt ends.
 *
 * A claim is durable before its handler starts, and counts as an attempt. So a job starts at most `attempts` times, also if it crashes its
 * process. After a crash its last attempt is isolated, so that the jobs beside it do not fail with it.
 */
import { doublingPause } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import type { Successor } from "./changes.ts";
import type { Lines } from "./lines.ts";
import {
  bytesIn,
  dataKey,
  failedKey,
  type Failure,
  type Placed,
  pointerKey,
  type Reason,
  recordText,
  required,
  spareBytesOf,
  successorKeys,
} from "./records.ts";
import type { States } from "./states.ts";

/** How an attempt has ended. */
export type Outcome =
  | { readonly type: "done" }
  | { readonly type: "threw"; readonly reason: Reason; readonly isFinal?: boolean | undefined }
  | { readonly type: "crashed"; readonly reason: Reason }
  | { readonly type: "given-back"; readonly hasBegun: boolean };

/** The longest pause between two attempts, unless the first one is longer. */
export const BACKOFF_MS_MAX: number = 3_600_000;

/** After this many crashes a job is isolated, even with attempts to spare: each crash costs the jobs beside it an attempt too. */
const SHARED_CRASHES_MAX = 2;

const INTERRUPTED: Reason = { error: "its worker was closed during its only attempt" };

/** What endings work with. */
export interface EndingParts {
  readonly items: ProcedureItems;
  readonly states: States;
  readonly lines: Lines;
  /** True if the database is full: failures then keep only as much of their reason as takes no more room. */
  readonly isFull: boolean;
}

/** The attempts that end in one run. */
export class Endings {
  /** True if a record has become larger. */
  hasGrown = false;
  readonly #parts: EndingParts;

  constructor(parts: EndingParts) {
    this.#parts = parts;
  }

  /** Ends the attempt of a claimed job. */
  async end({ key, ticket }: Placed, outcome: Outcome): Promise<void> {
    const { states } = this.#parts;
    const { head } = await states.read("head");
    head.activeCount -= 1;
    states.changed("head");
    const startsCount = ticket.startsCount + 1;
    const started = { key, ticket: { ...ticket, startsCount, isSolo: false } };
    const isLast = startsCount >= ticket.attempts;
    switch (outcome.type) {
      case "done":
        head.doneCount += 1;
        return ticket.hasSuccessor === true ? await this.#succeed(started) : this.#finish(started);
      case "threw":
        return await (isLast || outcome.isFinal === true
          ? this.#fail(started, outcome.reason)
          : this.#retry(started));
      case "crashed":
        return await (isLast ? this.#fail(started, outcome.reason) : this.#blame(started));
      case "given-back":
        // The attempt does not count, unless the job must never be repeated.
        return await (outcome.hasBegun && ticket.attempts === 1
          ? this.#fail(started, INTERRUPTED)
          : this.#return({ key, ticket }));
    }
  }

  #finish({ key, ticket: { id, keepIdMs } }: Placed): void {
    const { items } = this.#parts;
    items.delete(key);
    items.delete(pointerKey(id));
    if (keepIdMs === 0) items.delete(dataKey(id));
    else items.put(dataKey(id), "null", keepIdMs);
  }

  /** The successor takes the place of a job that has ended. */
  async #succeed({ key, ticket: { id } }: Placed): Promise<void> {
    const { items, lines } = this.#parts;
    const keys = successorKeys(id);
    const [successor, text = "null"] = await items.getMany(keys);
    const { ticket, isDelayed } = required<Successor>(keys[0], successor);
    for (const each of [key, ...keys]) items.delete(each);
    items.put(dataKey(id), text);
    await (isDelayed ? lines.postpone(ticket) : lines.append({ ...ticket, dueAtMs: items.nowMs }));
  }

  #retry({ key, ticket }: Placed): Promise<void> {
    const { items, lines } = this.#parts;
    const { backoffMs, startsCount, crashesCount } = ticket;
    // Zero times a power that has overflowed is NaN.
    const pauseMs =
      backoffMs && doublingPause(startsCount - crashesCount, backoffMs, Math.max(backoffMs, BACKOFF_MS_MAX));
    items.delete(key);
    return lines.postpone({ ...ticket, dueAtMs: Math.ceil(items.nowMs + pauseMs) });
  }

  #blame({ key, ticket }: Placed): Promise<void> {
    const crashesCount = ticket.crashesCount + 1;
    const isSolo = crashesCount >= SHARED_CRASHES_MAX || ticket.startsCount + 1 >= ticket.attempts;
    return this.#return({ key, ticket: { ...ticket, crashesCount, isSolo } });
  }

  async #return({ key, ticket }: Placed): Promise<void> {
    const { items, states } = this.#parts;
    const { head } = await states.read("head", "ticks");
    items.put(key, recordText(key, ticket));
    head.returned.push({ key, isSolo: ticket.isSolo });
    // This wakes the other workers.
    states.changed("ticks");
  }

  async #fail(job: Placed, reason: Reason): Promise<void> {
    const { items, states, isFull } = this.#parts;
    const { key, ticket } = job;
    if (ticket.hasSuccessor === true) return await this.#succeed(job);
    const newKey = failedKey(ticket.id);
    const whole: Failure = { ticket, failedAtMs: items.nowMs, ...reason };
    const isLarger = spareBytesOf(newKey, whole) < 0;
    this.hasGrown ||= isLarger && !isFull;
    items.delete(key);
    items.put(newKey, recordText(newKey, isLarger && isFull ? shortened(newKey, whole) : whole));
    (await states.read("head")).head.failedCount += 1;
  }
}

/** The failure without its stack, and with the start of its message. */
function shortened(key: string, { ticket, failedAtMs, error }: Failure): Failure {
  let spareBytes = spareBytesOf(key, { ticket, failedAtMs, error: "" });
  let start = "";
  for (const character of error) {
    spareBytes -= bytesIn(JSON.stringify(character).slice(1, -1));
    if (spareBytes < 0) break;
    start += character;
  }
  return { ticket, failedAtMs, error: start };
}
