/* How jobs enter a queue, and how programs change them. The server runs this code, and a transaction forecasts its results with it. */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems, TextReads } from "@holdfast/item-store/internal";
import { takeFromWorker } from "./cancel.ts";
import { Events } from "./events.ts";
import { Lines } from "./lines.ts";
import { type JobState, type Located, locate, stateByHead, stateByKey } from "./locate.ts";
import {
  completedKey,
  dataKey,
  type Ending,
  failedKey,
  goneKey,
  INDEX_KEY,
  type JobTicket,
  parsed,
  pointerKey,
  recordText,
  required,
  type Roster,
  rosterKey,
  type Rules,
  successorKeys,
} from "./records.ts";
import { isOverAge, Retention } from "./retention.ts";
import { isWholeIndex, States } from "./states.ts";

/** A job that is about to be added. */
export interface NewJob {
  readonly id: string;
  readonly rules: Rules;
  readonly dueAtMs: number;
  /** The job's data, as JSON. */
  readonly text: string;
  readonly isDelayed?: boolean | undefined;
  /** True if the caller chose the id, so a job with this id may already exist. */
  readonly isNamed?: boolean | undefined;
  /** If true, the job replaces an existing job with the same id, unless that job is active. */
  readonly replaces?: boolean | undefined;
  /** If true and the id exists, the job runs after an active job, updates the data of a waiting job, or replaces a job that has ended. */
  readonly runsAgain?: boolean | undefined;
  readonly schedule?: string | undefined;
}

/** New data for the job with the id `update`. */
export interface DataUpdate {
  readonly update: string;
  /** The data, as JSON. */
  readonly text: string;
  /**
   * The attempt that requests the update, if any. An active job can be updated only by its current attempt, and an
   * attempt can update no other job.
   */
  readonly holder?: { readonly worker: string; readonly attempt: number } | undefined;
}

/** One change of a queue's jobs. */
export type Change =
  | { readonly add: NewJob }
  | { readonly remove: string }
  | { readonly cancel: string }
  | { readonly retry: string }
  | { readonly promote: string }
  | DataUpdate;

/** A job that is enqueued when the current job with the same id has ended. */
export interface Successor {
  readonly ticket: JobTicket;
  readonly isDelayed: boolean;
}

/** The id of the job that a change concerns. */
export function idOf(change: Change): string {
  if ("add" in change) return change.add.id;
  if ("update" in change) return change.update;
  if ("promote" in change) return change.promote;
  if ("cancel" in change) return change.cancel;
  return "remove" in change ? change.remove : change.retry;
}

/** The job id of a change as a one-element list. The list is empty for a new job with a generated id. */
export function chosenIdOf(change: Change): readonly string[] {
  return "add" in change && change.add.isNamed !== true ? [] : [idOf(change)];
}

/** The job data that a change stores. A change without data needs no extra space. */
export function dataTextOf(change: Change): string | undefined {
  if ("add" in change) return change.add.text;
  return "update" in change ? change.text : undefined;
}

/**
 * True if the changes may need the index by id, and that index is incomplete. Failed jobs are found without it, so they
 * can be removed even from a full volume.
 */
export async function lacksIndex(items: TextReads, changes: readonly Change[]): Promise<boolean> {
  const seeking = changes.filter((each) =>
    "add" in each ? each.add.replaces === true || each.add.runsAgain === true : !("retry" in each),
  );
  if (seeking.length === 0 || isWholeIndex((await items.getMany([INDEX_KEY]))[0])) return false;
  const failures = await items.getMany(seeking.flatMap(chosenIdOf).map(failedKey));
  return failures.includes(undefined) || new Set(changes.flatMap(chosenIdOf)).size < changes.length;
}

/** Applies changes within one transaction. Each resolves with true if it had an effect. Call {@link Changes.finish} afterwards. */
export class Changes {
  readonly #items: ProcedureItems;
  readonly #states: States;
  readonly #lines: Lines;
  readonly #retention: Retention;
  readonly #events: Events;
  /** Jobs that are yet to be enqueued. That is done last, so that a forecast needs no state record. */
  #unplaced: Successor[] = [];

  constructor(items: ProcedureItems, states: States = new States(items)) {
    this.#items = items;
    this.#states = states;
    this.#lines = new Lines(items, states);
    this.#retention = new Retention(items, states);
    this.#events = new Events(items);
  }

  /** Applies one change. The caller must have checked {@link lacksIndex}. */
  make(change: Change): Promise<boolean> {
    if ("add" in change) return this.#add(change.add);
    if ("update" in change) return this.#update(change);
    if ("promote" in change) return this.#promote(change.promote);
    if ("cancel" in change) return this.#cancel(change.cancel);
    return "remove" in change ? this.#remove(change.remove) : this.#retry(change.retry);
  }

  /** Writes the pending jobs, events and state records. It may be called again after further changes. */
  async finish(): Promise<void> {
    await this.#place();
    await this.#events.save();
    this.#states.save();
  }

  async #add(job: NewJob): Promise<boolean> {
    const { id, rules, dueAtMs, text, schedule, replaces = false, runsAgain = false } = job;
    const ticket = { id, dueAtMs, ...rules, ...FRESH, dataLength: text.length, schedule };
    const entry = { ticket, isDelayed: job.isDelayed === true };
    if (job.isNamed === true && (await this.#isTaken(id)) && !(await this.#freeIfOverAge(id))) {
      if (!replaces && !runsAgain) return false;
      const [former, state] = await this.#find(id);
      if (former !== undefined && state === "active")
        return runsAgain && this.#storeSuccessor(former, entry, text);
      if (former !== undefined && !replaces && former.ending === undefined)
        return await this.#renew(former, rules, text);
      if (former !== undefined) await this.#takeOut(former, state);
    }
    this.#items.put(dataKey(id), text);
    this.#unplaced.push(entry);
    return true;
  }

  async #remove(id: string): Promise<boolean> {
    const [job, state] = (await this.#isTaken(id)) ? await this.#find(id) : [];
    if (job === undefined || state === "active") return false;
    await this.#delete(job, state);
    // The stored outcome of an earlier job with this id must not be mistaken for this job's outcome.
    if ((await this.#items.getMany([goneKey(id)]))[0] !== undefined) this.#items.delete(goneKey(id));
    this.#events.tell({ type: "removed", id, atMs: this.#items.nowMs });
    return true;
  }

  async #cancel(id: string): Promise<boolean> {
    const [job, state] = (await this.#isTaken(id)) ? await this.#find(id) : [];
    if (job === undefined || state === "completed") return false;
    await this.#delete(job, state);
    const event = { type: "removed", id, atMs: this.#items.nowMs, isCancelled: true } as const;
    await this.#retention.keepOutcome(event);
    this.#events.tell(event);
    return true;
  }

  async #delete(job: Located, state: JobState | undefined): Promise<void> {
    if (job.ending !== undefined) return await this.#retention.discard(job.ending);
    await this.#takeOut(job, state);
    this.#items.delete(dataKey(job.ticket.id));
    this.#items.delete(pointerKey(job.ticket.id));
  }

  async #retry(id: string): Promise<boolean> {
    const [job, state] = await this.#find(id);
    if (job === undefined || state !== "failed") return false;
    await this.#takeOut(job, "failed");
    this.#unplaced.push({
      ticket: { ...job.ticket, ...FRESH, dueAtMs: this.#items.nowMs },
      isDelayed: false,
    });
    return true;
  }

  async #promote(id: string): Promise<boolean> {
    const [job, state] = await this.#find(id);
    if (job === undefined || state !== "delayed") return false;
    // A job that is already due keeps its position, ahead of the jobs that were added since.
    if (job.ticket.dueAtMs <= this.#items.nowMs) return true;
    await this.#leaveLine(job.key, state);
    this.#unplaced.push({ ticket: { ...job.ticket, dueAtMs: this.#items.nowMs }, isDelayed: false });
    return true;
  }

  async #update({ update: id, text, holder }: DataUpdate): Promise<boolean> {
    const [job, state] = await this.#find(id);
    if (job === undefined || state === "completed") return false;
    if (holder === undefined ? state === "active" : !(await this.#isHeld(job, holder))) return false;
    this.#rewrite(job, text);
    // The successor is updated too, or it would restore older data. An update by the handler applies only to the
    // current job.
    const next = holder === undefined ? await this.#successorOf(job.ticket) : undefined;
    if (next !== undefined)
      this.#storeSuccessor(job, { ...next, ticket: { ...next.ticket, dataLength: text.length } }, text);
    return true;
  }

  async #successorOf({ id, hasSuccessor }: JobTicket): Promise<Successor | undefined> {
    const [key] = successorKeys(id);
    return hasSuccessor && required<Successor>(key, (await this.#items.getMany([key]))[0]);
  }

  async #isHeld({ key, ticket }: Located, holder: NonNullable<DataUpdate["holder"]>): Promise<boolean> {
    const roster = parsed<Roster>((await this.#items.getMany([rosterKey(holder.worker)]))[0]);
    return roster?.keys.includes(key) === true && ticket.startsCount + 1 === holder.attempt;
  }

  /** Deletes an ended job whose retention has expired, in case no worker is running to do so. True if the id is now free. */
  async #freeIfOverAge(id: string): Promise<boolean> {
    const [failed, completed] = await this.#items.getMany([failedKey(id), completedKey(id)]);
    const ending = parsed<Ending>(failed ?? completed);
    if (ending === undefined || !isOverAge(ending, this.#items.nowMs)) return false;
    await this.#retention.discard(ending);
    return !(await this.#isTaken(id));
  }

  async #isTaken(id: string): Promise<boolean> {
    return (await this.#items.getMany([dataKey(id)]))[0] !== undefined;
  }

  /** Finds a job and its state. The result is empty if only the id is still reserved, or if the job's retention has expired. */
  async #find(id: string): Promise<readonly [Located?, JobState?]> {
    await this.#place();
    const job = await locate(this.#items, id);
    if (job === undefined || isOverAge(job.ending, this.#items.nowMs)) return [];
    return [job, stateByKey(job) ?? stateByHead(job, (await this.#states.read("head")).head)];
  }

  #storeSuccessor({ key, ticket }: Located, successor: Successor, text: string): boolean {
    const [ticketKey, textKey] = successorKeys(ticket.id);
    this.#items.put(ticketKey, encodeJson(successor));
    this.#items.put(textKey, text);
    if (ticket.hasSuccessor !== true)
      this.#items.put(key, recordText(key, { ...ticket, hasSuccessor: true }));
    return true;
  }

  /**
   * Handles `runAgain` for a job that has not started: the job gets the new data and fresh attempts, and keeps its
   * position. No job is added.
   */
  async #renew({ key, ticket }: Located, rules: Rules, text: string): Promise<false> {
    const next = (await this.#successorOf(ticket))?.ticket;
    if (next !== undefined) for (const other of successorKeys(ticket.id)) this.#items.delete(other);
    // Callers may wait for the outcome of either run.
    const {
      attempts,
      keepCompleted = next?.keepCompleted ?? ticket.keepCompleted,
      keepFailed = next?.keepFailed ?? ticket.keepFailed,
    } = rules;
    const unset = [
      ...(rules.unset ?? []).filter((name) => name === "attempts"),
      ...(ticket.unset ?? []).filter((name) => name !== "attempts"),
    ];
    const renewed = {
      ...ticket,
      ...FRESH,
      attempts,
      unset: unset.length === 0 ? undefined : unset,
      keepCompleted,
      keepFailed,
      declined: ticket.declined?.filter((name) => name === "keepIdMs" || rules.declined?.includes(name)),
      hasSuccessor: undefined,
    };
    this.#rewrite({ key, ticket: renewed }, text);
    return false;
  }

  #rewrite({ key, ticket: former, ending }: Located, text: string): void {
    const ticket = { ...former, dataLength: text.length };
    this.#items.put(dataKey(ticket.id), text);
    this.#items.put(
      key,
      recordText(key, ending !== undefined && "failedAtMs" in ending ? { ...ending, ticket } : ticket),
    );
  }

  /** Deletes the ticket of a job, with its successor. */
  async #takeOut({ key, ticket, ending }: Located, state: JobState | undefined): Promise<void> {
    if (ticket.hasSuccessor === true) for (const other of successorKeys(ticket.id)) this.#items.delete(other);
    if (state === "active") return await takeFromWorker(this.#items, this.#states, key);
    await (ending === undefined ? this.#leaveLine(key, state) : this.#retention.takeOut(ending));
  }

  async #leaveLine(key: string, state: JobState | undefined): Promise<void> {
    this.#items.delete(key);
    if (state === "delayed") {
      (await this.#states.read("later")).later.count -= 1;
      return this.#states.changed("later");
    }
    const { head } = await this.#states.read("head");
    const returned = head.returned.filter((job) => job.key !== key);
    if (returned.length === head.returned.length) head.goneCount += 1;
    head.returned = returned;
    this.#states.changed("head");
  }

  async #place(): Promise<void> {
    const unplaced = this.#unplaced;
    this.#unplaced = [];
    for (const { ticket, isDelayed } of unplaced)
      await (isDelayed ? this.#lines.postpone(ticket) : this.#lines.append(ticket));
  }
}

const FRESH = {
  startsCount: 0,
  crashesCount: 0,
  isSolo: false,
  reason: undefined,
  progress: undefined,
} as const;
