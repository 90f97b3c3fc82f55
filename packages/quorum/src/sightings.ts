import { type Hint, REACHED_VOTERS_MAX } from "./hint.ts";

/** How the voters other than this one see the server. */
export interface SightingCount {
  /** Voters that reach a server or are the server. */
  readonly reaching: number;
  /** Voters that reach no server. */
  readonly silent: number;
}

/** How the voters divide between a living server and a voter that misses it. */
export interface Sides {
  /** The server and the voters that reach it. */
  readonly reaching: number;
  /** The voter, and those that miss the server and reach this voter. */
  readonly following: number;
}

/** How long a voter that reached a server is remembered at most after its last hint, in multiples of `freshMs`. */
export const PATIENCE_TIMEOUTS_MAX = 10;

interface Sighting {
  readonly hint: Hint;
  /** When the counter was seen to have changed; undefined: not yet. */
  readonly changedAt: number | undefined;
  /** The time of the reading before that change. The voter was alive after this time. */
  readonly aliveAfter: number;
  /** When a changed hint last said that it reaches a server. */
  readonly reachingAt: number;
  /** When a hint of this voter was first seen. */
  readonly seenAt: number;
  /** True: an earlier hint said that it serves. */
  readonly hasServed: boolean;
}

/**
 * The other voters' hints, and when each was seen to change.
 *
 * A hint is fresh if, a short time ago by our clock, its counter changed between two of our readings or it was absent from the previous
 * reading. So old hints of dead voters never count, and other hosts' clocks do not matter. There is one entry per hint block, plus the
 * entries of recently seen voters.
 */
export class Sightings {
  readonly #freshMs: number;
  readonly #slackMsOf: (hint: Hint) => number;
  #byRid: Map<bigint, Sighting> = new Map();
  #ceasedTerm = 0n;
  #readAt = Number.NEGATIVE_INFINITY;

  /**
   * @param freshMs - How long a change counts, in milliseconds.
   * @param slackMsOf - How much longer it counts because of a slow device.
   */
  constructor(freshMs: number, slackMsOf: (hint: Hint) => number = () => 0) {
    this.#slackMsOf = slackMsOf;
    this.#freshMs = freshMs;
  }

  /** The highest term whose server was seen serving and later reported that it had stopped; 0 if there is none. */
  get ceasedTerm(): bigint {
    return this.#ceasedTerm;
  }

  /** Forgets all readings, so that only the changes from the next one on count. */
  forget(): void {
    this.#byRid = new Map();
    this.#readAt = Number.NEGATIVE_INFINITY;
  }

  /** Takes all hints of one reading. */
  update(hints: readonly Hint[], now: number): void {
    const newest = new Map<bigint, Hint>();
    for (const hint of hints) {
      const other = newest.get(hint.rid);
      if (other === undefined || other.counter < hint.counter) newest.set(hint.rid, hint);
    }
    const next = new Map<bigint, Sighting>();
    for (const [rid, hint] of newest) next.set(rid, this.#merge(this.#byRid.get(rid), hint, now));
    // A hint that vanished between two readings was overwritten. It is remembered while it is fresh.
    for (const [rid, sighting] of this.#byRid)
      if (!next.has(rid) && this.#isRemembered(sighting, now)) next.set(rid, sighting);
    this.#byRid = next;
    this.#readAt = now;
  }

  /**
   * Counts the fresh voters.
   *
   * @param overTerm - Servers up to this term have certainly ended (0: none), so no voter reaches them, whatever an older hint
   *   says. A hint that reports this term's server as unreachable must be new, so it counts as fresh.
   */
  count(now: number, overTerm: bigint): SightingCount {
    let [reaching, silent] = [0, 0];
    for (const sighting of this.#byRid.values()) {
      const { hint, seenAt } = sighting;
      const isOver = overTerm > 0n && hint.term <= overTerm;
      const isNews = isOver && hint.term === overTerm && !hint.reachesServer && now - seenAt < this.#freshMs;
      if (!isNews && !this.#isFresh(sighting, now)) continue;
      // A server that has ended may be dead. If it continues as a voter, its next hint shows that.
      if (isOver && hint.isServing) continue;
      if (!isOver && (hint.reachesServer || hint.isServing)) reaching += 1;
      else silent += 1;
    }
    return { reaching, silent };
  }

  /**
   * True if a voter with a smaller rid knew the server of this term and is not that server. That voter runs first.
   *
   * @param server - That server, if it is known.
   */
  hasElder(rid: bigint, term: bigint, server?: bigint): boolean {
    for (const { hint, hasServed } of this.#byRid.values()) {
      const isOfServer = hint.rid === server || hint.isServing || hasServed || hint.note?.hasDeputy === true;
      if (hint.rid < rid && hint.term === term && !isOfServer) return true;
    }
    return false;
  }

  /** The highest term that a hint of a server names; stale hints count only with `withStale`. */
  servedTerm(options: { readonly now: number; readonly withStale: boolean }): bigint {
    let term = 0n;
    for (const sighting of this.#byRid.values()) {
      const isCounted =
        sighting.hint.isServing && (options.withStale || this.#isFresh(sighting, options.now));
      if (isCounted && sighting.hint.term > term) term = sighting.hint.term;
    }
    return term;
  }

  /** The hint of the server of the latest term from `term` on, dead or alive. */
  lastServer(term: bigint): Hint | undefined {
    let last: Hint | undefined;
    for (const { hint } of this.#byRid.values())
      if (hint.isServing && hint.term >= (last?.term ?? term)) last = hint;
    return last;
  }

  /** When the server of this term was last seen to write a hint, if it wrote that hint after `since`. */
  serverAliveAt(term: bigint, since: number): number | undefined {
    for (const { hint, changedAt, aliveAfter } of this.#byRid.values())
      if (hint.isServing && hint.term === term && aliveAfter >= since) return changedAt;
    return undefined;
  }

  /** The hints of the fresh voters. */
  fresh(now: number): readonly Hint[] {
    return [...this.#byRid.values()].flatMap((seen) => (this.#isFresh(seen, now) ? [seen.hint] : []));
  }

  /** The hints of the voters that are not fresh, but have not been watched for long enough to tell. */
  undecided(now: number): readonly Hint[] {
    return [...this.#byRid.values()].flatMap(({ hint, changedAt, seenAt }) =>
      changedAt === undefined && now - seenAt < this.#freshMs + this.#slackMsOf(hint) ? [hint] : [],
    );
  }

  /**
   * Counts the sides of a living server and of the voter `rid`.
   *
   * @param patienceMs - A voter that reached the server within this time counts for the server, unless it follows `rid`. It may only have
   *   been busy.
   * @param standbys - The voters that the server names. They count for it too, unless they follow `rid`.
   */
  sides(rid: bigint, now: number, patienceMs: number, standbys: readonly bigint[] = []): Sides {
    const reaching = new Set(standbys);
    const following = new Set([rid]);
    for (const sighting of this.#byRid.values()) {
      const { hint, reachingAt } = sighting;
      if (hint.isServing || hint.note?.hasDeputy === true) continue;
      const isFresh = this.#isFresh(sighting, now);
      if (isFresh && !hint.reachesServer && hint.note?.reached.includes(rid) === true)
        following.add(hint.rid);
      else if ((isFresh && hint.reachesServer) || now - reachingAt < patienceMs) reaching.add(hint.rid);
    }
    for (const follower of following) reaching.delete(follower);
    // A full list stands for any number. A smaller side must never win, or the two sides would take turns.
    const leastCount = standbys.length < REACHED_VOTERS_MAX ? 0 : following.size;
    return { reaching: Math.max(1 + reaching.size, leastCount), following: following.size };
  }

  /** When the hint of the server of this term was last seen to have changed; undefined: it was not. */
  servingAt(term: bigint): number | undefined {
    return this.#byRid.values().find(({ hint }) => hint.isServing && hint.term === term)?.changedAt;
  }

  #merge(before: Sighting | undefined, hint: Hint, now: number): Sighting {
    if (before === undefined) {
      const hasAppeared = now - this.#readAt < this.#freshMs + this.#slackMsOf(hint);
      return {
        hint,
        changedAt: hasAppeared ? now : undefined,
        aliveAfter: hasAppeared ? this.#readAt : Number.NEGATIVE_INFINITY,
        reachingAt: hasAppeared && hint.reachesServer ? now : Number.NEGATIVE_INFINITY,
        seenAt: now,
        hasServed: false,
      };
    }
    // The voter's newest hint was overwritten, and this is an older one.
    if (hint.counter <= before.hint.counter) return before;
    if (before.hint.isServing && !hint.isServing && before.hint.term > this.#ceasedTerm)
      this.#ceasedTerm = before.hint.term;
    const hasServed = before.hasServed || before.hint.isServing;
    const reachingAt = hint.reachesServer ? now : before.reachingAt;
    return { hint, changedAt: now, aliveAfter: this.#readAt, reachingAt, seenAt: before.seenAt, hasServed };
  }

  #isRemembered(sighting: Sighting, now: number): boolean {
    const patienceMs = (1 + PATIENCE_TIMEOUTS_MAX) * this.#freshMs;
    return this.#isFresh(sighting, now) || now - sighting.reachingAt < patienceMs;
  }

  #isFresh({ hint, changedAt }: Sighting, now: number): boolean {
    return changedAt !== undefined && now - changedAt < this.#freshMs + this.#slackMsOf(hint);
  }
}
