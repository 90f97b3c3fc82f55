/* How jobs enter a queue, and how programs change them. The same code runs at the server and within the transaction of a user. */
import type { ProcedureItems, TextReads } from "@holdfast/item-store/internal";
import { Lines } from "./lines.ts";
import { type JobState, type Located, locate, stateByHead, stateByKey } from "./locate.ts";
import {
  dataKey,
  failedKey,
  INDEX_KEY,
  pointerKey,
  recordText,
  type Rules,
  successorKeys,
  type Ticket,
} from "./records.ts";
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

/** One change of a queue's jobs. */
export type Change = { readonly add: NewJob } | { readonly remove: string } | { readonly retry: string };

/** A job that is to follow another one with its id. */
export interface Successor {
  readonly ticket: Ticket;
  readonly isDelayed: boolean;
}

/** The id of a change, unless it is new and random. */
export function chosenIdOf(change: Change): readonly string[] {
  if ("add" in change) return change.add.isNamed === true ? [change.add.id] : [];
  return ["remove" in change ? change.remove : change.retry];
}

/** True if a change may have to find a job that has no pointer. Failed jobs need none, so a full volume lets them go. */
export async function lacksIndex(items: TextReads, changes: readonly Change[]): Promise<boolean> {
  const seeking = changes.filter((each) =>
    "add" in each ? each.add.replaces === true || each.add.runsAgain === true : "remove" in each,
  );
  if (seeking.length === 0 || isWholeIndex((await items.getMany([INDEX_KEY]))[0])) return false;
  const failures = await items.getMany(seeking.flatMap(chosenIdOf).map(failedKey));
  return failures.includes(undefined) || new Set(changes.flatMap(chosenIdOf)).size < changes.length;
}

/** The changes of one run. Each resolves with true if it has changed something. {@link Changes.finish} must follow. */
export class Changes {
  readonly #items: ProcedureItems;
  readonly #states: States;
  readonly #lines: Lines;
  /** New jobs join their lines last, because all producers conflict on the tail. */
  #unplaced: Successor[] = [];

  constructor(items: ProcedureItems, states: States = new States(items)) {
    this.#items = items;
    this.#states = states;
    this.#lines = new Lines(items, states);
  }

  /** The caller has asked {@link lacksIndex}. */
  make(change: Change): Promise<boolean> {
    if ("add" in change) return this.#add(change.add);
    return "remove" in change ? this.#remove(change.remove) : this.#retry(change.retry);
  }

  /** Writes what is left. It may be called again after further changes. */
  async finish(): Promise<void> {
    await this.#place();
    this.#states.save();
  }

  async #add(job: NewJob): Promise<boolean> {
    const { id, rules, dueAtMs, text, schedule, replaces = false, runsAgain = false } = job;
    const ticket = { id, dueAtMs, ...rules, ...FRESH, dataLength: text.length, schedule };
    const entry = { ticket, isDelayed: job.isDelayed === true };
    if (job.isNamed === true && (await this.#isTaken(id))) {
      if (!replaces && !runsAgain) return false;
      const [former, state] = await this.#find(id);
      const mustFollow = state === "active" || (!replaces && former?.ticket.hasSuccessor === true);
      if (former !== undefined && mustFollow) return runsAgain && this.#follow(former, entry, text);
      if (former !== undefined && !replaces && state !== "failed") return this.#update(former, text);
      if (former !== undefined) await this.#takeOut(former, state);
    }
    this.#items.put(dataKey(id), text);
    this.#unplaced.push(entry);
    return true;
  }

  async #remove(id: string): Promise<boolean> {
    const [job, state] = (await this.#isTaken(id)) ? await this.#find(id) : [];
    if (job === undefined || state === "active") return false;
    await this.#takeOut(job, state);
    this.#items.delete(dataKey(id));
    this.#items.delete(pointerKey(id));
    return true;
  }

  async #retry(id: string): Promise<boolean> {
    await this.#place();
    const job = await locate(this.#items, id);
    if (job?.failure === undefined) return false;
    await this.#takeOut(job, "failed");
    this.#unplaced.push({
      ticket: { ...job.ticket, ...FRESH, dueAtMs: this.#items.nowMs },
      isDelayed: false,
    });
    return true;
  }

  async #isTaken(id: string): Promise<boolean> {
    return (await this.#items.getMany([dataKey(id)]))[0] !== undefined;
  }

  /** Nothing if the id is only kept after its job. */
  async #find(id: string): Promise<readonly [Located?, JobState?]> {
    await this.#place();
    const job = await locate(this.#items, id);
    if (job === undefined) return [];
    return [job, stateByKey(job) ?? stateByHead(job, (await this.#states.read("head")).head)];
  }

  #follow({ key, ticket }: Located, successor: Successor, text: string): boolean {
    const [ticketKey, textKey] = successorKeys(ticket.id);
    this.#items.put(ticketKey, JSON.stringify(successor));
    this.#items.put(textKey, text);
    if (ticket.hasSuccessor !== true)
      this.#items.put(key, recordText(key, { ...ticket, hasSuccessor: true }));
    return true;
  }

  /** The job has yet to start, so it is the further run. It keeps its place, and nothing is added. */
  #update({ key, ticket }: Located, text: string): false {
    this.#items.put(dataKey(ticket.id), text);
    this.#items.put(key, recordText(key, { ...ticket, dataLength: text.length }));
    return false;
  }

  /** Deletes the ticket of a job that is not active, with its successor. */
  async #takeOut({ key, ticket }: Located, state: JobState | undefined): Promise<void> {
    this.#items.delete(key);
    if (ticket.hasSuccessor === true) for (const other of successorKeys(ticket.id)) this.#items.delete(other);
    if (state === "delayed") {
      (await this.#states.read("later")).later.count -= 1;
      return this.#states.changed("later");
    }
    const { head } = await this.#states.read("head");
    const returned = head.returned.filter((job) => job.key !== key);
    if (state === "failed") head.failedCount -= 1;
    else if (returned.length === head.returned.length) head.goneCount += 1;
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

const FRESH = { startsCount: 0, crashesCount: 0, isSolo: false } as const;
