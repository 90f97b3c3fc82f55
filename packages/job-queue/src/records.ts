/*
 * The items of a queue's dataset (docs/internals/formats/queues.md). All values are JSON, and all keys share their first byte, and so one lock.
 *
 * The state records point to the next tickets of each priority. So no request scans over the deleted keys of finished jobs.
 *
 * A ticket is padded to the size of a failure with a short message. So a job's record never grows, and the job can change its state even
 * on a full database.
 */
import { type ProcessIdentity, utf8 } from "@holdfast/environment";
import { encodeJson } from "@holdfast/environment/internal";

/** How long a job is kept after its end. It is deleted as soon as one of the two limits is reached. */
export interface KeepRule {
  /** The job is deleted this many milliseconds after its end. */
  readonly ageMs?: number | undefined;
  /** The job is deleted when this many later jobs with such a rule have ended in the same state. */
  readonly count?: number | undefined;
}

/**
 * The highest priority of a job. It is limited, because the state records of a queue have an entry for each priority
 * that was ever used.
 */
export const PRIORITY_MAX = 100;

/** The rules that keep a job, or its id, after its end. */
export type KeepRuleName = "keepIdMs" | "keepCompleted" | "keepFailed";

/** How a job is run, retried and remembered. */
export interface Rules {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly keepIdMs: number;
  /** The default is 0. */
  readonly priority?: number | undefined;
  readonly timeoutMs?: number | undefined;
  /** If absent, a completed job is deleted at once. */
  readonly keepCompleted?: KeepRule | undefined;
  /** If absent, a failed job is kept indefinitely. */
  readonly keepFailed?: KeepRule | undefined;
  /** The rules that the producer has not named. They have their defaults here, which the queue's rules replace at the first start. */
  readonly unset?: readonly ("attempts" | "backoffMs")[] | undefined;
  /** The rules for keeping that the producer has named with their defaults. The queue's rules replace the other ones that have their defaults. */
  readonly declined?: readonly KeepRuleName[] | undefined;
}

/** A job without its data. */
export interface JobTicket extends Rules {
  readonly id: string;
  readonly dueAtMs: number;
  /** The number of finished attempts. The running attempt of a taken job is not included. */
  readonly startsCount: number;
  /** The number of finished attempts that ended in a crash of the process. */
  readonly crashesCount: number;
  /** True if the next attempt is isolated in its process. */
  readonly isSolo: boolean;
  /** The length of the job's data in characters. Absent in format 3. */
  readonly dataLength?: number | undefined;
  /** The name of the schedule that added the job. */
  readonly schedule?: string | undefined;
  /** True if another job with the same id is enqueued when this one ends. */
  readonly hasSuccessor?: true | undefined;
  /** Why its last attempt has failed. */
  readonly reason?: Reason | undefined;
  /** The last report of a handler, as JSON. */
  readonly progress?: string | undefined;
}

/** A ticket with the key under which it is stored. */
export interface Placed {
  readonly key: string;
  readonly ticket: JobTicket;
}

/** Why an attempt has failed. */
export interface Reason {
  readonly error: string;
  /** The `name` of the error, unless it is "Error". */
  readonly errorName?: string;
  /** The `code` of the error. */
  readonly errorCode?: string | number;
  readonly stack?: string;
  /** The messages of the errors that caused this error. */
  readonly causes?: readonly string[];
}

/** A job that is not tried again. */
export interface Failure extends Reason {
  readonly ticket: JobTicket;
  readonly failedAtMs: number;
  /** The job's sequence number among the failed jobs with a {@link KeepRule}. */
  readonly number?: number | undefined;
}

/** A completed job that is kept. */
export interface Completion {
  readonly ticket: JobTicket;
  readonly finishedAtMs: number;
  /** The job's sequence number among the completed jobs with a {@link KeepRule}. */
  readonly number: number;
  /** The length of the result in characters. Absent if there is no result. */
  readonly resultLength?: number | undefined;
  /** True if the database had no space for its result. */
  readonly isResultLost?: true | undefined;
}

/** The record of a job that has ended. */
export type Ending = Failure | Completion;

/** A rising value by which kept jobs expire: the time, or the number of jobs that have completed or failed. */
export type Gauge = "time" | "completed" | "failed";

/**
 * An entry of the index by id. It says where the job was last enqueued: its priority, and its sequence number (ready)
 * or due time (delayed).
 */
export type Pointer = readonly [priority: number, kind: "ready" | "later", place: number];

/** A `ProcessIdentity` in a form that JSON can represent. */
export interface StoredProcess {
  readonly hostName: string;
  readonly bootId: string;
  readonly namespace: string;
  readonly pid: number;
  readonly startTime: string;
}

/** The identity that a stored process stands for. */
export function identityOf(process: StoredProcess): ProcessIdentity {
  return { ...process, namespace: BigInt(process.namespace), startTime: BigInt(process.startTime) };
}

/** The identity and lease of a worker, as stored in its roster. */
export interface WorkerIdentity {
  readonly process: StoredProcess;
  /**
   * The name of the socket by which other workers detect that this process has ended. Absent in format 3, where each
   * worker had its own socket.
   */
  readonly socket?: string | undefined;
  /**
   * The id of the worker's volume, and the inode of the volume's file. They reveal a roster that was copied from another
   * database. Absent in earlier releases.
   */
  readonly volume?: string | undefined;
  readonly inode?: string | undefined;
  readonly leaseMs: number;
  /** A heartbeat counter, which changes with each write of this worker. */
  readonly beat: number;
}

/** The record of the jobs that one worker holds. It is an ordinary item, so it survives the eviction of the worker's member. */
export interface Roster extends WorkerIdentity {
  /** The number of the worker's step that wrote this roster. */
  readonly step?: number | undefined;
  /** When the roster was last renewed, in milliseconds since 1970. Only a status reads it: leases need no clocks that agree. Absent in earlier releases. */
  readonly atMs?: number | undefined;
  /** True if that step reported outcomes of jobs that the worker no longer held. */
  readonly isDisowned?: true | undefined;
  /**
   * For each schedule, the last tick that was skipped because one of these jobs was unfinished. The worker's next step
   * clears it.
   */
  readonly skipped?: Readonly<Record<string, number>> | undefined;
  /** The keys of the tickets. */
  readonly keys: readonly string[];
}

/** When a schedule ticks. */
export type Timing = { readonly everyMs: number } | { readonly cron: string; readonly timeZone: string };

/** A schedule. */
export interface Schedule {
  readonly name: string;
  readonly timing: Timing;
  /** The time of the next tick for which no job was added yet. */
  readonly nextAtMs: number;
  readonly rules: Rules;
  /** The data of its jobs, as JSON. */
  readonly text: string;
  readonly skipIfUnfinished?: true | undefined;
  /** The clock reading from which `nextAtMs` was computed. Absent before format 5. */
  readonly sinceMs?: number | undefined;
  /** The time of the last tick for which a job was added. */
  readonly lastAtMs?: number | undefined;
}

/** The key prefix of the state records. */
export const STATE_PREFIX: string = "q/state/";

/** The key of the head: the state record that workers update. */
export const HEAD_KEY: string = `${STATE_PREFIX}head`;

/** The key of the tail: the state record that producers update when they add ready jobs. */
export const TAIL_KEY: string = `${STATE_PREFIX}tail`;

/** The key of the state record of the delayed jobs. */
export const LATER_KEY: string = `${STATE_PREFIX}later`;

/** The key of the state record of the schedules. Every worker is woken when it is written. */
export const TICKS_KEY: string = `${STATE_PREFIX}ticks`;

/** The key of the state record of the index by id. The record is absent in format 3, which has no index. */
export const INDEX_KEY: string = `${STATE_PREFIX}index`;

/** The key that holds the latest batch of events. */
export const EVENTS_KEY: string = "q/events";

/** The key prefix of completed jobs. */
export const COMPLETED_PREFIX: string = "q/completed/";

/** The key prefix of failed jobs. */
export const FAILED_PREFIX: string = "q/failed/";

/** The prefix of the keys that order the failed jobs, newest first. */
export const NEWEST_FAILED_PREFIX: string = "q/failed-at/";

/** The key prefix of schedules. */
export const SCHEDULE_PREFIX: string = "q/schedule/";

/** The prefix of the keys that order the schedules by their next ticks. */
export const TICK_PREFIX: string = "q/tick/";

/** The keys of all ready and delayed tickets lie between these two, and no others do. */
export const WAITING_KEYS: { readonly from: string; readonly to: string } = { from: "q/later", to: "q/s" };

/** The width of numbers in keys. It suffices for the timestamps and job numbers of the next 30,000 years. */
const NUMBER_DIGITS = 15;

/**
 * The padded size of a job's record and key, excluding the id, which may occur in both. It leaves about 100 bytes for
 * the message of a failure.
 */
const RECORD_BYTES = 300;

/** The extra bytes that a record reserves for each {@link KeepRule}. */
const KEEP_RULE_BYTES = 72;

/** The size of an expiry mark (see retention.ts) and its key, excluding the job id. */
const MARK_BYTES = 40;

/** The size of the longest pointer. */
const POINTER_LENGTH = 30;

/** The value of a job's item, padded with spaces. */
export function recordText(key: string, record: JobTicket | Failure): string {
  const text = encodeJson(record);
  return text + " ".repeat(Math.max(0, spareBytesOf(key, record, text)));
}

/** The bytes of padding that a record needs to reach the job's reserved size. Negative if the record exceeds that size. */
export function spareBytesOf(
  key: string,
  record: JobTicket | Failure,
  text: string = encodeJson(record),
): number {
  const { id, dataLength, keepCompleted, keepFailed } = "ticket" in record ? record.ticket : record;
  // Records of format 3 have no `dataLength`, and reserved no space for it.
  const recordBytes = dataLength === undefined ? RECORD_BYTES - 20 : RECORD_BYTES;
  const idBytes = bytesIn(encodeJson(id));
  const rulesBytes =
    KEEP_RULE_BYTES * (Number(keepCompleted !== undefined) + Number(keepFailed !== undefined));
  // A ticket also reserves space for the two expiry marks that are written if the job fails.
  const marksBytes = keepFailed === undefined || "ticket" in record ? 0 : 2 * (MARK_BYTES + idBytes);
  return recordBytes + 2 * idBytes + rulesBytes + marksBytes - bytesIn(key + text);
}

/** Why a job has failed. */
export function reasonOf({
  ticket: _ticket,
  failedAtMs: _atMs,
  number: _number,
  ...reason
}: Failure): Reason {
  return reason;
}

/** The value of a pointer's item. */
export function pointerText(pointer: Pointer): string {
  return encodeJson(pointer).padEnd(POINTER_LENGTH);
}

/** The pointer to a ready or delayed ticket. */
export function pointerTo({ key, ticket }: Placed): Pointer {
  return [ticket.priority ?? 0, isReadyKey(key) ? "ready" : "later", numberIn(key)];
}

/** The key that a job's pointer names. */
export function keyAt(id: string, [priority, kind, place]: Pointer): string {
  return kind === "ready" ? readyKey(priority, place) : laterKey({ id, priority, dueAtMs: place });
}

/** The key of a job's data. It also marks the id as taken. */
export function dataKey(id: string): string {
  return `q/data/${id}`;
}

/** The key of a job's pointer. */
export function pointerKey(id: string): string {
  return `q/at/${id}`;
}

/** The keys of the ticket and the data of a job's successor, which was added with `runAgain`. */
export function successorKeys(id: string): readonly [ticket: string, data: string] {
  return [`q/again/ticket/${id}`, `q/again/data/${id}`];
}

/** The key prefix of the ready jobs of one priority. */
export function readyPrefix(priority: number): string {
  return priority === 0 ? "q/ready/" : `q/ready:${priority}/`;
}

/** The key of a ready job. The ticket stays there while the job runs. */
export function readyKey(priority: number, number: number): string {
  return readyPrefix(priority) + sortable(number);
}

/** True for a {@link readyKey}. */
export function isReadyKey(key: string): boolean {
  return key.startsWith("q/ready");
}

/** The key prefix of the delayed jobs of one priority. */
export function laterPrefix(priority: number): string {
  return priority === 0 ? "q/later/" : `q/later:${priority}/`;
}

/** The key of a delayed job. */
export function laterKey({
  id,
  priority = 0,
  dueAtMs,
}: Pick<JobTicket, "id" | "priority" | "dueAtMs">): string {
  return `${laterPrefix(priority)}${sortable(dueAtMs)}/${id}`;
}

/** The key to which a delayed job moves when a worker takes it. */
export function wokenKey(id: string): string {
  return `q/woken/${id}`;
}

/** The key of a failed job. */
export function failedKey(id: string): string {
  return FAILED_PREFIX + id;
}

/** The key of a failed job's place among the newest. Its number falls as the time rises. */
export function newestFailedKey({ ticket, failedAtMs }: Failure): string {
  return `${NEWEST_FAILED_PREFIX}${sortable(10 ** NUMBER_DIGITS - 1 - Math.floor(failedAtMs))}/${ticket.id}`;
}

/** The key of a completed job. */
export function completedKey(id: string): string {
  return COMPLETED_PREFIX + id;
}

/** The key of a completed job's result. */
export function resultKey(id: string): string {
  return `q/value/${id}`;
}

/** The key that briefly preserves the outcome of a job that was deleted soon after it ended. */
export function goneKey(id: string): string {
  return `q/gone/${id}`;
}

/** The key prefix of the marks, which order kept jobs by when they expire. */
export function markPrefix(gauge: Gauge): string {
  return `q/kept-${gauge}/`;
}

/** The key of a worker's roster. */
export function rosterKey(worker: string): string {
  return `q/claim/${worker}`;
}

/** The key that tells a worker that the job with this key was cancelled. */
export function noticeKey(worker: string, key: string): string {
  return `q/cancelled/${worker}/${key}`;
}

/** The key of a schedule. */
export function scheduleKey(name: string): string {
  return SCHEDULE_PREFIX + name;
}

/** The key of a schedule's next tick. */
export function tickKey({ name, nextAtMs }: Pick<Schedule, "name" | "nextAtMs">): string {
  return `${TICK_PREFIX}${sortable(nextAtMs)}/${name}`;
}

/** The number or the time in the key of a ready job, a delayed job, a mark or a tick. */
export function numberIn(key: string): number {
  const start = key.indexOf("/", "q/".length) + 1;
  return Number(key.slice(start, start + NUMBER_DIGITS));
}

/** Pads a number with zeros, so that keys sort numerically. */
export function sortable(number: number): string {
  return String(number).padStart(NUMBER_DIGITS, "0");
}

/** A bound above all keys with this prefix, which ends with a slash. */
export function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}

/** Makes the value of a program from its stored text. The caller declares its type. */
export type Decode = <Value>(text: string) => Value;

/** Parses a stored record. Only the queue writes to its dataset, so the key determines the type. */
export function parsed<T>(text: string): T;
export function parsed<T>(text: string | undefined): T | undefined;
export function parsed<T>(text: string | undefined): T | undefined {
  return text === undefined ? undefined : (JSON.parse(text) as T);
}

/**
 * Parses a record that must exist according to the state records. It can be missing only in a transaction that has read
 * stale state, and so will not commit.
 */
export function required<T>(key: string, text: string | undefined): T {
  if (text === undefined) throw new RangeError(`the dataset of the queue lacks the item "${key}"`);
  return parsed<T>(text);
}

/** The length of a text in UTF-8. */
export function bytesIn(text: string): number {
  return /[\u0080-\uffff]/.test(text) ? utf8.encode(text).length : text.length;
}
