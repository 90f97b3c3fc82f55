/*
 * The *call order*: the pending calls of one thread on one location, in the order in which they were made (W16 in
 * docs/internals/protocols/order.md). A call's entry in it is its *place*.
 *
 * A call begins when each earlier call that shares a key with it has ended. There are two exceptions. Reads do not wait
 * for reads. And a write may join the *gatherer* of earlier writes: a queue that commits them together and in order. A
 * call keeps its place while it waits for a membership, for growth or for room, so nothing below this class has to keep
 * an order.
 *
 * A call joins the queues of all its keys at once, and waits only for earlier calls. So no two calls wait for each
 * other. Calls on key ranges (spans), and the calls of a transaction's body, join no queue: their conflicts are found
 * through interval indexes.
 */
import { ExtentIndex } from "./extent-index.ts";
import { endingOf, ENDINGS_COUNT, type TouchedKeys, isSpan } from "./extents.ts";

/** The `kind` of every read. Any other object as `kind` identifies writes that may share a gatherer. */
export const READING: object = {};

/**
 * A scan with a small limit checks the keys that it has read against each pending write in its range, so that it need
 * not wait for unrelated ones. With more pending writes than this, it waits for all of them.
 */
const LISTED_WRITES_MAX = 64;

/** The keys of a call, and how it uses them. */
export interface KeyUse {
  readonly extent: TouchedKeys;
  /** {@link READING} for a read, an object for writes that may share a commit, or undefined for an exclusive write. */
  readonly kind: object | undefined;
  /** Present for a call from the body of a transaction that is being retried. */
  readonly origin?: Origin | undefined;
}

/** A call's request for a place in the order. */
export interface OrderRequest extends KeyUse {
  /**
   * Called when the call may begin, which may be before `enter` returns. It must not call the user's code.
   *
   * @param gatherer - The gatherer of the earlier writes that this call follows, if any are in flight.
   * @returns The gatherer that a write has gone into.
   */
  begin(gatherer: object | undefined): object | void;
}

/** A pending call's entry in the call order, from `enter` to `leave`. */
export interface OrderedCall {
  readonly request: OrderRequest;
  readonly extent: TouchedKeys;
  /** The number of calls that were made before it. */
  readonly stamp: number;
  state: "waiting" | "begun" | "left";
  gatherer: object | undefined;
  /** The number of key queues in which the call still waits, plus one while it waits for a call found through an index. */
  blockedCount: number;
  onLeft: (() => void)[] | undefined;
}

/** The calls on one key. */
interface Queue {
  /**
   * The number of calls on this key that were let through and have not ended. They are all reads, or all writes of one
   * gatherer.
   */
  admittedCount: number;
  lastAdmitted: OrderedCall;
  waiting: Set<OrderedCall> | undefined;
}

/** A set of calls, indexed by their keys. */
export class Calls {
  readonly reads: ExtentIndex<OrderedCall> = new ExtentIndex();
  readonly writes: ExtentIndex<OrderedCall> = new ExtentIndex();

  of({ kind }: KeyUse): ExtentIndex<OrderedCall> {
    return kind === READING ? this.reads : this.writes;
  }

  /**
   * Finds a conflicting call that was made before `stamp`. It prefers a recent call, since the others have usually
   * ended when that one does.
   */
  conflicting({ extent, kind }: KeyUse, stamp: number): OrderedCall | undefined {
    return (
      this.writes.latest(extent, stamp) ?? (kind === READING ? undefined : this.reads.latest(extent, stamp))
    );
  }
}

/**
 * The calls that one transaction's body makes through the database. They wait for each other, but for other calls only
 * if those were made before `stamp` (W21 in docs/internals/protocols/order.md).
 */
export class Origin {
  readonly stamp: number;
  readonly calls: Calls = new Calls();

  constructor(stamp: number) {
    this.stamp = stamp;
  }
}

/**
 * Keeps one thread's pending calls on one database in order, so that each waits for the earlier calls that conflict
 * with it.
 */
export class Places {
  readonly #queued: Calls = new Calls();
  readonly #unqueued: Calls = new Calls();
  readonly #queues: Map<string, Queue> = new Map();
  /** The number of queues for each hash from `endingOf`. It serves as a counting filter. */
  readonly #endings: Uint32Array = new Uint32Array(ENDINGS_COUNT);
  /** The calls that may begin. A loop works through them, because each may let further ones begin. */
  readonly #due: OrderedCall[] = [];
  #stamp = 0;
  #callsCount = 0;
  #writesCount = 0;

  /** The stamp of the next call. */
  get stamp(): number {
    return this.#stamp;
  }

  /** True if no call waits or is under way. */
  get isEmpty(): boolean {
    return this.#callsCount === 0;
  }

  /** False if no write waits or is under way, so that every read may begin. */
  get hasWrites(): boolean {
    return this.#writesCount > 0;
  }

  /** Appends a call to the order. The caller must call {@link leave} for it later. */
  enter(request: OrderRequest): OrderedCall {
    const { extent, origin } = request;
    const place: OrderedCall = {
      request,
      extent,
      stamp: this.#stamp,
      state: "waiting",
      gatherer: undefined,
      blockedCount: 1,
      onLeft: undefined,
    };
    this.#stamp += 1;
    this.#callsCount += 1;
    if (request.kind !== READING) this.#writesCount += 1;
    const names = queuedNamesOf(request);
    (names === undefined ? this.#unqueued : this.#queued).of(request).add(place);
    origin?.calls.of(request).add(place);
    for (const name of names ?? []) this.#join(name, place);
    this.#passUnqueued(place);
    return place;
  }

  /** Removes a call that has ended or will have no effect. Idempotent. */
  leave(place: OrderedCall): void {
    if (place.state === "left") return;
    const { request } = place;
    place.state = "left";
    this.#callsCount -= 1;
    if (request.kind !== READING) this.#writesCount -= 1;
    const names = queuedNamesOf(request);
    (names === undefined ? this.#unqueued : this.#queued).of(request).delete(place);
    request.origin?.calls.of(request).delete(place);
    for (const name of names ?? []) this.#quit(name, place);
    for (const action of place.onLeft ?? []) action();
    this.#beginDue();
  }

  /** True only if no pending write has a key with this hash from `endingOf`. That is much faster than looking up the key. */
  isUnused(ending: number): boolean {
    return this.#unqueued.writes.size === 0 && this.#endings[ending] === 0;
  }

  /**
   * True if a read of these keys may begin at once, because no earlier write to them is pending. It is also false for a
   * key on which other reads are waiting.
   */
  isReadable(extent: TouchedKeys): boolean {
    const use = { extent, kind: READING };
    if (!isSpan(extent) && extent.some((name) => this.#mayConflict(name, use))) return false;
    return this.#conflicting(use, this.#stamp) === undefined;
  }

  /**
   * The keys of the pending writes that a read of the keys `extent` would wait for. If there are very many such writes,
   * it returns just `extent`.
   */
  writesIn(extent: TouchedKeys): readonly TouchedKeys[] {
    const extents: TouchedKeys[] = [];
    for (const { writes } of [this.#queued, this.#unqueued])
      for (let last = writes.latest(extent, this.#stamp); last; last = writes.latest(extent, last.stamp))
        if (extents.push(last.extent) > LISTED_WRITES_MAX) return [extent];
    return extents;
  }

  /**
   * Resolves when all calls that were made before `stamp` and conflict with `use` have ended; undefined if there is
   * none. It delays no later call.
   */
  before(stamp: number, use: KeyUse): Promise<void> | undefined {
    const earlier = this.#conflicting(use, stamp);
    if (earlier === undefined) return undefined;
    return new Promise((resolve) => (earlier.onLeft ??= []).push(() => resolve(this.before(stamp, use))));
  }

  #join(name: string, place: OrderedCall): void {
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

  #quit(name: string, place: OrderedCall): void {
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
        place.gatherer = queue.lastAdmitted.gatherer;
      }
      queue.waiting.delete(place);
      queue.admittedCount += 1;
      queue.lastAdmitted = place;
      this.#unblock(place);
    }
  }

  /**
   * Makes a call wait for the earlier conflicting calls that no per-key queue orders it with, such as calls on key
   * ranges. It waits for one at a time and then searches again, so memory does not grow quadratically.
   */
  #passUnqueued(place: OrderedCall): void {
    if (place.state === "left") return;
    const { request, stamp } = place;
    const earlier =
      queuedNamesOf(request) === undefined
        ? this.#conflicting(request, stamp)
        : this.#unqueued.conflicting(request, stamp);
    if (earlier !== undefined) {
      (earlier.onLeft ??= []).push(() => this.#passUnqueued(place));
      return;
    }
    this.#unblock(place);
    this.#beginDue();
  }

  #unblock(place: OrderedCall): void {
    place.blockedCount -= 1;
    if (place.blockedCount === 0) this.#due.push(place);
  }

  #beginDue(): void {
    for (const place of this.#due) {
      if (place.state !== "waiting") continue;
      const { request } = place;
      place.state = "begun";
      place.gatherer = request.begin(place.gatherer) ?? undefined;
      if (place.gatherer === undefined) continue;
      for (const name of queuedNamesOf(request) ?? []) {
        const queue = this.#queues.get(name);
        if (queue !== undefined) this.#admit(queue);
      }
    }
    this.#due.length = 0;
  }

  #conflicting(use: KeyUse, ownStamp: number): OrderedCall | undefined {
    const { extent, origin } = use;
    const stamp = Math.min(ownStamp, origin?.stamp ?? Infinity);
    const mayMeetKeys = isSpan(extent) || extent.some((name) => this.#mayConflict(name, use));
    return (
      origin?.calls.conflicting(use, ownStamp) ??
      this.#unqueued.conflicting(use, stamp) ??
      (mayMeetKeys ? this.#queued.conflicting(use, stamp) : undefined)
    );
  }

  #mayConflict(name: string, { kind }: KeyUse): boolean {
    const queue = this.#queues.get(name);
    if (queue === undefined) return false;
    return kind !== READING || queue.lastAdmitted.request.kind !== READING || (queue.waiting?.size ?? 0) > 0;
  }
}

/** True if `place` may begin while `last` is still running: both are reads, or writes that can share a gatherer. */
function mayFollow(place: OrderedCall, last: OrderedCall): boolean {
  const { kind } = place.request;
  if (kind === undefined || kind !== last.request.kind) return false;
  if (kind === READING) return true;
  return (
    last.state !== "waiting" &&
    last.gatherer !== undefined &&
    (place.gatherer ?? last.gatherer) === last.gatherer
  );
}

/** The names of the key queues that a call joins. Undefined for a range, and for a call from a transaction's body. */
function queuedNamesOf({ extent, origin }: KeyUse): readonly string[] | undefined {
  return origin !== undefined || isSpan(extent) ? undefined : extent;
}
