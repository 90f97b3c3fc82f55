/*
 * The requests of workers. A step ends the attempts that are over, takes new jobs and renews the worker's roster.
 *
 * An outcome counts only if the roster still has its job. A step may be executed twice, because the roster has its number: the second
 * execution returns the jobs that the first one has taken.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { readNotices } from "./cancel.ts";
import { Endings, type Outcome } from "./endings.ts";
import { Events } from "./events.ts";
import { Throttle } from "./limits.ts";
import { Lines } from "./lines.ts";
import { type NamedRules, setQueueRules, withQueueRules } from "./queue-rules.ts";
import {
  dataKey,
  type JobTicket,
  numberIn,
  parsed,
  type Placed,
  recordText,
  required,
  type Roster,
  rosterKey,
  type WorkerIdentity,
} from "./records.ts";
import { Retention } from "./retention.ts";
import { firstTickMs, makeUpTicks } from "./schedules.ts";
import { type Head, type QueueRules, States, waitingCountOf } from "./states.ts";

/** A job whose attempt is over. */
export interface Ended {
  readonly key: string;
  readonly outcome: Outcome;
}

/** The latest progress of a job, as JSON. */
export interface Progress {
  readonly key: string;
  readonly text: string;
}

/** The input of a step. */
export interface StepRequest {
  readonly worker: string;
  /** Identifies the step among those of this worker, so that a repeated execution is detected. */
  readonly number: number;
  readonly claimant: WorkerIdentity;
  readonly ended: readonly Ended[];
  /** The keys of the worker's jobs that have not ended. */
  readonly running: readonly string[];
  /** The number of jobs in `running` whose handlers have not begun. The default is 0. */
  readonly unbegunCount?: number | undefined;
  /**
   * Under a rate limit, the worker begins handlers only within this time after sending the step. If absent, there is no
   * deadline.
   */
  readonly beginWithinMs?: number | undefined;
  /** Progress reports of both running and ended jobs. */
  readonly progress?: readonly Progress[] | undefined;
  readonly wantedCount: number;
  /**
   * Applies if a waiting job must run in isolation: "take" takes only that job, "wait" takes none so that the worker
   * drains, and "pass" takes the other jobs.
   */
  readonly solo: "take" | "wait" | "pass";
  readonly isRenewalDue: boolean;
  readonly isFull?: boolean | undefined;
  /** Replaces these rules of the queue before any job is taken. */
  readonly rules?: NamedRules | undefined;
}

/** A job that a worker has taken. */
export interface TakenJob extends Pick<JobTicket, "id" | "timeoutMs" | "schedule"> {
  readonly key: string;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** True if the job has no further attempt. */
  readonly isLast?: true | undefined;
  /** True if the handler's result is stored. */
  readonly keepsResult?: true | undefined;
  /** Its data as JSON. Absent if the worker must read it. */
  readonly text?: string | undefined;
}

/** The result of a step. Its durations count from the server's clock. */
export interface Step {
  /** The keys of running jobs that the worker's roster no longer holds. */
  readonly lost: readonly string[];
  /** The keys of the lost or ended jobs that were cancelled. Their outcomes have not counted. */
  readonly cancelled?: readonly string[] | undefined;
  readonly taken: readonly TakenJob[];
  readonly isRenewed: boolean;
  /**
   * True if the roster no longer held all ended jobs that were not cancelled. Either they were reclaimed, or an earlier execution of this step
   * ended them and deleted the roster.
   */
  readonly isDisowned?: true | undefined;
  /** True if the worker must send another step as soon as its jobs have begun, to start their windows in the rate limit. */
  readonly isStartAwaited?: true | undefined;
  /** True if the worker's unbegun jobs have lost their slots in the rate limit. The worker must give them back. */
  readonly isStartRefused?: true | undefined;
  /** True if the request's rules are stored. A worker sends them until it gets this. */
  readonly hasStoredRules?: true | undefined;
  /** True if a job waits to be isolated. */
  readonly hasSolo: boolean;
  /** The other workers that have a roster. */
  readonly others: readonly string[];
  /** The time until a delayed job may be due, or a limit lets a job start. */
  readonly dueInMs?: number | undefined;
  /** The time until a schedule may tick. */
  readonly tickInMs?: number | undefined;
  /** The time until a kept job may expire. */
  readonly trimInMs?: number | undefined;
}

/** A request to take back the jobs of a dead or silent worker. It has no effect if the roster's `beat` has changed. */
export interface Reclaim {
  readonly worker: string;
  readonly beat: number;
  readonly error: string;
  readonly isFull?: boolean | undefined;
}

/** The maximum number of characters of job data in one reply. Escaped and in UTF-8, they take up to three times as many bytes. */
const CARRIED_LENGTH_MAX = 48_000;

const STATES = ["head", "tail", "later", "ticks"] as const;

/** Executes a worker's step: records outcomes, takes new jobs and renews the roster. */
export async function step(items: ProcedureItems, request: StepRequest): Promise<Step> {
  const { worker, number, claimant, unbegunCount = 0 } = request;
  const work = await RosterWork.begin(items, request);
  const { throttle } = work;
  const { head, tail, later, ticks } = await work.states.read(...STATES);
  if (request.rules !== undefined) await setQueueRules(work.states, request.rules);
  const held = new Set(work.roster?.keys);
  const isRepeated = work.roster?.step === number;
  // The first execution of a repeated step may have taken a new job with the key of a cancelled one.
  const reported = [...request.running, ...request.ended.map(({ key }) => key)];
  const doubted = isRepeated ? reported : reported.filter((key) => !held.has(key));
  const cancelled = doubted.length === 0 ? [] : await readNotices(items, request, doubted);
  const progress = isRepeated ? [] : (request.progress?.filter(({ key }) => held.has(key)) ?? []);
  if (progress.length > 0) await work.report(progress);
  const outcomes = request.ended.filter(({ key }) => !cancelled.includes(key));
  const ended = isRepeated ? [] : outcomes.filter(({ key }) => held.delete(key));
  const isDisowned = isRepeated ? work.roster?.isDisowned : ended.length < outcomes.length || undefined;
  await work.end(ended);
  const lost = request.running.filter((key) => !held.has(key) || cancelled.includes(key));
  const kept = request.running.filter((key) => !cancelled.includes(key) && held.delete(key));
  const unstarted = await work.tickets([...held]);
  const mayBegin = throttle.begun(worker, Math.min(unbegunCount, kept.length) + unstarted.length);
  const fresh = mayBegin ? await work.take(request, request.wantedCount - unstarted.length) : [];
  throttle.took(worker, { count: fresh.length, withinMs: request.beginWithinMs });
  const taken = [...unstarted, ...fresh];
  const isRenewalDue = request.isRenewalDue || work.roster?.skipped !== undefined;
  const isRenewed = (isRenewalDue && kept.length > 0) || progress.length + ended.length + taken.length > 0;
  const keys = [...kept, ...taken.map(({ key }) => key)];
  if (isRenewed) work.setRoster({ ...claimant, step: number, atMs: items.nowMs, isDisowned, keys });
  const trimInMs = head.kept && (await work.retention.trim(head.kept));
  await work.save();
  const hasRoom = throttle.roomCount > 0;
  const dueAtMs = later.count === 0 ? Infinity : Math.min(...Object.values(later.from).map(numberIn));
  const isHeldBack = !hasRoom && waitingCountOf(head, tail) > 0;
  const isOpen = head.isPaused !== true;
  const until = (atMs: number): number | undefined =>
    isOpen && atMs !== Infinity ? atMs - items.nowMs : undefined;
  return {
    lost,
    cancelled: cancelled.length === 0 ? undefined : cancelled,
    taken: await withData(items, taken, head.rules),
    isRenewed,
    isDisowned,
    isStartAwaited: throttle.unbegunCountOf(worker) > 0 || undefined,
    isStartRefused: !mayBegin || undefined,
    hasStoredRules: request.rules && true,
    hasSolo: isOpen && hasRoom && head.returned.some(({ isSolo }) => isSolo),
    others: head.workers.filter((other) => other !== worker),
    dueInMs: until(Math.max(isHeldBack ? -Infinity : dueAtMs, throttle.opensAtMs)),
    tickInMs: until(firstTickMs(ticks, items.nowMs)),
    trimInMs,
  };
}

/** Updates the heartbeat in a worker's roster. A worker may send this while its step is in flight. */
export async function renew(items: ProcedureItems, { worker, beat }: Omit<Reclaim, "error">): Promise<null> {
  const roster = parsed<Roster>((await items.getMany([rosterKey(worker)]))[0]);
  if (roster !== undefined) items.put(rosterKey(worker), encodeJson({ ...roster, beat, atMs: items.nowMs }));
  items.useReserve();
  return null;
}

/** Executes a {@link Reclaim}. Returns the attempts that it has ended. */
export async function reclaim(items: ProcedureItems, request: Reclaim): Promise<readonly TakenJob[]> {
  const work = await RosterWork.begin(items, request);
  const { roster } = work;
  if (roster?.beat !== request.beat) return [];
  const jobs = await withData(items, await work.tickets(roster.keys));
  const outcome = { type: "crashed", reason: { error: request.error } } as const;
  await work.end(roster.keys.map((key) => ({ key, outcome })));
  work.throttle.begun(request.worker, 0);
  work.setRoster({ ...roster, keys: [] });
  if (roster.skipped !== undefined && request.isFull !== true) await work.makeUpTicks(roster);
  // These failures may push kept jobs over their count limit, and only the steps of workers delete such jobs.
  await work.states.wakeWorkers();
  await work.save();
  return jobs;
}

/** Updates a worker's roster and its jobs within one transaction. */
class RosterWork {
  readonly states: States;
  readonly roster: Roster | undefined;
  readonly throttle: Throttle;
  readonly retention: Retention;
  readonly #items: ProcedureItems;
  readonly #worker: string;
  readonly #head: Head;
  readonly #lines: Lines;
  readonly #events: Events | undefined;
  readonly #endings: Endings;

  private constructor(
    items: ProcedureItems,
    { worker, isFull = false }: Pick<Reclaim, "worker" | "isFull">,
    { roster, states, head }: Pick<RosterWork, "roster" | "states"> & { readonly head: Head },
  ) {
    this.#items = items;
    this.#worker = worker;
    this.#head = head;
    this.roster = roster;
    this.states = states;
    this.throttle = new Throttle(head, states, items.nowMs);
    this.retention = new Retention(items, states);
    this.#lines = new Lines(items, states);
    this.#events = head.isFollowed && new Events(items);
    const { throttle, retention } = this;
    this.#endings = new Endings({
      items,
      states,
      head,
      lines: this.#lines,
      retention,
      throttle,
      events: this.#events,
      isFull,
    });
  }

  static async begin(
    items: ProcedureItems,
    request: Pick<Reclaim, "worker" | "isFull">,
  ): Promise<RosterWork> {
    const [roster] = await items.getMany([rosterKey(request.worker)]);
    const states = new States(items);
    const { head } = await states.read(...STATES);
    return new RosterWork(items, request, { roster: parsed<Roster>(roster), states, head });
  }

  async report(progress: readonly Progress[]): Promise<void> {
    const texts = await this.#items.getMany(progress.map(({ key }) => key));
    for (const [index, { key, text }] of progress.entries())
      this.#endings.report({ key, ticket: required<JobTicket>(key, texts[index]) }, text);
  }

  async tickets(keys: readonly string[]): Promise<readonly Placed[]> {
    const texts = keys.length === 0 ? [] : await this.#items.getMany(keys);
    return keys.map((key, index) => ({ key, ticket: required<JobTicket>(key, texts[index]) }));
  }

  async end(ended: readonly Ended[]): Promise<void> {
    const texts = ended.length === 0 ? [] : await this.#items.getMany(ended.map(({ key }) => key));
    for (const [index, { key, outcome }] of ended.entries())
      await this.#endings.end({ key, ticket: required<JobTicket>(key, texts[index]) }, outcome);
  }

  async makeUpTicks(roster: Roster): Promise<void> {
    this.#endings.hasGrown = true;
    await makeUpTicks(this.#items, this.states, roster);
  }

  /** Takes jobs for the worker. Jobs that any worker has lost or given back go first. */
  async take({ solo, isFull }: StepRequest, wantedCount: number): Promise<readonly Placed[]> {
    const head = this.#head;
    const count = Math.min(wantedCount, this.throttle.roomCount);
    const isSolo = solo !== "pass" && head.returned.some((job) => job.isSolo);
    if (count <= 0 || head.isPaused === true || (isSolo && solo === "wait")) return [];
    const keys = head.returned
      .filter((job) => job.isSolo === isSolo && job.isHeld !== true)
      .slice(0, isSolo ? 1 : count)
      .map(({ key }) => key);
    const returned = await this.#lines.takeReturned(head, keys);
    const others = solo === "take" ? [] : await this.#lines.take(count - keys.length);
    // A job that is kept needs space which its ticket has not reserved.
    const rules =
      isFull === true ? { ...head.rules, keepCompleted: undefined, keepFailed: undefined } : head.rules;
    const taken = [...returned, ...others].map((job) => this.#withRules(job, rules));
    head.activeCount += taken.length;
    for (const { ticket } of taken)
      this.#events?.tell({
        type: "active",
        id: ticket.id,
        atMs: this.#items.nowMs,
        attempt: ticket.startsCount + 1,
      });
    if (taken.length > 0) this.states.changed("head");
    return taken;
  }

  /** Writes the roster, or deletes it if it has no job. */
  setRoster(roster: Roster): void {
    const head = this.#head;
    const [worker, hadJobs, hasJobs] = [this.#worker, this.roster !== undefined, roster.keys.length > 0];
    if (hasJobs) this.#items.put(rosterKey(worker), encodeJson(roster));
    else this.#items.delete(rosterKey(worker));
    if (hadJobs === hasJobs) return;
    head.workers = hasJobs ? [...head.workers, worker] : head.workers.filter((other) => other !== worker);
    this.states.changed("head");
  }

  async save(): Promise<void> {
    if (this.throttle.hasOpened) await this.states.wakeWorkers();
    if (this.#events !== undefined) await this.#events.save();
    this.states.save();
    // The reserved space suffices, because rosters, events and the head grow only with the number of concurrent jobs.
    if (!this.#endings.hasGrown) this.#items.useReserve();
  }

  #withRules(job: Placed, rules: QueueRules | undefined): Placed {
    const { key, ticket: former } = job;
    const ticket = withQueueRules(former, rules);
    if (ticket === former) return job;
    this.#items.put(key, recordText(key, ticket));
    this.#endings.hasGrown ||=
      ticket.keepCompleted !== former.keepCompleted || ticket.keepFailed !== former.keepFailed;
    return { key, ticket };
  }
}

async function withData(
  items: ProcedureItems,
  jobs: readonly Placed[],
  rules?: QueueRules,
): Promise<readonly TakenJob[]> {
  let leftLength = CARRIED_LENGTH_MAX;
  const carried = jobs.filter(({ ticket: { dataLength = Infinity } }) => {
    if (dataLength > leftLength) return false;
    leftLength -= dataLength;
    return true;
  });
  const texts =
    carried.length === 0 ? [] : await items.getMany(carried.map(({ ticket }) => dataKey(ticket.id)));
  const byKey = new Map(carried.map(({ key }, index) => [key, texts[index]]));
  return jobs.map(({ key, ticket: { id, startsCount, attempts, keepCompleted, timeoutMs, schedule } }) => ({
    key,
    id,
    attempt: startsCount + 1,
    isLast: startsCount + 1 >= attempts || undefined,
    keepsResult: keepCompleted && true,
    timeoutMs: timeoutMs ?? rules?.timeoutMs,
    schedule,
    text: byKey.get(key),
  }));
}
