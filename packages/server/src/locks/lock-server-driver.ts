/*
 * The driver of the lock server: decodes requests, keeps their responders, and performs effects.
 *
 * An effect is performed only after passing a gate, a check that began after the effect arose. A server that was deposed in the meantime
 * therefore sends nothing. Effects keep their order, and those of one iteration of the event loop share a gate. A failed gate means that
 * the server is deposed: the driver stops permanently.
 */
import { type Cancel, type Clock, invariant, type Logger } from "@holdfast/environment";
import { datasetOfItemLock, partOfLock, placeOfLock } from "@holdfast/item-store/internal";
import {
  covers,
  Invalidate,
  InvalidateDone,
  LOCK_REFUSALS,
  LockGrant,
  LockRange,
  type LockReport,
  LockRequest,
  ReclaimRequest,
} from "@holdfast/lock-protocol/internal";
import { CALL_OVERLOADED } from "@holdfast/net-reliable";
import {
  LockServer,
  type LockServerCounts,
  type LockServerEffect,
  type ReportedLock,
  type SplitLock,
} from "@holdfast/lock-server";
import { compareBytes, equalBytes, type KeyRange } from "@holdfast/wire-format/internal";
import { decodeIfValid, type Respond, SESSION_ERRORS_MIN } from "@holdfast/volume/internal";
import { FullWindows } from "./full-windows.ts";
import { isSeizure, Seizures } from "./seizures.ts";

/** Most locks in one server's table. */
export const LOCKS_MAX: number = 1 << 20;

/** The heap that a lock with one holder takes. */
const LOCK_BYTES = 1200;

/** The parts of the heap above which the oldest locks are revoked, and new ones are refused. Locks that are in use fill the gap. */
const HEAP_SHARE = { kept: 1 / 4, most: 3 / 4 } as const;

/** A large heap keeps no more, because the next server must take over all locks, and may have only 256 MiB. */
const KEPT_LOCKS_MAX = 1 << 17;

/** The ports and settings of a lock server. */
export interface LockServerOptions {
  readonly term: bigint;
  /** Command number of INVALIDATE. */
  readonly commandInvalidate: number;
  /** The limit of this thread's JavaScript heap, which bounds the table. */
  readonly heapBytes?: number | undefined;
  /** Sends a request to a member, as `ServerSessions.call`. */
  call(
    rid: bigint,
    command: number,
    body: Uint8Array,
    done: (error: number, body: Uint8Array) => void,
  ): Cancel;
  /** Resolves when it is sure that no later term was announced before the call; rejects when deposed. */
  gate(): Promise<void>;
  /** Version of the committed manifest; asked at the moment a grant leaves. */
  manifestVersion(): bigint;
  /** A member broke the protocol: close its connection, or evict it. Its locks stay until {@link LockServerDriver.remove}. */
  onBadPeer(rid: bigint, reason: string): void;
  /** A member asked for a lock, and gets it only when all awaited members have reported or are gone. */
  onAwaited?(): void;
  /** True if no member may get WRITE for items of this dataset. */
  isBanned?(dataset: bigint): boolean;
  /** Times the retries to members whose window is full. */
  readonly clock: Clock;
  readonly log: Logger;
}

/** The result of handling one part of a member's report. */
export interface ReclaimOutcome {
  /** 0, or a number of `LOCK_REFUSALS`. */
  readonly error: number;
  /** True if the member has reported all its locks. The caller commits that fact, and then calls `reclaimed`. */
  readonly isLast: boolean;
}

const NOTHING = new Uint8Array(0);

/** The lock service of one term. */
export class LockServerDriver {
  readonly #options: LockServerOptions;
  readonly #machine: LockServer;
  readonly #responds: Map<number, Respond> = new Map();
  readonly #effects: LockServerEffect[] = [];
  readonly #fullWindows: FullWindows;
  readonly #seizures: Seizures = new Seizures((event) => this.#post(this.#machine.handle(event)));
  #isGateBusy = false;
  #isStopped = false;
  #lastRequest = 0;

  constructor(options: LockServerOptions) {
    this.#options = options;
    const locksInHeap = (options.heapBytes ?? Infinity) / LOCK_BYTES;
    this.#machine = new LockServer({
      term: options.term,
      locksMax: Math.min(LOCKS_MAX, Math.floor(HEAP_SHARE.most * locksInHeap)),
      keptLocksMax: Math.min(KEPT_LOCKS_MAX, Math.floor(HEAP_SHARE.kept * locksInHeap)),
      partOf: partOfLock,
      placeOf: placeOfLock,
      writeRefusal: (rid, range) => (isSeizure(rid) ? undefined : this.#banOn(range)),
    });
    this.#fullWindows = new FullWindows(options.clock, (invalidations) => this.#post(invalidations));
  }

  /** Handles a LOCK request; `respond` is called once, when the lock is granted or refused. */
  handleRequest(rid: bigint, body: Uint8Array, respond: Respond): void {
    const message = decodeIfValid(LockRequest, body);
    const range = message === undefined ? undefined : rangeOf(message);
    if (message === undefined || range === undefined || asksForWhatItHolds(message)) {
      respond(LOCK_REFUSALS.malformed, NOTHING);
      this.#reject(rid, "a malformed lock request");
      return;
    }
    this.#lastRequest += 1;
    const request = this.#lastRequest;
    this.#responds.set(request, respond);
    this.#post(this.#machine.handle({ type: "request", rid, request, range, mode: message.mode }));
    if (message.mode !== "null" && this.#machine.isRecovering) this.#options.onAwaited?.();
  }

  /** Runs `work` while no member holds any of these locks, which are in key order. */
  seize<T>(ranges: readonly LockRange[], work: () => Promise<T>): Promise<T> {
    if (this.#machine.isRecovering) this.#options.onAwaited?.();
    return this.#seizures.run(ranges, work);
  }

  /** Handles a RECLAIM request of an awaited member. */
  handleReclaim(rid: bigint, body: Uint8Array): ReclaimOutcome {
    const message = decodeIfValid(ReclaimRequest, body);
    const reportedLocks = message === undefined ? undefined : reportedLocksOf(message.locks);
    if (message === undefined || reportedLocks === undefined) {
      this.#reject(rid, "a malformed lock report");
      return { error: LOCK_REFUSALS.malformed, isLast: false };
    }
    const effects = this.#machine.handle({ type: "reclaim", rid, locks: reportedLocks });
    this.#post(effects);
    const isRefused = effects.some(({ type }) => type === "refuse-reclaim");
    return { error: isRefused ? LOCK_REFUSALS.noGrace : 0, isLast: message.isLast };
  }

  /** Names the members that may hold locks from earlier terms. Call it once, even with an empty list: no lock is granted before. */
  beginRecovery(members: readonly bigint[]): void {
    this.#post(this.#machine.handle({ type: "begin-recovery", members }));
  }

  /** Notes that an awaited member has reported all its locks. Idempotent. */
  reclaimed(rid: bigint): void {
    this.#post(this.#machine.handle({ type: "reclaimed", rid }));
  }

  /** Removes a member that has left, or whose eviction is committed and whose journal is replayed. Idempotent. */
  remove(rid: bigint): void {
    this.#fullWindows.forget(rid);
    this.#post(this.#machine.handle({ type: "remove", rid }));
  }

  /** True while a request waits for this member to give up a lock. */
  isWanted(rid: bigint): boolean {
    return this.#machine.isWanted(rid);
  }

  /** The members that recovery still waits for. A member whose report was invalid is listed until it is removed. */
  pendingRecovery(): readonly bigint[] {
    return this.#machine.awaited;
  }

  /** Drops pending effects and sends nothing further. Waiting seizures fail with `error`. */
  stop(error?: unknown): void {
    this.#isStopped = true;
    this.#seizures.close(error);
    this.#fullWindows.close();
    this.#effects.length = 0;
    this.#responds.clear();
  }

  /** Refuses a member's request, if it is still waiting, because the range is now served. */
  dismiss(rid: bigint, range: LockRange): void {
    this.#post(this.#machine.handle({ type: "dismiss", rid, range, refusal: LOCK_REFUSALS.served }));
  }

  /** The locks of which members hold parts. */
  splitLocks(): readonly SplitLock[] {
    return this.#machine.splitLocks;
  }

  stats(): LockServerCounts {
    return this.#machine.counts();
  }

  /** The locks that are held for writing, including grants that have not been sent yet. */
  *writeLocks(): ReturnType<LockServer["writeLocks"]> {
    for (const lock of this.#machine.writeLocks()) if (!isSeizure(lock.rid)) yield lock;
  }

  /** A member that only reads may be offered a part, so the refusal of a part must be no error (X7). */
  #banOn(range: LockRange): number | undefined {
    const whole = partOfLock(range)?.whole;
    const dataset = datasetOfItemLock(whole ?? range);
    if (dataset === undefined || this.#options.isBanned?.(dataset) !== true) return undefined;
    return whole === undefined ? LOCK_REFUSALS.readOnly : LOCK_REFUSALS.served;
  }

  #post(effects: readonly LockServerEffect[]): void {
    if (this.#isStopped || effects.length === 0) return;
    for (const effect of effects) if (!this.#seizures.perform(effect)) this.#effects.push(effect);
    this.#startGate();
  }

  #startGate(): void {
    if (this.#isGateBusy || this.#isStopped || this.#effects.length === 0) return;
    this.#isGateBusy = true;
    // `#pass` rejects only if an invariant is broken, and that ends the process.
    void this.#pass();
  }

  async #pass(): Promise<void> {
    // Let the remaining effects of this event loop iteration queue up, so that they share the gate.
    await Promise.resolve();
    const count = this.#effects.length;
    if (!(await this.#mayLeave())) return;
    this.#isGateBusy = false;
    for (const effect of this.#effects.splice(0, count)) if (!this.#isStopped) this.#perform(effect);
    this.#startGate();
  }

  async #mayLeave(): Promise<boolean> {
    try {
      await this.#options.gate();
    } catch (error) {
      this.#options.log.warn(
        { event: "lock.gate-closed", err: error, term: this.#options.term },
        "the lock server may no longer answer",
      );
      this.stop(error);
    }
    return !this.#isStopped;
  }

  #perform(effect: LockServerEffect): void {
    switch (effect.type) {
      case "grant":
        this.#grant(effect);
        break;
      case "refuse":
        this.#takeRespond(effect.request)(effect.refusal, Uint8Array.from(effect.obstacles ?? NOTHING));
        break;
      case "invalidate":
        this.#invalidate(effect);
        break;
      case "refuse-reclaim":
        // `handleReclaim` has already returned the refusal.
        break;
      case "reject-peer":
        this.#reject(effect.rid, effect.reason);
        break;
      case "finish-recovery":
        this.#options.log.info(
          { event: "lock.recovery-finished", term: this.#options.term },
          "every holder of locks has reported or is gone",
        );
        break;
    }
  }

  #grant({ request, range, mode, writeSeq }: LockServerEffect & { type: "grant" }): void {
    const manifestVersion = this.#options.manifestVersion();
    const grant = { start: range.start, mode, writeSeq, term: this.#options.term, manifestVersion };
    this.#takeRespond(request)(0, LockGrant.encode(grant));
  }

  #invalidate(effect: LockServerEffect & { type: "invalidate" }): void {
    const { rid, range, to, writeSeq } = effect;
    const { term, commandInvalidate } = this.#options;
    const body = Invalidate.encode({ start: range.start, to, term, writeSeq });
    this.#options.call(rid, commandInvalidate, body, (error, answer) => {
      if (this.#isStopped) return;
      if (error === CALL_OVERLOADED) return this.#fullWindows.add(effect);
      this.#fullWindows.answered(rid);
      // Either the session or the member is gone, and `remove` will release its locks, or the member follows a later server.
      if (error >= SESSION_ERRORS_MIN) return;
      if (error === LOCK_REFUSALS.memberGone || error === LOCK_REFUSALS.staleTerm) return;
      const done = error === 0 ? decodeIfValid(InvalidateDone, answer) : undefined;
      if (done === undefined || !equalBytes(done.start, range.start))
        this.#reject(rid, "a malformed answer to an invalidation");
      else this.#post(this.#machine.handle({ type: "invalidated", rid, range, mode: done.to }));
    });
  }

  #reject(rid: bigint, reason: string): void {
    this.#options.log.warn({ event: "lock.peer-rejected", rid, reason }, "a member broke the lock protocol");
    this.#options.onBadPeer(rid, reason);
  }

  #takeRespond(request: number): Respond {
    const respond = this.#responds.get(request);
    invariant(respond !== undefined, "a lock request is answered once");
    this.#responds.delete(request);
    return respond;
  }
}

/** True if a client requests a mode that it already holds. A correct client only asks for a higher mode, or returns the lock. */
function asksForWhatItHolds({ mode, held }: LockRequest): boolean {
  return mode !== "null" && covers(held, mode);
}

function rangeOf(range: KeyRange): LockRange | undefined {
  return compareBytes(range.start, range.end) <= 0 ? new LockRange(range) : undefined;
}

function reportedLocksOf(reports: readonly LockReport[]): readonly ReportedLock[] | undefined {
  const reportedLocks: ReportedLock[] = [];
  for (const report of reports) {
    const range = rangeOf(report);
    if (range === undefined || report.mode === "null") return undefined;
    reportedLocks.push({ range, mode: report.mode, writeSeq: report.writeSeq });
  }
  return reportedLocks;
}
