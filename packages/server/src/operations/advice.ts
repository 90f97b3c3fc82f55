/*
 * Tells members where to do their work: it refuses the locks of served ranges, and decides whether an operation is executed here.
 */
import {
  datasetOf,
  datasetOfItemLock,
  hullOf,
  keysOfSpan,
  leadingKeys,
  LOCK_PREFIX_BYTES,
  LockRanges,
  OFFERED_PARTS_MAX,
  type OperateReply,
  partOfLock,
  type Shipment,
  STARVING_FAILURES,
} from "@holdfast/item-store/internal";
import { LOCK_REFUSALS, type LockRange, LockRequest } from "@holdfast/lock-protocol/internal";
import {
  decodeIfValid,
  EMPTY_BODY,
  type Respond,
  SERVED_RANGES_MAX,
  type ServedRangeStatus,
} from "@holdfast/volume/internal";
import { compareBytes, equalBytes, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import type { ServiceContext } from "../service.ts";
import { type HandOver, HandOvers, NO_HAND_OVER } from "./hand-overs.ts";
import { RangePolicy, type RangeUse, type Serving } from "./range-policy.ts";
import { ServedDatasets } from "./served-datasets.ts";

/** If a watched dataset is written twice within this time, the written ranges become served. With rarer writes, readers keep their caches. */
const LOGGED_PAUSE_MS = 300;

/** A member's lane writes to one served range are sampled: the policy sees one write per interval of this length. */
const SAMPLE_MS = 10;

/** Decides during one reign which ranges are served. */
export class Advice {
  readonly #context: ServiceContext;
  /** The rule of a folder. Where it applies, the policy of ranges is not asked. */
  readonly #datasets: ServedDatasets | undefined;
  readonly #policy: RangePolicy;
  readonly #handOvers: HandOvers;
  /** The members whose requests wait and may be refused as served, by range. */
  readonly #waiting: Map<string, Set<bigint>> = new Map();
  /** When each watched dataset was last written. */
  readonly #loggedMs: Map<bigint, number> = new Map();
  /** The last write of each lane that the policy has seen. */
  readonly #samples: Map<bigint, { readonly serving: Serving; readonly atMs: number }> = new Map();
  readonly #ranges: LockRanges = new LockRanges(() => 0);

  constructor(context: ServiceContext) {
    const { leadership, roster, locks, log } = context;
    this.#context = context;
    this.#datasets = context.servesDatasets === true ? new ServedDatasets(context) : undefined;
    this.#handOvers = new HandOvers((rid) => roster.isPresent(rid));
    this.#policy = new RangePolicy(
      leadership.term,
      (range, change) => {
        this.#handOvers.forget(range);
        this.#samples.clear();
        // Refuse the waiting lock requests. Each would cost one more hand-over before the server gets the lock.
        if (change.state === "served")
          for (const rid of this.#waiting.get(range.id) ?? []) locks.dismiss(rid, range);
        log.debug({ event: "range.changed", ...nameOf(range), ...change }, "a range changed its state");
      },
      () => roster.slowdown,
    );
  }

  /** True if the server executes the operations on this range. */
  isServed(range: LockRange): boolean {
    if (this.#datasets?.has(range) === true) return true;
    if (this.#policy.isIdle) return false;
    const serving = this.#policy.find(range, this.#context.clock.now());
    return serving !== undefined && serving.parts === undefined;
  }

  /**
   * The served and the split ranges. Split ranges come from the lock table, because members hold their parts longer than the policy
   * remembers them.
   */
  status(): readonly ServedRangeStatus[] {
    const now = this.#context.clock.now();
    const ranges = new Map<string, ServedRangeStatus>();
    for (const { range, sinceMs, operationCount } of this.#policy.list(now)) {
      const seconds = Math.floor((now - sinceMs) / 1000);
      if (this.isServed(range) && this.#datasets?.has(range) !== true)
        ranges.set(range.id, {
          ...nameOf(range),
          datasetName: "",
          parts: 0,
          seconds,
          operations: BigInt(operationCount),
        });
    }
    for (const { whole, partCount } of this.#context.locks.splitLocks())
      ranges.set(whole.id, {
        ...nameOf(whole),
        datasetName: "",
        parts: partCount,
        seconds: 0,
        operations: 0n,
      });
    return [...ranges.values(), ...(this.#datasets?.status() ?? [])].slice(0, SERVED_RANGES_MAX);
  }

  /** Takes a request for a lock that may be refused as served. */
  lock(rid: bigint, body: Uint8Array, respond: Respond): void {
    const { locks, clock } = this.#context;
    const request = decodeIfValid(LockRequest, body);
    if (request === undefined || request.mode === "null") return locks.handleRequest(rid, body, respond);
    const spanned = keysOfSpan(request);
    if (spanned !== undefined) {
      const obstacles = this.#servedWithin(rid, spanned).map((range) => nameOf(range).firstByte);
      if (obstacles.length > 0) return respond(LOCK_REFUSALS.served, Uint8Array.from(obstacles));
      return locks.handleRequest(rid, body, respond);
    }
    const whole = partOfLock(request)?.whole;
    const range = whole ?? this.#ranges.of(request.start).range;
    if (
      this.#datasets?.has(range) === true ||
      (request.mode === "write" && this.#datasets?.use(range) === true)
    )
      return respond(LOCK_REFUSALS.served, EMPTY_BODY);
    const handOver = whole === undefined && request.mode === "write" ? this.#takes(rid, range) : undefined;
    if (whole === undefined && request.mode === "read") this.#handOvers.read(rid, range);
    const stopWaiting = whole === undefined ? this.#wait(rid, range) : undefined;
    const answer: Respond = (error, grant) => {
      stopWaiting?.();
      handOver?.end(clock.now());
      respond(error, grant);
    };
    const serving = this.#policy.find(range, clock.now());
    const offered = serving?.parts?.get(rid)?.lock;
    const isWelcome =
      whole === undefined
        ? serving === undefined
        : offered !== undefined && equalBytes(offered, request.start);
    if (isWelcome) locks.handleRequest(rid, body, answer);
    else answer(LOCK_REFUSALS.served, EMPTY_BODY);
  }

  /** Counts an operation. The server should execute it if one of its ranges is served, or if it writes to a watched dataset. */
  consider(
    rid: bigint,
    shipment: Shipment,
  ): Pick<OperateReply, "served" | "parts" | "isWhole"> & { isLogged: boolean } {
    const served = this.#datasets === undefined ? [] : this.#useDatasets(this.#datasets, shipment);
    if (served.length > 0) return { served, parts: [], isWhole: true, isLogged: false };
    const now = this.#context.clock.now();
    for (const start of shipment.inherited ?? []) this.#policy.inherit(this.#ranges.of(start).range, now);
    const called = this.#considerCalls(shipment, now);
    if (shipment.call !== undefined && shipment.enclosed === undefined)
      return { isLogged: false, served: called, parts: [] };
    const uses = this.#usesOf(shipment, now);
    for (const use of uses) {
      if ((shipment.failureCount ?? 0) >= STARVING_FAILURES) this.#policy.serve(use.range, "starving", now);
      // Only the server can end a reservation, so such an operation counts as using the whole range and fits no part.
      this.#policy.used(rid, shipment.turn === undefined ? use : { ...use, keys: use.range }, now);
    }
    const isLogged = this.#considerLogs(uses, now);
    if (!isLogged && shipment.enclosed === undefined && !uses.some(({ range }) => this.isServed(range)))
      return {
        isLogged,
        served: [],
        parts: uses
          .flatMap(({ range }) => this.#policy.find(range, now)?.parts?.get(rid) ?? [])
          .slice(0, OFFERED_PARTS_MAX),
      };
    for (const { range, isWrite } of uses) {
      if (this.#policy.find(range, now)?.parts !== undefined) this.#policy.serve(range, "crossed", now);
      // A delegated range that is often written together with a served one thus becomes served too.
      else if (isWrite) this.#takes(-rid, range)?.end(now);
    }
    return {
      isLogged,
      served: uses
        .filter(({ range }) => this.isServed(range))
        .map(({ range }) => range.start)
        .concat(called),
      parts: [],
    };
  }

  /** Like {@link consider}, for one write of the lane. True if the server should execute it. */
  welcomes(rid: bigint, key: Key): boolean {
    const { range } = this.#ranges.of(key);
    if (this.#datasets?.use(range) === true) return true;
    const now = this.#context.clock.now();
    const sample = this.#samples.get(rid);
    if (sample?.serving.range === range && now - sample.atMs < SAMPLE_MS) {
      sample.serving.operationCount += 1;
      return true;
    }
    const use = { range, keys: { start: key, end: key }, isWrite: true };
    this.#policy.used(rid, use, now);
    const isLogged = this.#considerLogs([use], now);
    const serving = this.#policy.find(range, now);
    if (serving === undefined || serving.parts !== undefined) return isLogged;
    this.#samples.set(rid, { serving, atMs: now });
    return true;
  }

  /** A member is removed. */
  forget(rid: bigint): void {
    this.#samples.delete(rid);
    this.#datasets?.review();
  }

  /** A follower has read these keys. */
  followed(rid: bigint, read: readonly KeyRange[]): void {
    const now = this.#context.clock.now();
    for (const keys of read)
      this.#policy.followed(rid, { range: this.#ranges.of(keys.start).range, keys, isWrite: false }, now);
  }

  /** The served ranges under a span. The server's own member gets a span in a served dataset, which lets others follow all of it (D49). */
  #servedWithin(rid: bigint, keys: KeyRange): readonly LockRange[] {
    const { roster, clock } = this.#context;
    if (this.#datasets?.has(this.#ranges.of(keys.start).range) !== true)
      return this.#policy.within(keys, clock.now());
    return rid === roster.own ? [] : this.#ranges.within(keys).map(({ range }) => range);
  }

  /**
   * The first keys of the operation's ranges in served datasets. A member ships a plain read only to a dataset that some server has served,
   * so a new server needs no other word of that. A dataset that is only read along with others stays under cached locks.
   */
  #useDatasets(
    datasets: ServedDatasets,
    { reads, ranges = [], writes, scan, call, enclosed = [] }: Shipment,
  ): readonly Key[] {
    const [written, read] = [new Set<LockRange>(), new Set<LockRange>()];
    for (const { key } of call === undefined ? writes : [call, ...writes, ...enclosed])
      written.add(this.#ranges.of(key).range);
    for (const { key } of reads) read.add(this.#ranges.of(key).range);
    for (const { start } of scan === undefined ? ranges : [scan]) read.add(this.#ranges.of(start).range);
    const served: Key[] = [];
    for (const range of written) if (datasets.use(range)) served.push(range.start);
    for (const range of read)
      if (!written.has(range) && (written.size === 0 || datasets.has(range)) && datasets.use(range))
        served.push(range.start);
    return served;
  }

  /** The server executes a procedure in any case. Its range is served so that transactions there do not take the lock away. */
  #considerCalls({ call, enclosed }: Shipment, now: number): readonly Key[] {
    if (call === undefined) return [];
    const served: Key[] = [];
    for (const range of new Set((enclosed ?? [call]).map(({ key }) => this.#ranges.of(key).range))) {
      this.#policy.called(range, now);
      if (this.isServed(range)) served.push(range.start);
    }
    return served;
  }

  /**
   * True if a watched dataset is written. Frequently written ranges become served; otherwise even a sole writer would have to take the
   * lock back after each read by the server.
   */
  #considerLogs(uses: readonly RangeUse[], now: number): boolean {
    const { watched } = this.#context.committer;
    if (watched.size === 0) return false;
    if (this.#loggedMs.size > watched.size) this.#loggedMs.clear();
    const written = new Set<bigint>();
    for (const { range, isWrite } of uses) {
      const dataset = datasetOfItemLock(range);
      if (!isWrite || dataset === undefined || !watched.has(dataset)) continue;
      written.add(dataset);
      const isBusy = now - (this.#loggedMs.get(dataset) ?? -Infinity) < LOGGED_PAUSE_MS;
      if (isBusy && !this.isServed(range)) this.#policy.serve(range, "watched", now);
    }
    for (const dataset of written) this.#loggedMs.set(dataset, now);
    return written.size > 0;
  }

  #wait(rid: bigint, { id }: LockRange): () => void {
    const waiting = this.#waiting.getOrInsertComputed(id, () => new Set()).add(rid);
    return () => {
      waiting.delete(rid);
      if (waiting.size === 0) this.#waiting.delete(id);
    };
  }

  /** A member needs WRITE; a negated `rid` stands for the server on its behalf. Undefined unless the range is delegated. */
  #takes(rid: bigint, range: LockRange): HandOver | undefined {
    const now = this.#context.clock.now();
    if (this.#policy.find(range, now) !== undefined) return undefined;
    const handOver = this.#handOvers.begin(rid, range, now);
    // Hand-overs are too costly for a starved server (Y15). Only a sole writer that has got the range back may keep it.
    const isCostly =
      this.#context.roster.slowdown > 1 && (handOver !== NO_HAND_OVER || !this.#policy.knows(range));
    if (handOver.isContended || isCostly) this.#policy.serve(range, "contended", now);
    return handOver;
  }

  #usesOf(
    { reads, ranges = [], writes, scan, failureCount = 0 }: Shipment,
    now: number,
  ): readonly RangeUse[] {
    const uses = new Map<string, RangeUse>();
    const add = (key: Key, access: "read" | "write"): void => {
      const { range } = this.#ranges.of(key);
      const keys = { start: key, end: key };
      uses.set(range.id, {
        range,
        keys: hullOf(uses.get(range.id)?.keys ?? keys, keys),
        isWrite: access === "write",
      });
    };
    const addRange = (read: KeyRange): void => {
      // Reading a delegated range does not affect the policy, unless the transaction starves.
      const isNarrow = read.start[LOCK_PREFIX_BYTES - 1] === read.end[LOCK_PREFIX_BYTES - 1];
      const locks =
        isNarrow || failureCount >= STARVING_FAILURES
          ? this.#ranges.within(read).map(({ range }) => range)
          : this.#policy.within(read, now);
      for (const range of locks) {
        add(compareBytes(read.start, range.start) > 0 ? read.start : range.start, "read");
        add(compareBytes(read.end, range.end) < 0 ? read.end : range.end, "read");
      }
    };
    if (scan !== undefined)
      addRange(leadingKeys({ range: scan, isReverse: scan.isReverse }, scan.lockCount ?? 1));
    for (const read of ranges) addRange(read);
    for (const { key } of reads) add(key, "read");
    for (const { key } of writes) add(key, "write");
    return [...uses.values()];
  }
}

function nameOf({ start }: LockRange): Pick<ServedRangeStatus, "dataset" | "firstByte"> {
  return { dataset: datasetOf(start), firstByte: start[LOCK_PREFIX_BYTES - 1] ?? 0 };
}
