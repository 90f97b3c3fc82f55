/* How jobs enter a queue, within a transaction. */
import { randomBytes } from "node:crypto";
import { nodeClock } from "@holdfast/platform-node";
import { jsonTextOf } from "../json-text.ts";
import type { Transaction } from "../transaction-types.ts";
import type { JobOptions, JobRules } from "./options.ts";
import {
  dataKey,
  type Later,
  LATER_KEY,
  laterKey,
  laterOf,
  readyKey,
  recordText,
  TAIL_KEY,
  tailOf,
  type Ticket,
} from "./records.ts";

/** The result of `add`. */
export interface AddedJob {
  readonly id: string;
  /** False if the id was taken, and nothing was added. */
  readonly isNew: boolean;
}

/** A job that is about to be added. */
export interface NewJob {
  readonly ticket: Ticket;
  /** Its data as JSON. */
  readonly text: string;
  readonly isDelayed: boolean;
  /** True if the caller has chosen the id, so that it may be taken. */
  readonly isNamed: boolean;
}

const DEFAULT_ATTEMPTS = 3;

const DEFAULT_BACKOFF_MS = 1000;

/** @throws TypeError for data that JSON cannot hold. */
export function newJob(data: unknown, options: JobOptions, defaults: JobRules): NewJob {
  const { delayMs = 0, id } = options;
  const nowMs = nodeClock.wallMs();
  const ticket: Ticket = {
    id: id ?? `${nowMs.toString(36)}-${randomBytes(9).toString("base64url")}`,
    dueAtMs: Math.ceil(nowMs + delayMs),
    attempts: options.attempts ?? defaults.attempts ?? DEFAULT_ATTEMPTS,
    backoffMs: options.backoffMs ?? defaults.backoffMs ?? DEFAULT_BACKOFF_MS,
    keepIdMs: options.keepIdMs ?? defaults.keepIdMs ?? 0,
    startsCount: 0,
    crashesCount: 0,
    isSolo: false,
  };
  return { ticket, text: jsonTextOf(data, "data"), isDelayed: delayMs > 0, isNamed: id !== undefined };
}

/** Stores the data, unless the id is taken. A new job must then be {@link enqueue}d in the same transaction. */
export async function storeData(transaction: Transaction<string>, job: NewJob): Promise<AddedJob> {
  const { id } = job.ticket;
  if (job.isNamed && (await transaction.has(dataKey(id)))) return { id, isNew: false };
  transaction.put(dataKey(id), job.text);
  return { id, isNew: true };
}

/** Enqueues jobs. All producers conflict on the states that it reads, so it comes last in a transaction. */
export async function enqueue(
  transaction: Transaction<string>,
  jobs: readonly Pick<NewJob, "ticket" | "isDelayed">[],
): Promise<void> {
  const delayed = jobs.filter(({ isDelayed }) => isDelayed);
  if (delayed.length > 0) {
    const later = laterOf(await transaction.get(LATER_KEY));
    for (const { ticket } of delayed) postpone(transaction, later, ticket);
    transaction.put(LATER_KEY, JSON.stringify(later));
  }
  const ready = jobs.filter(({ isDelayed }) => !isDelayed);
  if (ready.length === 0) return;
  const tail = tailOf(await transaction.get(TAIL_KEY));
  for (const [index, { ticket }] of ready.entries()) {
    const key = readyKey(tail + index);
    transaction.put(key, recordText(key, ticket));
  }
  transaction.put(TAIL_KEY, JSON.stringify(tail + ready.length));
}

/** Puts a ticket among the delayed ones. The caller writes `later`. */
export function postpone(transaction: Transaction<string>, later: Later, ticket: Ticket): void {
  const key = laterKey(ticket);
  transaction.put(key, recordText(key, ticket));
  later.count += 1;
  // Keys are in the order of their bytes, which differs from that of strings.
  if (later.first === undefined || Buffer.compare(Buffer.from(key), Buffer.from(later.first)) < 0)
    later.first = key;
}
