/*
 * Decides for each call whether it runs here under locks, or at the server.
 *
 * Both ways are correct in every state of a range, so the server's advice may be wrong or old (D1). A cached lock is used whatever the
 * advice says (D4). A call that is sent to the server (shipped) holds no lock (D13). A call that the server declines, or that is too large,
 * takes its locks even in a served range (D5). The log of a watched dataset counts as a served range.
 */
import { cancellable } from "@holdfast/environment/internal";
import type { LockMode, LockRange } from "@holdfast/lock-protocol";
import { type Key, rangesOverlap } from "@holdfast/wire-format/internal";
import {
  acquireAll,
  type CachedRange,
  DECLINED,
  type HeldLocks,
  inKeyOrder,
  isFolderBatch,
  isShippable,
  type ItemStoreLockHold,
  type ItemStoreServer,
  type LockRanges,
  type LogWriter,
  OperateOutcome,
  type OperateReply,
  type Operation,
  overlapOf,
  type ProcedureCall,
  releaseAll,
  type Shipment,
  type ShipmentResult,
  STARVING_FAILURES,
  type StorePorts,
  UNKNOWN,
} from "@holdfast/item-store/internal";
import type { Follower } from "../following/follower.ts";
import { type Locking, Spans } from "./spans.ts";
import { KnownAdvice } from "./known-advice.ts";
import { LastWrites } from "./last-writes.ts";
import { OwnParts } from "./parts.ts";
import { RequestBudget } from "./request-budget.ts";
import { SharedCommits } from "./shared-commits.ts";
import { SharedReads } from "./shared-reads.ts";
import type { Departure, Shipping } from "./shipping.ts";

/** A call is shipped at most this many times without a result. Then it takes its locks. */
const ROUNDS_MAX = 4;

/** From this many locks on, a call asks for them together. */
const ASK_AHEAD_MIN = 16;

/** A call that needs locks. */
export interface Call extends Departure, Omit<Locking, "signal"> {
  /**
   * If this is true and the server declines, the member begins to follow it, and the caller gets `declined` in place of
   * the locks.
   */
  readonly mayFollow?: boolean;
}

/** The locks that a call wants. A call without a shipment needs the locks of whole ranges, not of parts of them. */
type Wish = Pick<Call, "wanted" | "signal"> & { readonly shipment: Shipment | undefined };

/** The locks for a call, or its result from the server: `done` or `conflict`. */
export type Route =
  | { readonly held: HeldLocks; readonly result?: undefined }
  | { readonly held?: undefined; readonly result: ShipmentResult };

/** The parts of a store that a router works with. */
export interface RouterParts {
  readonly shipping: Shipping;
  readonly logs: LogWriter;
  readonly follower: Follower;
  readonly ranges: LockRanges;
}

/** Routes the calls of one store. */
export class Router {
  readonly parts: OwnParts;
  readonly spans: Spans;
  readonly lastWrites: LastWrites;
  readonly sharedCommits: SharedCommits;
  readonly #ports: StorePorts;
  readonly #shipping: Shipping;
  readonly #logs: LogWriter;
  readonly #follower: Follower;
  readonly #advice: KnownAdvice;
  readonly #askedAhead: WeakSet<CachedRange> = new WeakSet();
  readonly #budget: RequestBudget = new RequestBudget();
  readonly #sharedReads: SharedReads = new SharedReads((keys, range) => this.#readTogether(keys, range));

  constructor(ports: StorePorts, { shipping, logs, follower, ranges }: RouterParts) {
    this.#follower = follower;
    this.#logs = logs;
    this.#advice = new KnownAdvice(ports);
    this.parts = new OwnParts(ports.locks);
    this.spans = new Spans(ports.locks, ranges, this.#budget);
    this.lastWrites = new LastWrites(ports.clock);
    this.sharedCommits = new SharedCommits(ports.clock, (shipment, all) => this.#commit(shipment, all));
    this.#ports = ports;
    this.#shipping = shipping;
  }

  /** The lock for reading one key, if it is cached. */
  tryRead(key: Key, range: CachedRange): ItemStoreLockHold | undefined {
    return this.#ports.locks.tryAcquire(range.range, "read") ?? this.#tryReadPart(key, range);
  }

  /** A cached lock that covers those of `keys` that lie in `range`: that of the range, or of this member's part. */
  tryFor(range: LockRange, mode: LockMode, keys: () => readonly Key[]): ItemStoreLockHold | undefined {
    return this.#ports.locks.tryAcquire(range, mode) ?? this.parts.tryAcquire(range, mode, keys);
  }

  /** The lock for reading one key, or its value from the server or its feed. */
  async read(
    key: Key,
    range: CachedRange,
    signal: AbortSignal | undefined,
  ): Promise<Pick<ItemStoreLockHold, "release"> | { readonly value: Uint8Array | undefined }> {
    const known = this.#follower.tryGet(key, range);
    if (known !== UNKNOWN) return { value: known };
    const following = this.#follower.get(key, range, signal);
    const value = following === UNKNOWN ? UNKNOWN : await following;
    if (value !== UNKNOWN) return { value };
    if (this.#advice.has(range.range)) {
      const item = await cancellable(this.#sharedReads.read(key, range), signal, "the operation");
      if (item !== undefined) return { value: item.value };
    }
    const shipment = { reads: [{ key }], writes: [] };
    const { held, result } = await this.route({ wanted: new Map([[range, "read"]]), shipment, signal });
    return held === undefined ? { value: result.items[0]?.value } : { release: () => releaseAll(held) };
  }

  /** The locks of a call, if all are cached and the call may run here. */
  tryAcquire(call: Call): HeldLocks | undefined {
    if (call.scanned !== undefined) return this.spans.tryHold(call, (singles) => this.tryAcquire(singles));
    if (this.needsServer(call)) return undefined;
    const held = new Map<CachedRange, ItemStoreLockHold>();
    for (const [range, mode] of call.wanted) {
      const hold = this.tryFor(range.range, mode, () => keysOf(call.shipment, range.range));
      if (hold === undefined) {
        releaseAll(held);
        return undefined;
      }
      held.set(range, hold);
    }
    return this.#logs.tryLock(call.wanted, held);
  }

  /** True if a call must go through the server's reservations of keys, even if its locks are cached (D19). */
  needsServer({ wanted, shipment }: Call): boolean {
    const { server } = this.#ports;
    if (server === undefined) return false;
    if (shipment.turn !== undefined || (shipment.failureCount ?? 0) >= STARVING_FAILURES) return true;
    if (shipment.writes.length === 0) return false;
    for (const { range } of wanted.keys()) if (server.isServedHere(range)) return true;
    return false;
  }

  /** Takes the locks of a call, or has the server execute it. */
  async route(call: Call): Promise<Route> {
    const cached = this.tryAcquire(call);
    if (cached !== undefined) return { held: cached };
    if (call.scanned !== undefined) return await this.spans.hold(call, (singles) => this.route(singles));
    const { server, locks } = this.#ports;
    const { wanted, shipment, signal } = call;
    const readsRanges = (shipment.scan ?? shipment.ranges) !== undefined;
    if (wanted.size >= (readsRanges ? 2 : ASK_AHEAD_MIN) && !this.#lacksServed(call)) {
      if (readsRanges) await this.#gatherLocks(call);
      else this.#askAhead(call);
    }
    const mayShip =
      server !== undefined &&
      (isShippable(shipment) || (server.servesDatasets === true && isFolderBatch(shipment)));
    const route = mayShip ? await this.#followAdvice(server, call) : undefined;
    if (route?.result !== undefined) return route;
    const held = route?.held ?? (await (readsRanges ? this.insist(call) : acquireAll(locks, wanted, signal)));
    return { held: this.#logs.isLogged(wanted) ? await this.#logs.lock(wanted, held, signal) : held };
  }

  /** Takes the locks of ranges that are read, also where they are served. */
  async insist(call: Locking): Promise<HeldLocks> {
    if (call.scanned !== undefined)
      return (await this.spans.hold(call, async (singles) => ({ held: await this.insist(singles) }))).held;
    const { wanted, signal } = call;
    if (wanted.size > 1) await this.#gatherLocks({ wanted, shipment: undefined, signal });
    return await acquireAll(this.#ports.locks, wanted, signal);
  }

  /** Takes the locks of whole ranges that are read, or none if one of them is served. */
  async lockUnlessServed(call: Locking): Promise<HeldLocks | undefined> {
    const take = async ({ wanted, signal }: Locking): Promise<{ held: HeldLocks | undefined }> => {
      if (wanted.size > 1) await this.#gatherLocks({ wanted, shipment: undefined, signal });
      return { held: await this.#ask({ wanted, shipment: undefined, signal }) };
    };
    return (await this.spans.hold(call, take)).held;
  }

  /** True if the server has said that it serves the range. */
  isServed({ range }: CachedRange): boolean {
    return this.#advice.has(range);
  }

  /** True if all these ranges are served, and this member has none of their locks. */
  areShipped(wanted: ReadonlyMap<CachedRange, LockMode>): boolean {
    for (const [range, mode] of wanted) if (!this.isShipped(range, mode)) return false;
    return true;
  }

  /** True if the range is served, and this member lacks its lock. */
  isShipped({ range }: CachedRange, mode: LockMode): boolean {
    if (!this.#advice.has(range)) return false;
    const hold = this.#ports.locks.tryAcquire(range, mode);
    hold?.release();
    return hold === undefined;
  }

  /** False while this member knows of no served range. */
  get hasAdvice(): boolean {
    return !this.#advice.isEmpty;
  }

  /**
   * Refreshes the advice for a range. The server has executed a call of the lane on this range, so the next server
   * should serve it too.
   */
  confirm({ range }: CachedRange): void {
    this.#advice.confirm(range);
  }

  /** True if the server executes this member's writes to the range. */
  shipsWrites(range: CachedRange): boolean {
    return this.#ports.server?.isServedHere(range.range) === true || this.isShipped(range, "write");
  }

  /** Sends an increment to the server (D26). Resolves with the item before the increment; undefined if nothing was written. */
  async increment(
    write: Operation,
    range: CachedRange,
    signal: AbortSignal | undefined,
  ): Promise<Operation | undefined> {
    const { outcome, items } = await this.#commit(
      { reads: [], writes: [write], isIncrement: true },
      [range],
      signal,
    );
    return outcome === OperateOutcome.done ? items[0] : undefined;
  }

  /**
   * Sends a call of the procedure to the server (D27). Resolves with the reply of the procedure; undefined if nothing
   * was written.
   */
  async call(
    call: ProcedureCall,
    range: CachedRange,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | undefined> {
    const { outcome, items } = await this.send({ reads: [], writes: [], call }, [range], signal);
    return outcome === OperateOutcome.done ? items[0]?.value : undefined;
  }

  /** Ships a write that the server executes in any state of its ranges. After a fail-over it goes to the next server. */
  async send(
    shipment: Shipment,
    ranges: readonly CachedRange[],
    signal: AbortSignal | undefined,
  ): Promise<ShipmentResult> {
    for (let round = 1; round <= ROUNDS_MAX; round += 1) {
      const result = await this.#commit(shipment, ranges, signal);
      if (result.outcome !== OperateOutcome.otherTerm) return result;
    }
    return DECLINED;
  }

  /** The lock, or undefined if the range is served. */
  async acquireUnlessServed(
    range: LockRange,
    mode: LockMode,
    signal: AbortSignal | undefined,
  ): Promise<ItemStoreLockHold | undefined> {
    const { server, locks } = this.#ports;
    if (server === undefined) return await locks.acquire(range, mode, signal);
    if (this.#advice.has(range)) return undefined;
    const hold = await server.acquireUnlessServed(range, mode, signal);
    if (hold === undefined) this.#advice.note(range.id);
    return hold;
  }

  /** Ships several reads without taking a lock. If the server returns no values, each read finds its own route. */
  async #readTogether(keys: readonly Key[], range: CachedRange): Promise<readonly Operation[] | undefined> {
    const { server } = this.#ports;
    if (server === undefined) return undefined;
    const shipment = { reads: keys.map((key) => ({ key })), writes: [] };
    const reply = await this.#ship(server, {
      wanted: new Map([[range, "read"]]),
      shipment,
      signal: undefined,
    });
    if (reply.outcome !== OperateOutcome.done) return undefined;
    this.#advice.take([range], reply);
    this.#follower.shipped(reply.served, reply);
    return reply.items;
  }

  /** Ships a write without taking a lock. Unless the answer is `done`, the caller must find another route. */
  async #commit(
    shipment: Shipment,
    ranges: Iterable<CachedRange>,
    signal?: AbortSignal,
  ): Promise<ShipmentResult> {
    const { server } = this.#ports;
    if (server === undefined) return DECLINED;
    const wanted = new Map<CachedRange, LockMode>();
    for (const range of ranges) wanted.set(range, "write");
    const reply = await this.#ship(server, { wanted, shipment, signal });
    this.#advice.take(wanted.keys(), reply);
    return reply;
  }

  /** Separate from {@link tryRead}, so that a warm read allocates no closure. */
  #tryReadPart(key: Key, { range }: CachedRange): ItemStoreLockHold | undefined {
    return this.parts.tryAcquire(range, "read", () => [key]);
  }

  /**
   * Fetches locks into the cache in one round trip. None is held, so their order cannot deadlock. Only the first use of a range does this:
   * a lock that was lost since is contended, and might be lost again before the call uses it.
   */
  #askAhead({ wanted, signal }: Call): void {
    for (const [range, mode] of wanted) {
      if (this.#askedAhead.has(range)) continue;
      this.#askedAhead.add(range);
      this.acquireUnlessServed(range.range, mode, signal).then(
        (hold) => hold?.release(),
        // The call asks again when it needs the lock, and gets the error then.
        () => {},
      );
    }
  }

  /**
   * Fetches the locks that are neither cached nor served, all at once, and holds none meanwhile. A reader of many ranges that waited for them
   * one by one would keep the writers of the first range waiting for a paused holder of the last.
   */
  #gatherLocks(call: Wish): Promise<void> {
    const { wanted, signal } = call;
    const ask = (): readonly Promise<void>[] => {
      const fetching: Promise<void>[] = [];
      for (const [{ range }, mode] of wanted) {
        const cached = this.#cached(call, range, mode);
        if (cached !== undefined) cached.release();
        else fetching.push(this.acquireUnlessServed(range, mode, signal).then((hold) => hold?.release()));
      }
      return fetching;
    };
    return this.#budget.run(ask, signal);
  }

  #cached({ shipment }: Wish, range: LockRange, mode: LockMode): ItemStoreLockHold | undefined {
    return shipment === undefined
      ? this.#ports.locks.tryAcquire(range, mode)
      : this.tryFor(range, mode, () => keysOf(shipment, range));
  }

  async #followAdvice(server: ItemStoreServer, call: Call): Promise<Route | undefined> {
    for (let round = 1; round <= ROUNDS_MAX; round += 1) {
      const held = this.needsServer(call) || this.#lacksServed(call) ? undefined : await this.#ask(call);
      // Checked after locking, because a grant may have revealed that the dataset is watched.
      if (held !== undefined && !this.#logs.lacksLock(call.wanted)) return { held };
      if (held !== undefined) releaseAll(held);
      const result = await this.#ship(server, call);
      this.#advice.take(call.wanted.keys(), result);
      for (const part of result.parts) await this.parts.adopt(server, part, call.signal);
      if (result.outcome === OperateOutcome.declined) return await this.#declined(call, result);
      if (call.shipment.writes.length === 0) this.#follower.shipped(result.served, result);
      if (result.outcome === OperateOutcome.done || result.outcome === OperateOutcome.conflict)
        return { result };
    }
    return undefined;
  }

  async #declined({ mayFollow, signal }: Call, result: OperateReply): Promise<Route | undefined> {
    if (mayFollow !== true || result.served.length === 0) return undefined;
    await this.#follower.start(result.served, signal, result);
    return { result };
  }

  #ship(server: ItemStoreServer, call: Call): Promise<OperateReply> {
    const { signal, gather } = call;
    const answered = this.#shipping.ship(server, call, this.#advice.inherited(call.wanted.keys()));
    return gather === undefined ? cancellable(answered, signal, "the operation") : answered;
  }

  /**
   * True if the call lacks the lock of a served range. This is checked before any request: a lock fetched for a call
   * that is then shipped would be revoked at once.
   */
  #lacksServed(call: Call): boolean {
    for (const [range, mode] of call.wanted) {
      if (!this.#advice.has(range.range)) continue;
      const hold = this.tryFor(range.range, mode, () => keysOf(call.shipment, range.range));
      if (hold === undefined) return true;
      hold.release();
    }
    return this.#logs.lacksLock(call.wanted);
  }

  /** Takes all locks in key order, or none if one of the ranges is served. */
  async #ask(call: Wish): Promise<HeldLocks | undefined> {
    const held = new Map<CachedRange, ItemStoreLockHold>();
    try {
      for (const [range, mode] of inKeyOrder(call.wanted)) {
        const hold =
          this.#cached(call, range.range, mode) ??
          (await this.acquireUnlessServed(range.range, mode, call.signal));
        if (hold === undefined) return undefined;
        held.set(range, hold);
      }
      return held;
    } finally {
      if (held.size < call.wanted.size) releaseAll(held);
    }
  }
}

/** The keys of a shipment, plus the bounds of its ranges clipped to `lock`. */
function keysOf({ reads, writes, scan, ranges = [] }: Shipment, lock: LockRange): readonly Key[] {
  const keys = [...reads, ...writes].map(({ key }) => key);
  for (const range of scan === undefined ? ranges : [scan]) {
    if (!rangesOverlap(range, lock)) continue;
    const { start, end } = overlapOf(range, lock);
    keys.push(start, end);
  }
  return keys;
}
