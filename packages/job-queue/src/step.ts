/*
 * The requests of workers. A step ends the attempts that are over, takes new jobs and renews the worker's claim.
 *
 * An outcome counts only if the claim still has its job. A step may be executed twice, because the claim has its number: the second
 * execution tells of the jobs that the first one has taken.
 */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { Endings, type Outcome } from "./endings.ts";
import { Lines } from "./lines.ts";
import {
  type Claim,
  type Claimant,
  claimKey,
  dataKey,
  numberIn,
  parsed,
  type Placed,
  required,
  type Ticket,
} from "./records.ts";
import { type Head, States } from "./states.ts";

/** A job whose attempt is over. */
export interface Ended {
  readonly key: string;
  readonly outcome: Outcome;
}

/** The input of a step. */
export interface StepRequest {
  readonly worker: string;
  /** Differs in each step of this worker. */
  readonly number: number;
  readonly claimant: Claimant;
  readonly ended: readonly Ended[];
  /** The keys of its other jobs. */
  readonly running: readonly string[];
  readonly wantedCount: number;
  /** If a job waits to be isolated: take only that one; take none, to make room for it; or take the others. */
  readonly solo: "take" | "wait" | "pass";
  readonly isRenewalDue: boolean;
  readonly isFull?: boolean | undefined;
}

/** A job that a worker has claimed. */
export interface TakenJob extends Pick<Ticket, "id" | "timeoutMs" | "schedule"> {
  readonly key: string;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** Its data as JSON. Absent if the worker must read it. */
  readonly text?: string | undefined;
}

/** The result of a step. Its durations count from the server's clock. */
export interface Step {
  /** The running jobs that are no longer its own. */
  readonly lost: readonly string[];
  readonly taken: readonly TakenJob[];
  readonly isRenewed: boolean;
  /** True if a job waits to be isolated. */
  readonly hasSolo: boolean;
  /** The other workers that have a claim. */
  readonly others: readonly string[];
  /** Until a delayed job may be due. */
  readonly dueInMs?: number | undefined;
  /** Until a schedule may tick. */
  readonly tickInMs?: number | undefined;
}

/** Returns the jobs of a worker that has ended or is silent, unless it has written its claim again. */
export interface Reclaim {
  readonly worker: string;
  readonly beat: number;
  readonly error: string;
  readonly isFull?: boolean | undefined;
}

/** The data that an answer carries. With quotes and in UTF-8 it takes up to three times as many bytes. */
const CARRIED_LENGTH_MAX = 48_000;

/** Makes a step. */
export async function step(items: ProcedureItems, request: StepRequest): Promise<Step> {
  const { worker, number, claimant, isRenewalDue } = request;
  const work = await ClaimWork.begin(items, request);
  const { head, later, ticks } = await work.states.read("head", "tail", "later", "ticks");
  const held = new Set(work.claim?.keys);
  const isRepeated = work.claim?.step === number;
  const ended = isRepeated ? [] : request.ended.filter(({ key }) => held.delete(key));
  await work.end(ended);
  const lost = request.running.filter((key) => !held.has(key));
  const kept = request.running.filter((key) => held.delete(key));
  const unstarted = await work.tickets([...held]);
  const taken = [...unstarted, ...(await work.take(request, request.wantedCount - unstarted.length))];
  const isRenewed = (isRenewalDue && kept.length > 0) || ended.length > 0 || taken.length > 0;
  const keys = [...kept, ...taken.map(({ key }) => key)];
  if (isRenewed) work.setClaim(head, { ...claimant, step: number, keys });
  work.save();
  const isOpen = head.isPaused !== true;
  const until = (atMs: number): number | undefined =>
    isOpen && atMs !== Infinity ? atMs - items.nowMs : undefined;
  return {
    lost,
    taken: await withData(items, taken),
    isRenewed,
    hasSolo: isOpen && head.returned.some(({ isSolo }) => isSolo),
    others: head.workers.filter((other) => other !== worker),
    dueInMs: until(later.count === 0 ? Infinity : Math.min(...Object.values(later.from).map(numberIn))),
    tickInMs: until(ticks.fromMs ?? Infinity),
  };
}

/** Shows that a worker lives, also while its step is under way. */
export async function renew(items: ProcedureItems, { worker, beat }: Omit<Reclaim, "error">): Promise<null> {
  const claim = parsed<Claim>((await items.getMany([claimKey(worker)]))[0]);
  if (claim !== undefined) items.put(claimKey(worker), JSON.stringify({ ...claim, beat }));
  items.useReserve();
  return null;
}

/** Executes a {@link Reclaim}. */
export async function reclaim(items: ProcedureItems, request: Reclaim): Promise<null> {
  const work = await ClaimWork.begin(items, request);
  const { claim } = work;
  if (claim?.beat !== request.beat) return null;
  const outcome = { type: "crashed", reason: { error: request.error } } as const;
  await work.end(claim.keys.map((key) => ({ key, outcome })));
  work.setClaim((await work.states.read("head")).head, { ...claim, keys: [] });
  work.save();
  return null;
}

/** One run on the claim of a worker. */
class ClaimWork {
  readonly states: States;
  readonly claim: Claim | undefined;
  readonly #items: ProcedureItems;
  readonly #worker: string;
  readonly #lines: Lines;
  readonly #endings: Endings;

  private constructor(
    items: ProcedureItems,
    { worker, isFull = false }: Pick<Reclaim, "worker" | "isFull">,
    claim: Claim | undefined,
  ) {
    this.#items = items;
    this.#worker = worker;
    this.claim = claim;
    this.states = new States(items);
    this.#lines = new Lines(items, this.states);
    this.#endings = new Endings({ items, states: this.states, lines: this.#lines, isFull });
  }

  static async begin(items: ProcedureItems, request: Pick<Reclaim, "worker" | "isFull">): Promise<ClaimWork> {
    const [claim] = await items.getMany([claimKey(request.worker)]);
    return new ClaimWork(items, request, parsed<Claim>(claim));
  }

  async tickets(keys: readonly string[]): Promise<readonly Placed[]> {
    const texts = keys.length === 0 ? [] : await this.#items.getMany(keys);
    return keys.map((key, index) => ({ key, ticket: required<Ticket>(key, texts[index]) }));
  }

  async end(ended: readonly Ended[]): Promise<void> {
    const texts = ended.length === 0 ? [] : await this.#items.getMany(ended.map(({ key }) => key));
    for (const [index, { key, outcome }] of ended.entries())
      await this.#endings.end({ key, ticket: required<Ticket>(key, texts[index]) }, outcome);
  }

  /** Returned jobs go first. */
  async take({ solo }: StepRequest, count: number): Promise<readonly Placed[]> {
    const { head } = await this.states.read("head");
    const isSolo = solo !== "pass" && head.returned.some((job) => job.isSolo);
    if (count <= 0 || head.isPaused === true || (isSolo && solo === "wait")) return [];
    const keys = head.returned
      .filter((job) => job.isSolo === isSolo)
      .slice(0, isSolo ? 1 : count)
      .map(({ key }) => key);
    if (keys.length > 0) head.returned = head.returned.filter(({ key }) => !keys.includes(key));
    const others = solo === "take" ? [] : await this.#lines.take(count - keys.length);
    const taken = [...(await this.tickets(keys)), ...others];
    head.activeCount += taken.length;
    if (taken.length > 0) this.states.changed("head");
    return taken;
  }

  /** Writes the claim, or deletes it if it has no job. */
  setClaim(head: Head, claim: Claim): void {
    const [worker, hadJobs, hasJobs] = [this.#worker, this.claim !== undefined, claim.keys.length > 0];
    if (hasJobs) this.#items.put(claimKey(worker), JSON.stringify(claim));
    else this.#items.delete(claimKey(worker));
    if (hadJobs === hasJobs) return;
    head.workers = hasJobs ? [...head.workers, worker] : head.workers.filter((other) => other !== worker);
    this.states.changed("head");
  }

  save(): void {
    this.states.save();
    // Claims and the head grow only with the jobs that run at once.
    if (!this.#endings.hasGrown) this.#items.useReserve();
  }
}

async function withData(items: ProcedureItems, jobs: readonly Placed[]): Promise<readonly TakenJob[]> {
  let leftLength = CARRIED_LENGTH_MAX;
  const carried = jobs.filter(({ ticket: { dataLength = Infinity } }) => {
    if (dataLength > leftLength) return false;
    leftLength -= dataLength;
    return true;
  });
  const texts =
    carried.length === 0 ? [] : await items.getMany(carried.map(({ ticket }) => dataKey(ticket.id)));
  const byKey = new Map(carried.map(({ key }, index) => [key, texts[index]]));
  return jobs.map(({ key, ticket: { id, startsCount, timeoutMs, schedule } }) => ({
    key,
    id,
    attempt: startsCount + 1,
    timeoutMs,
    schedule,
    text: byKey.get(key),
  }));
}
