/* Enters a dataset's calls into the call order of their database. places.ts describes the ordering rule. */
import {
  CancelledError,
  type Cancel,
  type Gathered,
  Gatherer,
  type Gathering,
  onAbort,
  Semaphore,
  unlessAborted,
} from "@holdfast/environment/internal";
import { type Bytes, type DatasetPort, WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls, RUNNING_CALLS_MAX } from "@holdfast/memory-budget";
import { refusalInMigration } from "@holdfast/mistakes";
import { errorOfCall, optionalToAwait } from "../calls/call-errors.ts";
import { Bodies } from "./bodies.ts";
import { endingOf, type TouchedKeys, extentOf, type KeyBounds } from "./extents.ts";
import { type OrderedCall, type OrderRequest, Places, READING, type KeyUse } from "./places.ts";

/** The keys of a call: a list, or all within bounds. */
export type CallKeys = readonly Bytes[] | KeyBounds;

/** How a call may be cancelled. */
export interface Cancelling {
  readonly signal?: AbortSignal | undefined;
  /** Tells why the call has waited, for the error of a cancelled one. */
  readonly obstacle?: (() => string | undefined) | undefined;
  /** Resolves when a write that was cancelled has taken effect or never will. It never rejects. */
  readonly settled?: (() => Promise<unknown>) | undefined;
}

/** One write that may share a commit. */
export interface LinedWrite<Step> extends Cancelling {
  readonly step: Step;
  readonly sizeBytes: number;
  /**
   * Writes with the same affinity wait for the same lock and resources. If they begin together, they may share a commit
   * even on different keys. @internal
   */
  readonly affinity?: number | undefined;
  /** Its weight among the pending calls. @internal */
  readonly weight?: number;
  /** Called once, when the caller has its result or its error. @internal */
  readonly onAnswered?: ((write: LinedWrite<unknown>) => void) | undefined;
}

/** A read's entry in the call order. The reader ends it once later writes can no longer affect its result. */
export interface ReadTurn {
  /** Resolves when the earlier writes have ended; undefined if there were none. */
  readonly ready: Promise<void> | undefined;
  /** Lets later writes go on. Idempotent. */
  readonly end: Cancel;
}

/** Writes that may share commits. */
export class WriteQueues<Step> {
  readonly #gathering: Gathering<Step>;
  readonly #only: Gatherer<Step> | undefined;
  /**
   * The newest gatherer (queue of writes that share commits) for each dataset and `affinity`, the value by which
   * related writes are grouped. An entry is removed when its gatherer is idle.
   */
  readonly #latest: Map<string, Gatherer<Step>> = new Map();

  /**
   * @param width - With "one", all writes share one commit at a time. With "by-key", only writes to the same key do,
   * and others run concurrently.
   */
  constructor(gathering: Gathering<Step>, width: "one" | "by-key") {
    this.#gathering = gathering;
    this.#only = width === "one" ? new Gatherer(gathering) : undefined;
  }

  /** A gatherer that no other write shares. @internal */
  apart(): Gatherer<Step> {
    return new Gatherer(this.#gathering);
  }

  /** The gatherer for a write that waits for no earlier write. @internal */
  next(dataset: string, { affinity, sizeBytes }: LinedWrite<Step>): Gatherer<Step> {
    if (this.#only !== undefined || affinity === undefined) return this.#only ?? this.apart();
    const name = dataset + affinity;
    const latest = this.#latest.get(name);
    if (latest?.takesAtOnce(sizeBytes) === true) return latest;
    const gatherer = new Gatherer(this.#gathering, () => {
      if (this.#latest.get(name) === gatherer) this.#latest.delete(name);
    });
    this.#latest.set(name, gatherer);
    return gatherer;
  }
}

/**
 * The maximum number of scans that fetch their first page concurrently. Each needs some KiB meanwhile, and thousands
 * would keep the garbage collector busy.
 */
const FIRST_PAGES_MAX = 256;

/** The call order of each store, for volumes that the program has opened with `openVolume`. */
const ofStores: WeakMap<object, CallLine> = new WeakMap();

/** Keeps the calls on each key of a dataset in the order in which they are made. The handles of `open` have one, and adapters can use one. */
export class CallLine {
  /** @internal */
  readonly places: Places;
  /** @internal */
  readonly bodies: Bodies;
  /** Limits concurrent scans. A scan holds a slot from when it may begin until it has its first page. @internal */
  readonly firstPages: Semaphore;
  readonly #dataset: string;
  #turns: Semaphore | undefined;

  /** @internal */
  constructor(location?: CallLine, datasetId?: bigint) {
    this.places = location?.places ?? new Places();
    this.bodies = location?.bodies ?? new Bodies(this.places);
    this.firstPages = location?.firstPages ?? new Semaphore(FIRST_PAGES_MAX);
    this.#dataset = datasetId === undefined ? "" : `${datasetId}:`;
  }

  /** The line that all handles of this dataset share, on a volume that the program has opened. */
  static of(dataset: DatasetPort): CallLine {
    const { store, id } = dataset;
    const location = ofStores.getOrInsertComputed(store, () => new CallLine());
    return new CallLine(location, id);
  }

  /** @internal */
  extentOf(keys: CallKeys): TouchedKeys {
    return extentOf(this.#dataset, keys);
  }

  /** Describes how the current call accesses these keys. @internal */
  useOf(keys: CallKeys, kind: KeyUse["kind"]): KeyUse {
    return { extent: this.extentOf(keys), kind, origin: this.bodies.calling?.origin };
  }

  /**
   * Rejects a write that a transaction's body makes through the database to keys that it has read. The transaction fails with
   * the same error, so the body need not await the write.
   *
   * @internal
   */
  refusal(keys: CallKeys): Promise<never> | undefined {
    const error = this.bodies.calling?.refusalOf(this.extentOf(keys));
    return error && optionalToAwait(Promise.reject(error));
  }

  /** True if no earlier write to these keys is pending. A read that completes synchronously then need not enter the call order. */
  isReadable(keys: CallKeys): boolean {
    return !this.places.hasWrites || this.places.isReadable(this.extentOf(keys));
  }

  /** Like {@link isReadable}, with a fast path for one key. @internal */
  isKeyReadable(key: Bytes): boolean {
    if (!this.places.hasWrites) return true;
    const ending = typeof key === "string" ? endingOf(key) : undefined;
    return (ending !== undefined && this.places.isUnused(ending)) || this.isReadable([key]);
  }

  /**
   * Begins an adapter's call on `keysCount` keys, and counts it among the pending calls until it ends.
   * @throws `ERR_HOLDFAST_COMMIT_QUEUE_FULL` at once, if those have reached their limit.
   */
  admit<R>(call: string, keysCount: number, begin: () => Promise<R>): Promise<R> {
    const refusal = refusalInMigration(call) ?? pendingCalls.errorOf(call, errorOfCall);
    if (refusal !== undefined) throw refusal;
    return pendingCalls.during(WEIGHTS.light + WEIGHTS.change * keysCount, begin());
  }

  /** Runs an adapter's read of `keysCount` keys. It waits while too many reads are running. */
  inTurn<R>(keysCount: number, work: () => Promise<R>): Promise<R> {
    const countMax = RUNNING_CALLS_MAX.reads;
    return (this.#turns ??= new Semaphore(countMax)).run(work, undefined, Math.min(keysCount, countMax));
  }

  /** Enters a read into the call order. The caller must call `end` on the result. */
  turn(keys: CallKeys): ReadTurn {
    return this.#takePlace(this.useOf(keys, READING));
  }

  /** Runs a read after the earlier writes to its keys. Later writes to them wait for its end. */
  read<R>(keys: CallKeys, work: () => Promise<R>, cancelling?: Cancelling): Promise<R> {
    return run(this.turn(keys), work, cancelling, "the read");
  }

  /** Runs work after the earlier writes to all keys. It delays no later call. @internal */
  async afterWrites<R>(work: () => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    const earlier = this.places.before(this.places.stamp, this.useOf({}, READING));
    if (earlier !== undefined) await unlessCancelled(earlier, { signal }, "the wait for earlier writes");
    return await work();
  }

  /** Resolves when all calls so far have ended; undefined if there is none. @internal */
  earlierCalls(): Promise<void> | undefined {
    return this.places.before(this.places.stamp, { extent: this.extentOf({}), kind: undefined });
  }

  /** Runs a write after all earlier calls on its keys, and before all later ones. */
  alone<R>(keys: CallKeys, work: () => Promise<R>, cancelling?: Cancelling): Promise<R> {
    return run(this.#takePlace(this.useOf(keys, undefined)), work, cancelling, "the write");
  }

  /** Like {@link alone}, but writes of the same `queues` need not wait for each other. Resolves with the result that their commit gives. */
  write<Step>(keys: readonly Bytes[], queues: WriteQueues<Step>, write: LinedWrite<Step>): Promise<unknown> {
    const use = this.useOf(keys, queues);
    return new OrderedWrite(write, use, { queues, dataset: this.#dataset, places: this.places }).outcome
      .promise;
  }

  #takePlace({ extent, kind, origin }: KeyUse): ReadTurn {
    const { places } = this;
    let begin: (() => void) | undefined;
    const place = places.enter({ extent, kind, origin, begin: () => begin?.() });
    const ready = place.state === "begun" ? undefined : new Promise<void>((resolve) => (begin = resolve));
    return { ready, end: () => places.leave(place) };
  }
}

/** One write, as its place in the call order and as a step of its gatherer. It has no closures, because very many may be pending. */
class OrderedWrite<Step> implements OrderRequest, Gathered<Step> {
  readonly step: Step;
  readonly sizeBytes: number;
  readonly signal: AbortSignal | undefined;
  readonly extent: TouchedKeys;
  readonly kind: WriteQueues<Step>;
  readonly origin: KeyUse["origin"];
  readonly outcome: PromiseWithResolvers<unknown> = Promise.withResolvers();
  readonly #write: LinedWrite<Step>;
  readonly #dataset: string;
  readonly #places: Places;
  readonly #place: OrderedCall;
  readonly #unwatch: Cancel | undefined;
  #onAnswered: LinedWrite<Step>["onAnswered"];
  #gatherer: Gatherer<Step> | undefined;

  constructor(
    write: LinedWrite<Step>,
    { extent, origin }: KeyUse,
    {
      queues,
      dataset,
      places,
    }: { readonly queues: WriteQueues<Step>; readonly dataset: string; readonly places: Places },
  ) {
    this.step = write.step;
    this.sizeBytes = write.sizeBytes;
    this.signal = write.signal;
    this.extent = extent;
    this.kind = queues;
    this.origin = origin;
    this.#write = write;
    this.#dataset = dataset;
    this.#places = places;
    this.#onAnswered = write.onAnswered;
    this.#place = places.enter(this);
    this.#unwatch = this.signal && onAbort(this.signal, () => this.#cancel());
  }

  begin(followed: object | undefined): object {
    const queues = this.kind;
    // A write that follows an earlier pending write joins that write's gatherer; any other gets one from `queues`.
    // The cast is safe, because a write only joins the gatherer of writes with the same `queues`.
    this.#gatherer =
      (followed as Gatherer<Step> | undefined) ??
      (this.origin === undefined ? queues.next(this.#dataset, this.#write) : queues.apart());
    this.#gatherer.add(this);
    return this.#gatherer;
  }

  resolve(result: unknown): void {
    this.outcome.resolve(result);
    this.#end();
  }

  reject(error: unknown): void {
    this.outcome.reject(error);
    this.#end();
  }

  #end(): void {
    this.#onAnswered?.(this.#write);
    this.#unwatch?.();
    this.#places.leave(this.#place);
  }

  #cancel(): void {
    this.outcome.reject(cancelled("the write", this.#write));
    this.#onAnswered?.(this.#write);
    this.#onAnswered = undefined;
    // A cancelled write leaves the call order only if it can still be withdrawn. If its commit has begun, it may
    // still take effect, so later calls must keep waiting for it.
    if (this.#gatherer?.withdraw(this) !== false) this.#places.leave(this.#place);
  }
}

/** Waits until a read may begin, or rejects when `signal` aborts. Returns undefined if it need not wait. */
export function readyUnlessAborted({ ready }: ReadTurn, cancelling: Cancelling): Promise<void> | undefined {
  return ready && unlessCancelled(ready, cancelling, "the read");
}

async function run<R>(
  place: ReadTurn,
  work: () => Promise<R>,
  cancelling: Cancelling | undefined,
  what: string,
): Promise<R> {
  let hasBegun = false;
  try {
    if (place.ready !== undefined) await unlessCancelled(place.ready, cancelling ?? {}, what);
    hasBegun = true;
    return await work();
  } finally {
    const settled = hasBegun && cancelling?.signal?.aborted === true ? cancelling.settled?.() : undefined;
    if (settled === undefined) place.end();
    else void settled.then(place.end);
  }
}

function unlessCancelled<R>(work: Promise<R>, cancelling: Cancelling, what: string): Promise<R> {
  return unlessAborted(work, cancelling.signal, () => cancelled(what, cancelling));
}

function cancelled(what: string, { signal, obstacle }: Cancelling): Error {
  return new CancelledError(what, { cause: signal?.reason, obstacle: obstacle?.() });
}
