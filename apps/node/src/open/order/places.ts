/*
 * The calls of one thread on one location that have not ended, in the order in which they were made (W16 in docs/protocols/recovery.md).
 *
 * A call begins when each earlier call that shares a key with it has ended. There are two exceptions. Reads do not wait for reads. And a
 * write may follow earlier writes into their lane, which commits them in order. A call keeps its place while it waits for a membership,
 * for growth or for room, so nothing below this class has to keep an order.
 *
 * A call joins the queues of all its keys at once, and waits only for earlier calls. So no two calls wait for each other.
 */
import { endingOf, ENDINGS_COUNT, type Extent, isSpan, overlaps } from "./extents.ts";

/** The kind of all reads. Any other object is a kind of writes that may share a lane. */
export const READING: object = {};

/** What a call asks for. */
export interface Claim {
  readonly extent: Extent;
  /** Undefined for a write that shares its keys with no other call. */
  readonly kind: object | undefined;
  /**
   * Called in its turn, which may be before `enter` returns. It must not call the user's code.
   *
   * @param lane - That of the earlier writes which it follows, if any are under way.
   * @returns The lane that a write has gone into.
   */
  begin(lane: object | undefined): object | void;
}

/** One call, from `enter` to `leave`. */
export interface Place {
  readonly claim: Claim;
  /** The number of calls that were made before it. */
  readonly stamp: number;
  state: "waiting" | "begun" | "left";
  lane: object | undefined;
  /** The queues that have not admitted it, and one more while it waits for a call of which one side is a span. */
  blockedCount: number;
  onLeft: (() => void)[] | undefined;
}

/** The calls on one key. */
interface Queue {
  /** Those that were admitted and have not left. They are reads, or writes of one lane. */
  admittedCount: number;
  lastAdmitted: Place;
  waiting: Set<Place> | undefined;
}

/** The order of one location. */
export class Places {
  readonly #all: Set<Place> = new Set();
  readonly #spans: Set<Place> = new Set();
  readonly #queues: Map<string, Queue> = new Map();
  /** The number of queues for each ending of their names. */
  readonly #endings: Uint32Array = new Uint32Array(ENDINGS_COUNT);
  /** The places that may begin. A loop works through them, because each may let further ones begin. */
  readonly #due: Place[] = [];
  #stamp = 0;
  #writesCount = 0;

  /** The stamp of the next call. */
  get stamp(): number {
    return this.#stamp;
  }

  /** False if no write waits or is under way, so that every read may begin. */
  get hasWrites(): boolean {
    return this.#writesCount > 0;
  }

  /** Adds a call at the end. It must {@link leave}. */
  enter(claim: Claim): Place {
    const { extent } = claim;
    const place: Place = {
      claim,
      stamp: this.#stamp,
      state: "waiting",
      lane: undefined,
      blockedCount: 1,
      onLeft: undefined,
    };
    this.#stamp += 1;
    this.#all.add(place);
    if (claim.kind !== READING) this.#writesCount += 1;
    if (isSpan(extent)) this.#spans.add(place);
    else for (const name of extent) this.#join(name, place);
    this.#passSpans(place);
    return place;
  }

  /** The call has ended, or will have no effect. Idempotent. */
  leave(place: Place): void {
    if (place.state === "left") return;
    const { extent, kind } = place.claim;
    place.state = "left";
    this.#all.delete(place);
    if (kind !== READING) this.#writesCount -= 1;
    if (isSpan(extent)) this.#spans.delete(place);
    else for (const name of extent) this.#quit(name, place);
    for (const action of place.onLeft ?? []) action();
    this.#beginDue();
  }

  /** True if no call has a key with this ending. That is far quicker to tell than whether one has the key. */
  isUnused(ending: number): boolean {
    return this.#spans.size === 0 && this.#endings[ending] === 0;
  }

  /** True if a read of this extent may begin at once. For a key on which reads wait, the answer is false too. */
  isReadable(extent: Extent): boolean {
    const claim = { extent, kind: READING };
    if (!isSpan(extent) && extent.some((name) => this.#mayConflict(name, claim))) return false;
    return this.#lastBefore(this.#stamp, claim) === undefined;
  }

  /** The extents of the writes that a read of `extent` would wait for. */
  writesIn(extent: Extent): readonly Extent[] {
    const claims = Array.from(this.#writesCount === 0 ? [] : this.#all, ({ claim }) => claim);
    return claims.filter((claim) => conflicts(claim, { extent, kind: READING })).map((claim) => claim.extent);
  }

  /** Resolves when the calls before `stamp` that conflict with a claim have left; undefined if there is none. It holds up no later call. */
  before(stamp: number, claim: Pick<Claim, "extent" | "kind">): Promise<void> | undefined {
    const earlier = this.#lastBefore(stamp, claim);
    if (earlier === undefined) return undefined;
    return new Promise((resolve) => (earlier.onLeft ??= []).push(() => resolve(this.before(stamp, claim))));
  }

  #join(name: string, place: Place): void {
    const queue = this.#queues.get(name);
    if (queue === undefined) {
      this.#queues.set(name, { admittedCount: 1, lastAdmitted: place, waiting: undefined });
      this.#count(name, 1);
      return;
    }
    place.blockedCount += 1;
    (queue.waiting ??= new Set()).add(place);
    if (queue.waiting.size === 1) this.#admit(queue);
  }

  #quit(name: string, place: Place): void {
    const queue = this.#queues.get(name);
    if (queue === undefined) return;
    if (queue.waiting?.delete(place) !== true) queue.admittedCount -= 1;
    this.#admit(queue);
    if (queue.admittedCount > 0) return;
    this.#queues.delete(name);
    this.#count(name, -1);
  }

  #count(name: string, by: 1 | -1): void {
    const ending = endingOf(name);
    if (ending !== undefined) this.#endings[ending] = (this.#endings[ending] ?? 0) + by;
  }

  #admit(queue: Queue): void {
    if (queue.waiting === undefined) return;
    for (const place of queue.waiting) {
      if (queue.admittedCount > 0) {
        if (!mayFollow(place, queue.lastAdmitted)) return;
        place.lane = queue.lastAdmitted.lane;
      }
      queue.waiting.delete(place);
      queue.admittedCount += 1;
      queue.lastAdmitted = place;
      this.#unblock(place);
    }
  }

  /** A place waits for one such call at a time, and then looks again. So memory does not grow with the pairs of calls. */
  #passSpans(place: Place): void {
    if (place.state === "left") return;
    const others = isSpan(place.claim.extent) ? this.#all : this.#spans;
    const earlier = others.size === 0 ? undefined : lastAmong(others, place.stamp, place.claim);
    if (earlier !== undefined) {
      (earlier.onLeft ??= []).push(() => this.#passSpans(place));
      return;
    }
    this.#unblock(place);
    this.#beginDue();
  }

  #unblock(place: Place): void {
    place.blockedCount -= 1;
    if (place.blockedCount === 0) this.#due.push(place);
  }

  #beginDue(): void {
    for (const place of this.#due) {
      if (place.state !== "waiting") continue;
      const { claim } = place;
      place.state = "begun";
      place.lane = claim.begin(place.lane) ?? undefined;
      if (place.lane === undefined || isSpan(claim.extent)) continue;
      for (const name of claim.extent) {
        const queue = this.#queues.get(name);
        if (queue !== undefined) this.#admit(queue);
      }
    }
    this.#due.length = 0;
  }

  #lastBefore(stamp: number, claim: Pick<Claim, "extent" | "kind">): Place | undefined {
    if (claim.kind === READING ? this.#writesCount === 0 : this.#all.size === 0) return undefined;
    const { extent } = claim;
    const mayMeetKeys = isSpan(extent) || extent.some((name) => this.#mayConflict(name, claim));
    return lastAmong(mayMeetKeys ? this.#all : this.#spans, stamp, claim);
  }

  #mayConflict(name: string, { kind }: Pick<Claim, "kind">): boolean {
    const queue = this.#queues.get(name);
    if (queue === undefined) return false;
    return kind !== READING || queue.lastAdmitted.claim.kind !== READING || (queue.waiting?.size ?? 0) > 0;
  }
}

/** True if a place need not wait for the end of the one that its queue has admitted last. */
function mayFollow(place: Place, last: Place): boolean {
  const { kind } = place.claim;
  if (kind === undefined || kind !== last.claim.kind) return false;
  if (kind === READING) return true;
  return last.state !== "waiting" && last.lane !== undefined && (place.lane ?? last.lane) === last.lane;
}

function lastAmong(
  places: ReadonlySet<Place>,
  stamp: number,
  claim: Pick<Claim, "extent" | "kind">,
): Place | undefined {
  let last: Place | undefined;
  for (const place of places) {
    if (place.stamp >= stamp) break;
    if (conflicts(place.claim, claim)) last = place;
  }
  return last;
}

function conflicts(one: Pick<Claim, "extent" | "kind">, other: Pick<Claim, "extent" | "kind">): boolean {
  return (one.kind !== READING || other.kind !== READING) && overlaps(one.extent, other.extent);
}
