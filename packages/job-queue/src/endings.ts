/*
 * Completes, retries, delays or fails a job when its attempt ends.
 *
 * A roster is durable before its handler starts, and counts as an attempt. So a job starts at most `attempts` times, also if it crashes its
 * process. After a crash its last attempt is isolated, so that other jobs in the same process do not fail with it.
 */
import { doublingPause, encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import type { Successor } from "./changes.ts";
import type { Events } from "./events.ts";
import type { Throttle } from "./limits.ts";
import type { Lines } from "./lines.ts";
import {
  bytesIn,
  completedKey,
  type Completion,
  dataKey,
  failedKey,
  type Failure,
  goneKey,
  type JobTicket,
  laterKey,
  newestFailedKey,
  type Placed,
  pointerKey,
  type Reason,
  recordText,
  required,
  resultKey,
  spareBytesOf,
  successorKeys,
} from "./records.ts";
import { releaseId, type Retention } from "./retention.ts";
import { insertReturned, type Returned, returnedOf } from "./returned.ts";
import type { Head, States } from "./states.ts";

/** How an attempt has ended. A result is JSON. */
export type Outcome =
  | { readonly type: "done"; readonly result?: string | undefined; readonly isResultLost?: true | undefined }
  | { readonly type: "delayed"; readonly delayMs: number; readonly holdsQueue?: boolean | undefined }
  | { readonly type: "threw"; readonly reason: Reason; readonly isFinal?: boolean | undefined }
  | { readonly type: "crashed"; readonly reason: Reason }
  | { readonly type: "given-back"; readonly hasBegun: boolean };

/** The longest pause between two attempts, unless the first one is longer. */
export const BACKOFF_MS_MAX: number = 3_600_000;

/**
 * After this many crashes a job runs in isolation even if it has attempts left, because each crash also costs the other
 * jobs of the process an attempt.
 */
const SHARED_CRASHES_MAX = 2;

/** The failure reason for a job that was interrupted and must not start twice. */
export const INTERRUPTED: Reason = { error: "its worker was closed during its only attempt" };

/** The dependencies of {@link Endings}. */
export interface EndingParts {
  readonly items: ProcedureItems;
  readonly states: States;
  readonly head: Head;
  readonly lines: Lines;
  readonly retention: Retention;
  readonly throttle: Throttle;
  /** Undefined if no program has subscribed to the queue's events. */
  readonly events: Events | undefined;
  /** True if the database is full. No job's record may then grow. */
  readonly isFull: boolean;
}

/** Records the outcomes of attempts within one transaction. */
export class Endings {
  /** True if a record has become larger. */
  hasGrown = false;
  readonly #parts: EndingParts;

  constructor(parts: EndingParts) {
    this.#parts = parts;
  }

  /** Ends the attempt of a taken job. */
  async end({ key, ticket }: Placed, outcome: Outcome): Promise<void> {
    const { items, states, head, events } = this.#parts;
    head.activeCount -= 1;
    states.changed("head");
    const startsCount = ticket.startsCount + 1;
    const started = { key, ticket: { ...ticket, startsCount, isSolo: false, unset: undefined } };
    const isLast = startsCount >= ticket.attempts;
    switch (outcome.type) {
      case "done":
        return await this.#complete(started, outcome);
      case "delayed":
        return await this.#delay({ key, ticket }, outcome);
      case "threw":
        return await (isLast || outcome.isFinal === true
          ? this.#fail(started, outcome.reason)
          : this.#retry(started, outcome.reason));
      case "crashed":
        return await (isLast
          ? this.#fail(started, outcome.reason)
          : this.#returnAfterCrash(started, outcome.reason));
      case "given-back":
        // The attempt does not count, unless the job must never be repeated.
        if (outcome.hasBegun && ticket.attempts === 1) return await this.#fail(started, INTERRUPTED);
        events?.tell({ type: "returned", id: ticket.id, atMs: items.nowMs });
        return await this.#return({ key, ticket });
    }
  }

  /** Stores the progress of a taken job, unless the database has no room for it. */
  report({ key, ticket: former }: Placed, progress: string): void {
    const { items, events, isFull } = this.#parts;
    const ticket = { ...former, progress };
    if (spareBytesOf(key, ticket) < Math.min(0, spareBytesOf(key, former))) {
      if (isFull) return;
      this.hasGrown = true;
    }
    items.put(key, recordText(key, ticket));
    events?.tell({ type: "progress", id: ticket.id, atMs: items.nowMs, progress });
  }

  async #complete(
    job: Placed,
    { result: given, isResultLost }: Extract<Outcome, { type: "done" }>,
  ): Promise<void> {
    const { items, head, retention, events, isFull } = this.#parts;
    const { id, keepIdMs, keepCompleted, hasSuccessor } = job.ticket;
    const isKept = keepCompleted !== undefined && !isFull;
    const result = isKept ? given : undefined;
    head.doneCount += 1;
    this.hasGrown ||= isKept;
    events?.tell({
      type: "completed",
      id,
      atMs: items.nowMs,
      isKept: isKept && isResultLost !== true,
      result,
      runsAgain: hasSuccessor,
    });
    if (hasSuccessor === true) return await this.#enqueueSuccessor(job);
    items.delete(job.key);
    items.delete(pointerKey(id));
    // The job is counted even if a full database cannot keep it, so that older kept jobs are still deleted.
    const number = keepCompleted === undefined ? 0 : await retention.count("completed");
    if (!isKept) {
      // The stored outcome of an earlier job with this id must not be mistaken for this job's outcome.
      if (head.kept !== undefined) items.delete(goneKey(id));
      return releaseId(items, id, keepIdMs);
    }
    const ticket = { ...job.ticket, reason: undefined };
    const completion: Completion = {
      ticket,
      finishedAtMs: items.nowMs,
      number,
      resultLength: result?.length,
      isResultLost,
    };
    items.put(completedKey(id), encodeJson(completion));
    if (result !== undefined) items.put(resultKey(id), result);
    await retention.keep(completion);
  }

  /** Delays a job without using up an attempt. If the delay holds the whole queue, the job keeps its position. */
  #delay(
    { key, ticket }: Placed,
    { delayMs, holdsQueue }: Extract<Outcome, { type: "delayed" }>,
  ): Promise<void> {
    const { items, lines, throttle, events } = this.#parts;
    const dueAtMs = Math.ceil(items.nowMs + delayMs);
    events?.tell({ type: "delayed", id: ticket.id, atMs: items.nowMs, dueAtMs });
    if (holdsQueue === true) {
      throttle.hold(delayMs);
      return this.#return({ key, ticket: { ...ticket, isSolo: false } }, { isHeld: true });
    }
    items.delete(key);
    return lines.postpone({ ...ticket, dueAtMs, isSolo: false });
  }

  /** Replaces a job that has ended with its successor, which was added with `runAgain`. */
  async #enqueueSuccessor({ key, ticket: { id } }: Placed): Promise<void> {
    const { items, lines } = this.#parts;
    const keys = successorKeys(id);
    const [successor, text = "null"] = await items.getMany(keys);
    const { ticket, isDelayed } = required<Successor>(keys[0], successor);
    for (const each of [key, ...keys]) items.delete(each);
    items.put(dataKey(id), text);
    await (isDelayed ? lines.postpone(ticket) : lines.append({ ...ticket, dueAtMs: items.nowMs }));
  }

  #retry({ key, ticket }: Placed, reason: Reason): Promise<void> {
    const { items, lines } = this.#parts;
    const { backoffMs, startsCount, crashesCount } = ticket;
    // A backoff of 0 is tested first, because 0 times an overflowed power (Infinity) is NaN.
    const pauseMs =
      backoffMs && doublingPause(startsCount - crashesCount, backoffMs, Math.max(backoffMs, BACKOFF_MS_MAX));
    items.delete(key);
    const due = { ...ticket, dueAtMs: Math.ceil(items.nowMs + pauseMs) };
    return lines.postpone(this.#retried({ key: laterKey(due), ticket: due }, reason));
  }

  #returnAfterCrash({ key, ticket }: Placed, reason: Reason): Promise<void> {
    const crashesCount = ticket.crashesCount + 1;
    const isSolo = crashesCount >= SHARED_CRASHES_MAX || ticket.startsCount + 1 >= ticket.attempts;
    return this.#return({
      key,
      ticket: this.#retried({ key, ticket: { ...ticket, crashesCount, isSolo } }, reason),
    });
  }

  /** Emits the "retried" event, and returns the ticket for the next attempt. */
  #retried(job: Placed, whole: Reason): JobTicket {
    const { items, events } = this.#parts;
    const [record, stored] = this.#fitted(job, whole, (ticket, reason) => ({ ...ticket, reason }));
    events?.tell({ type: "retried", id: record.id, atMs: items.nowMs, ...stored });
    return record;
  }

  async #return({ key, ticket }: Placed, kind?: Pick<Returned, "isHeld">): Promise<void> {
    const { items, states, head } = this.#parts;
    items.put(key, recordText(key, ticket));
    insertReturned(head.returned, { ...returnedOf({ key, ticket }), ...kind });
    await states.wakeWorkers();
  }

  async #fail(job: Placed, whole: Reason): Promise<void> {
    const { items, head, retention, events, isFull } = this.#parts;
    const { id, keepFailed, hasSuccessor } = job.ticket;
    const [key, failedAtMs] = [failedKey(id), items.nowMs];
    const number =
      keepFailed === undefined || hasSuccessor === true ? undefined : await retention.count("failed");
    const [failure, stored] = this.#fitted(
      { key, ticket: { ...job.ticket, reason: undefined } },
      whole,
      (ticket, reason): Failure => ({ ticket, failedAtMs, number, ...reason }),
    );
    events?.tell({ type: "failed", id, atMs: failedAtMs, ...stored, runsAgain: hasSuccessor });
    if (hasSuccessor === true) return await this.#enqueueSuccessor(job);
    items.delete(job.key);
    items.put(key, recordText(key, failure));
    head.failedCount += 1;
    if (!isFull) {
      items.put(newestFailedKey(failure), "null");
      this.hasGrown = true;
    }
    if (number !== undefined) await retention.keep(failure);
  }

  /**
   * Builds a record that includes the failure reason. If it would grow on a full database, the progress is dropped and
   * the message is truncated to fit.
   */
  #fitted<Stored extends JobTicket | Failure>(
    { key, ticket }: Placed,
    whole: Reason,
    recordOf: (ticket: JobTicket, reason: Reason) => Stored,
  ): readonly [Stored, Reason] {
    const { isFull } = this.#parts;
    const record = recordOf(ticket, whole);
    const isLarger = spareBytesOf(key, record) < 0;
    this.hasGrown ||= isLarger && !isFull;
    if (!isLarger || !isFull) return [record, whole];
    const bare = { ...ticket, progress: undefined };
    const reason = { error: startOf(whole.error, spareBytesOf(key, recordOf(bare, { error: "" }))) };
    return [recordOf(bare, reason), reason];
  }
}

/** The longest prefix of `text` that fits into `roomBytes` when encoded as JSON. */
function startOf(text: string, roomBytes: number): string {
  let [start, spareBytes] = ["", roomBytes];
  for (const character of text) {
    spareBytes -= bytesIn(encodeJson(character).slice(1, -1));
    if (spareBytes < 0) break;
    start += character;
  }
  return start;
}
