/*
 * Chooses the next task, and the member that fetches it.
 *
 * Fillers are preferred. Without one, a task goes to a member that asked for it. A task stands in a queue of each candidate, so choosing
 * never visits tasks that nobody can fetch.
 */
import { FETCHING_SHARE } from "../pieces.ts";
import { MEMBER_CLAIMS_MAX } from "../protocol/fetch-claim-messages.ts";
import { FairQueue } from "./fair-queue.ts";
import { type Tier, tierOf, type FetchPace } from "./pace.ts";
import type { Task } from "./task.ts";

/** Claims in one cache, which limits the load on its origin. */
const CACHE_CLAIMS_MAX = 32;

/** The share of the claims that one name, or all tasks that are not urgent, may fill. The rest is kept for new readers. */
const CROWD_SHARE = 0.75;

/** Tiers in the order of their priority, each with the claims that one member may have in it. */
const TIERS: readonly (readonly [Tier, number])[] = [
  ["suspect", 1],
  ["retry", MEMBER_CLAIMS_MAX * CROWD_SHARE],
  ["urgent", MEMBER_CLAIMS_MAX],
  ["ahead", MEMBER_CLAIMS_MAX * CROWD_SHARE],
];

/** A member that fetches. */
export interface Fetcher {
  readonly rid: bigint;
  readonly claims: Map<Task, Tier>;
  readonly queues: Readonly<Record<Tier, FairQueue>>;
  stallMs: number;
}

/** A task and the member that is to fetch it. */
export interface Choice {
  readonly task: Task;
  readonly fetcher: Fetcher;
}

/** The queues of one cache. */
export class Scheduler {
  capacityBytes: number = Infinity;
  readonly #pace: FetchPace;
  readonly #fetchers: Map<bigint, Fetcher> = new Map();
  readonly #fillers: Set<bigint> = new Set();
  readonly #places: Map<Task, readonly FairQueue[]> = new Map();
  readonly #claimed: Map<Task, Fetcher> = new Map();
  #deadline = Infinity;

  constructor(pace: FetchPace) {
    this.#pace = pace;
  }

  /** When a pause ends that holds back a task. */
  get deadline(): number {
    return this.#deadline;
  }

  get fillers(): ReadonlySet<bigint> {
    return this.#fillers;
  }

  /** Bytes that claims are going to add to the volume. */
  get claimedBytes(): number {
    return this.#claimed.keys().reduce((bytes, task) => bytes + task.nextBytes, 0);
  }

  /** Adds a fetcher, or changes it. True if the candidates of tasks may have changed. */
  enrol(rid: bigint, role: "reader" | "filler", stallMs: number): boolean {
    const known = this.#fetchers.get(rid);
    const wasFiller = this.#fillers.has(rid);
    if (role === "filler") this.#fillers.add(rid);
    else this.#fillers.delete(rid);
    if (known !== undefined) {
      known.stallMs = stallMs;
      return wasFiller !== (role === "filler");
    }
    const queues = {
      suspect: new FairQueue(),
      retry: new FairQueue(),
      urgent: new FairQueue(),
      ahead: new FairQueue(),
    };
    this.#fetchers.set(rid, { rid, stallMs, queues, claims: new Map() });
    return true;
  }

  /** Removes a fetcher, and returns it. Its claims remain to be released. */
  dismiss(rid: bigint): Fetcher | undefined {
    const fetcher = this.#fetchers.get(rid);
    this.#fetchers.delete(rid);
    this.#fillers.delete(rid);
    return fetcher;
  }

  /** The members that may get a task next. */
  candidates(task: Task): readonly Fetcher[] {
    const allowed = (rids: Iterable<bigint>): readonly Fetcher[] =>
      [...rids].flatMap((rid) => (task.denied.has(rid) ? [] : (this.#fetchers.get(rid) ?? [])));
    const groups = [allowed(this.#fillers), allowed(task.askers)];
    const untried = groups.map((group) => group.filter(({ rid }) => !task.avoided.has(rid)));
    const describer = task.question.object?.describer;
    const favoured = describer === undefined || task.avoided.has(describer) ? [] : allowed([describer]);
    return [favoured, ...untried, ...groups].find((group) => group.length > 0) ?? [];
  }

  /** Queues a task, or moves it to the queues where it belongs now. */
  enqueue(task: Task): void {
    const places = new Set(this.candidates(task).map(({ queues }) => queues[tierOf(task)]));
    for (const queue of this.#places.get(task) ?? []) if (!places.has(queue)) queue.delete(task);
    for (const queue of places) queue.add(task);
    this.#places.set(task, [...places]);
  }

  /** Takes a task out of all queues, and away from its fetcher. */
  release(task: Task): void {
    for (const queue of this.#places.get(task) ?? []) queue.delete(task);
    this.#places.delete(task);
    this.#claimed.get(task)?.claims.delete(task);
    this.#claimed.delete(task);
  }

  /** Takes the next task out of the queues, and counts it as claimed. */
  next(now: number): Choice | undefined {
    this.#deadline = Infinity;
    if (this.#places.size === 0) return undefined;
    for (const [tier, claimsMax] of TIERS) {
      const choice = this.#choose(tier, claimsMax);
      if (choice === undefined) continue;
      const opensAt = this.#pace.opensAt(tier);
      if (opensAt > now) this.#deadline = Math.min(this.#deadline, opensAt);
      else return this.#take(choice, tier, now);
    }
    return undefined;
  }

  #take({ task, fetcher }: Choice, tier: Tier, now: number): Choice {
    for (const queue of this.#places.get(task) ?? []) queue.rotate(task.question.name);
    this.release(task);
    this.#claimed.set(task, fetcher);
    fetcher.claims.set(task, tier);
    // Among equally busy members, the one that waited longest goes next.
    this.#fetchers.delete(fetcher.rid);
    this.#fetchers.set(fetcher.rid, fetcher);
    this.#pace.granted(tier, now);
    return { task, fetcher };
  }

  /** The least busy member that can take a task of a tier. */
  #choose(tier: Tier, claimsMax: number): Choice | undefined {
    const share = tier === "ahead" ? CROWD_SHARE : 1;
    if (this.#claimed.size >= CACHE_CLAIMS_MAX * share) return undefined;
    let best: Choice | undefined;
    for (const fetcher of this.#fetchers.values()) {
      if (fetcher.claims.size >= (best?.fetcher.claims.size ?? MEMBER_CLAIMS_MAX * share)) continue;
      const queue = fetcher.queues[tier];
      let task = queue.first;
      if (task === undefined) continue;
      if ([...fetcher.claims.values()].filter((held) => held === tier).length >= claimsMax) continue;
      if (!this.#admits(fetcher, task)) {
        queue.rotate(task.question.name);
        task = queue.first;
      }
      if (task !== undefined && this.#admits(fetcher, task)) best = { task, fetcher };
    }
    return best;
  }

  #admits(fetcher: Fetcher, task: Task): boolean {
    const shareBytes = this.capacityBytes * FETCHING_SHARE;
    // An object without ranges is one claim of any length, which must not shut out all others.
    let bytes = Math.min(task.nextBytes, shareBytes);
    let siblingsCount = 0;
    let ownCount = 0;
    for (const other of this.#claimed.keys()) {
      bytes += Math.min(other.nextBytes, shareBytes);
      if (other.question.name !== task.question.name) continue;
      siblingsCount += 1;
      if (fetcher.claims.has(other)) ownCount += 1;
    }
    if (ownCount >= MEMBER_CLAIMS_MAX * CROWD_SHARE || siblingsCount >= CACHE_CLAIMS_MAX * CROWD_SHARE)
      return false;
    // The first fetch of an awaited name may exceed the share, so that one slow object does not hold up a small cache.
    return (
      task.nextBytes === 0 || bytes <= shareBytes * (siblingsCount === 0 && task.waiters.size > 0 ? 2 : 1)
    );
  }
}
