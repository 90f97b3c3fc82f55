/*
 * The items of a queue's dataset (docs/formats/queues.md). All values are JSON, and all keys share their first byte, and so one lock.
 *
 * The states say where the next tickets are, for each priority. So no request passes the keys of finished jobs, however many there were.
 *
 * A ticket is padded to the size of a failure with a short message. So a job never grows on its way, and a full database lets it move.
 */
import { utf8 } from "@holdfast/environment";

/** How long a job is kept after its end. It leaves as soon as one of the two limits is reached. */
export interface KeepRule {
  /** The job leaves this many milliseconds after its end. */
  readonly ageMs?: number | undefined;
  /** The job leaves when this many later jobs with such a rule have ended in the same state. */
  readonly count?: number | undefined;
}

/** How a job is run, retried and remembered. */
export interface Rules {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly keepIdMs: number;
  /** Absent: 0. */
  readonly priority?: number | undefined;
  readonly timeoutMs?: number | undefined;
  /** Absent: a completed job is deleted. */
  readonly keepCompleted?: KeepRule | undefined;
  /** Absent: a failed job stays. */
  readonly keepFailed?: KeepRule | undefined;
}

/** A job without its data. */
export interface Ticket extends Rules {
  readonly id: string;
  readonly dueAtMs: number;
  /** Attempts that are over. A claim stands for one more. */
  readonly startsCount: number;
  /** Those among them that ended with their process. */
  readonly crashesCount: number;
  /** True if the next attempt is isolated in its process. */
  readonly isSolo: boolean;
  /** Characters of its data; absent in format 3. */
  readonly dataLength?: number | undefined;
  /** The name of the schedule that has added it. */
  readonly schedule?: string | undefined;
  /** True if another job with this id follows its end. */
  readonly hasSuccessor?: true | undefined;
  /** Why its last attempt has failed. */
  readonly reason?: Reason | undefined;
  /** The last report of a handler, as JSON. */
  readonly progress?: string | undefined;
}

/** A ticket and where it is. */
export interface Placed {
  readonly key: string;
  readonly ticket: Ticket;
}

/** Why an attempt has failed. */
export interface Reason {
  readonly error: string;
  /** The `name` of the error, unless it is "Error". */
  readonly errorName?: string;
  /** The `code` of the error. */
  readonly errorCode?: string | number;
  readonly stack?: string;
  /** The messages of the errors behind it. */
  readonly causes?: readonly string[];
}

/** A job that is not tried again. */
export interface Failure extends Reason {
  readonly ticket: Ticket;
  readonly failedAtMs: number;
  /** Its place among the failed jobs with a {@link KeepRule}. */
  readonly number?: number | undefined;
}

/** A completed job that is kept. */
export interface Completion {
  readonly ticket: Ticket;
  readonly finishedAtMs: number;
  /** Its place among the completed jobs with a {@link KeepRule}. */
  readonly number: number;
  /** Characters of its result; absent if it has none. */
  readonly resultLength?: number | undefined;
  /** True if the database had no space for its result. */
  readonly isResultLost?: true | undefined;
}

/** The record of a job that has ended. */
export type Ending = Failure | Completion;

/** What makes kept jobs leave: the time, or the number of jobs that have ended in one state. */
export type Gauge = "time" | "completed" | "failed";

/** Where a job has last begun to wait: its priority, and its number among the ready jobs or its due time. */
export type Pointer = readonly [priority: number, kind: "ready" | "later", place: number];

/** A `ProcessIdentity` as JSON can hold it. */
export interface StoredProcess {
  readonly hostName: string;
  readonly bootId: string;
  readonly namespace: string;
  readonly pid: number;
  readonly startTime: string;
}

/** What a worker says of itself. */
export interface Claimant {
  readonly process: StoredProcess;
  /** Names the socket that shows the end of its process. Absent in format 3, where each worker had its own. */
  readonly socket?: string | undefined;
  /** The id of its volume, and the inode of that volume's file. They tell a claim that has come with a copy. Absent in earlier releases. */
  readonly volume?: string | undefined;
  readonly inode?: string | undefined;
  readonly leaseMs: number;
  /** Differs in each write of this worker. */
  readonly beat: number;
}

/** The jobs of one worker. It is an ordinary item, so it outlasts an eviction. */
export interface Claim extends Claimant {
  /** The number of the step that has written it. */
  readonly step?: number | undefined;
  /** True if the outcomes of that step came too late. */
  readonly isDisowned?: true | undefined;
  /** The last tick that each schedule has skipped for one of these jobs since the worker's last step. */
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
  /** The clock by which the next tick was worked out. Absent before format 5. */
  readonly sinceMs?: number | undefined;
  /** The last tick that has got a job. */
  readonly lastAtMs?: number | undefined;
}

/** The beginning of the keys of the states. */
export const STATE_PREFIX: string = "q/state/";

/** The state that workers change. */
export const HEAD_KEY: string = `${STATE_PREFIX}head`;

/** The state of the ready jobs that producers change. */
export const TAIL_KEY: string = `${STATE_PREFIX}tail`;

/** The state of the delayed jobs. */
export const LATER_KEY: string = `${STATE_PREFIX}later`;

/** The state of the schedules. Every worker is woken when it is written. */
export const TICKS_KEY: string = `${STATE_PREFIX}ticks`;

/** Absent in format 3, whose jobs have no pointers. */
export const INDEX_KEY: string = `${STATE_PREFIX}index`;

/** The events of the last commit that had any. */
export const EVENTS_KEY: string = "q/events";

/** The beginning of the keys of completed jobs. */
export const COMPLETED_PREFIX: string = "q/completed/";

/** The beginning of the keys of failed jobs. */
export const FAILED_PREFIX: string = "q/failed/";

/** The beginning of the keys of schedules. */
export const SCHEDULE_PREFIX: string = "q/schedule/";

/** The beginning of the keys that order the schedules by their next ticks. */
export const TICK_PREFIX: string = "q/tick/";

/** The keys of all ready and delayed tickets lie between these two, and no others do. */
export const WAITING_KEYS: { readonly from: string; readonly to: string } = { from: "q/later", to: "q/s" };

/** Enough for the times of the next 30,000 years, and for all jobs of that time. */
const NUMBER_DIGITS = 15;

/** The size of a job's record with its key, without twice its id. It leaves about 100 bytes for the message of a failure. */
const RECORD_BYTES = 300;

/** The further size of a record for each {@link KeepRule}. */
const KEEP_RULE_BYTES = 72;

/** The size of a mark with its key, without the id. */
const MARK_BYTES = 40;

/** The size of the longest pointer. */
const POINTER_LENGTH = 30;

/** The value of a job's item, padded with spaces. */
export function recordText(key: string, record: Ticket | Failure): string {
  const text = JSON.stringify(record);
  return text + " ".repeat(Math.max(0, spareBytesOf(key, record, text)));
}

/** Below zero if the record is larger than the job was before. */
export function spareBytesOf(
  key: string,
  record: Ticket | Failure,
  text: string = JSON.stringify(record),
): number {
  const { id, dataLength, keepCompleted, keepFailed } = "ticket" in record ? record.ticket : record;
  // Format 3 has neither that field nor the room for it.
  const recordBytes = dataLength === undefined ? RECORD_BYTES - 20 : RECORD_BYTES;
  const idBytes = bytesIn(JSON.stringify(id));
  const rulesBytes =
    KEEP_RULE_BYTES * (Number(keepCompleted !== undefined) + Number(keepFailed !== undefined));
  // A ticket holds the room for the marks of its failure.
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
  return JSON.stringify(pointer).padEnd(POINTER_LENGTH);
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

/** The keys of the ticket and the data of the job that follows the one with this id. */
export function successorKeys(id: string): readonly [ticket: string, data: string] {
  return [`q/again/ticket/${id}`, `q/again/data/${id}`];
}

/** The beginning of the keys of the ready jobs of one priority. */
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

/** The beginning of the keys of the delayed jobs of one priority. */
export function laterPrefix(priority: number): string {
  return priority === 0 ? "q/later/" : `q/later:${priority}/`;
}

/** The key of a delayed job. */
export function laterKey({ id, priority = 0, dueAtMs }: Pick<Ticket, "id" | "priority" | "dueAtMs">): string {
  return `${laterPrefix(priority)}${sortable(dueAtMs)}/${id}`;
}

/** The key of a delayed job that was taken. */
export function wokenKey(id: string): string {
  return `q/woken/${id}`;
}

/** The key of a failed job. */
export function failedKey(id: string): string {
  return FAILED_PREFIX + id;
}

/** The key of a completed job. */
export function completedKey(id: string): string {
  return COMPLETED_PREFIX + id;
}

/** The key of a completed job's result. */
export function resultKey(id: string): string {
  return `q/value/${id}`;
}

/** The key of the outcome of a job that has left soon after its end. */
export function goneKey(id: string): string {
  return `q/gone/${id}`;
}

/** The beginning of the keys that order kept jobs by when they leave. */
export function markPrefix(gauge: Gauge): string {
  return `q/kept-${gauge}/`;
}

/** The key of a worker's claim. */
export function claimKey(worker: string): string {
  return `q/claim/${worker}`;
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

/** A number as it stands in keys. */
export function sortable(number: number): string {
  return String(number).padStart(NUMBER_DIGITS, "0");
}

/** A bound above all keys with this prefix, which ends with a slash. */
export function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}

/** The record in a value. Only the queue writes to its dataset, so the key tells the type. */
export function parsed<T>(text: string): T;
export function parsed<T>(text: string | undefined): T | undefined;
export function parsed<T>(text: string | undefined): T | undefined {
  return text === undefined ? undefined : (JSON.parse(text) as T);
}

/** The record in a value that the states promise. It is missing only in a run that has read outdated states, and will not commit. */
export function required<T>(key: string, text: string | undefined): T {
  if (text === undefined) throw new RangeError(`the dataset of the queue lacks the item "${key}"`);
  return parsed<T>(text);
}

/** The length of a text in UTF-8. */
export function bytesIn(text: string): number {
  return /[\u0080-\uffff]/.test(text) ? utf8.encode(text).length : text.length;
}
