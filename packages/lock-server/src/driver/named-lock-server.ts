/*
 * Serves named locks to the clients of sessions, and keeps their leases (docs/internals/protocols/named-locks.md).
 *
 * A grant needs neither a write nor a check. A client uses a grant only during its lease (K3), a lease is recorded and checked (K4), and a
 * new server waits for every recorded lease (K5). So the grants of a superseded server are reported, or over, before its successor grants.
 */
import type { Cancel } from "@holdfast/environment";
import { copyBytes } from "@holdfast/environment/stable";
import { LockList, RelayedReply, RelayedRequest, WaitCycle, writeSeqOf } from "@holdfast/lock-protocol";
import {
  type BodyCodec,
  DEFAULT_LOCK_LEASE_MS,
  LOCK_REFUSALS,
  LeaseLength,
  NameClaim,
  NAMED_LOCK_COMMANDS,
  NAMED_LOCK_REFUSALS,
  NameGrant,
  NamesQuery,
  NamesRelease,
  NamesReport,
  RELAYED_CLAIMS_MAX,
  wireDuration,
  WRITE_SEQ_COUNTER_BITS,
} from "@holdfast/lock-protocol/stable";
import { MessageError } from "@holdfast/wire-format";
import type { Acquisition } from "../named/acquisition.ts";
import { listNames } from "../named/list-names.ts";
import { type Decision, NameTable } from "../named/name-table.ts";
import { suspectedCycles } from "../named/suspected-cycles.ts";
import {
  checkLeases,
  checkServerOptions,
  checkTokens,
  type NamedLockServerOptions,
  type RecordedLease,
} from "./named-lock-options.ts";

type Respond = (error: number, body: Uint8Array) => void;

interface ServedAcquisition extends Acquisition {
  readonly acquirer: Lessee;
  /** Answers the client's request for the lock. Undefined for a lock that the client has reported as already held. */
  readonly respond: Respond | undefined;
}

/** A client with a lease. */
interface Lessee extends RecordedLease {
  /** The length of the client's lease. It may be longer than the client asks for, if a longer one is recorded. */
  leaseMs: number;
  readonly acquisitions: Map<number, ServedAcquisition>;
  /** When the client's lease ends, unless a later server has renewed it. */
  untilMs: number;
  cancelTimer: Cancel;
  /** The time of the client's last renewal, and the interval since the renewal before. */
  renewal: { readonly atMs: number; readonly gapMs: number };
  /** After a change of the lease's length: how many more renewals the client must request before it surely has one of the new length. */
  dueCount: number;
  /** The number of this client's reports that wait for the store to record their lease. */
  recordingsCount: number;
  /**
   * For a client whose lock requests a member relays: the number of that relay when the client last reported its locks.
   * The number rises each time that the client switches to another member.
   */
  route: number | undefined;
}

/** The origin of a request. */
type Sender = Pick<Lessee, "rid" | "route">;

/** Assumed bound on the ratio of two clocks' rates. */
const CLOCK_RATE_MARGIN = 1.01;

/** The default limit of holders and waiters together. */
const DEFAULT_ACQUISITIONS_MAX = 1 << 20;

/** The heap that an acquisition takes: by itself, and for each lock that its caller holds. Its name comes on top. */
const HEAP_BYTES = { acquisition: 750, holding: 64 } as const;

/** Reported locks may take this many times `tableBytesMax`: a holder should lose them only to keep the server alive. */
const REPORTED_FACTOR = 2;

/** The search for deadlocks between processes ignores waits that are shorter than this. */
const SUSPECT_AFTER_MS = 1000;

/** Lease renewals reuse the result of one search for deadlocks for this many milliseconds. */
const SEARCH_INTERVAL_MS = 250;

/**
 * The bounds, in milliseconds, of the interval between the renewals of a client that has the default lease and is not
 * delayed.
 */
const PROMPT_GAP = { leastMs: 350, mostMs: 650 } as const;

/**
 * After the length of a lease has changed, a client that has asked for this many renewals has surely received the new
 * length.
 */
const RESIZED_RENEWALS = 3;

/**
 * A new server logs it when requests for locks have waited this many milliseconds for other clients to report the locks
 * that they hold.
 */
const HELD_UP_MS = 10_000;

const EMPTY = new Uint8Array(0);

/** The server of named locks for one term. */
export class NamedLockServer {
  readonly #options: NamedLockServerOptions;
  readonly #leaseMaxMs: number;
  readonly #table: NameTable<ServedAcquisition> = new NameTable();
  readonly #lessees: Map<bigint, Lessee> = new Map();
  /** The clients with a lease that have not yet completely reported their held locks to this server. */
  readonly #awaited: Set<Lessee> = new Set();
  /** The calls that arrived before the recorded leases were read, and wait for that; undefined afterwards. */
  #early: (() => void)[] | undefined = [];
  /**
   * If leases are not recorded: the period after the start in which nothing is granted, because unknown clients may
   * still hold locks.
   */
  #grace: { readonly untilMs: number; readonly cancel: Cancel } | undefined;
  #suspected: { readonly atMs: number; readonly cycles: readonly WaitCycle[] } = {
    atMs: -Infinity,
    cycles: [],
  };
  /** The pending request for a new range of lock tokens, if any. */
  #reservation: Promise<unknown> | undefined;
  /**
   * Since when requests for locks have waited for other clients to report their locks to this new server; infinite once
   * that is logged.
   */
  #heldUpSinceMs: number | undefined;
  #tokensEnd = 0n;
  #acquisitionCount = 0;
  #tableBytes = 0;
  #isClosed = false;

  constructor(options: NamedLockServerOptions) {
    checkServerOptions(options);
    this.#options = options;
    this.#leaseMaxMs = options.leaseMaxMs ?? DEFAULT_LOCK_LEASE_MS;
    const { term, clock, reserveTokens } = options;
    if (reserveTokens === undefined)
      this.#table.supply(
        { first: writeSeqOf(term, 1n), end: (term + 1n) << WRITE_SEQ_COUNTER_BITS },
        clock.now(),
      );
    this.#after(options.store === undefined ? [] : options.store.list(), (leases) => this.#begin(leases));
  }

  /** Takes a request of `NAMED_LOCK_COMMANDS`. It has the form of `handle` of a server's sessions. */
  readonly handle = (rid: bigint, command: number, body: Uint8Array, respond: Respond): void => {
    this.#take({ rid, route: undefined }, command, body, respond);
  };

  /**
   * True if some client with the default lease, or with one whose length has just changed, is not renewing it at the
   * regular interval. It may then be too slow to reach another server before the lease ends.
   */
  get hasLateLessee(): boolean {
    const nowMs = this.#options.clock.now();
    return [...this.#lessees.values()].some(({ leaseMs, dueCount, renewal: { atMs, gapMs } }) => {
      const isPrompt = gapMs >= PROMPT_GAP.leastMs && Math.max(gapMs, nowMs - atMs) <= PROMPT_GAP.mostMs;
      return !isPrompt && (leaseMs === DEFAULT_LOCK_LEASE_MS || dueCount > 0);
    });
  }

  /**
   * Handles a lock request that a member relays for a client without the disk. The member vouches for the client and
   * its request.
   */
  handleRelayed(relayed: Uint8Array, respond: Respond): void {
    const { term } = this.#options;
    decoded(RelayedRequest, relayed, respond, ({ rid, request }) =>
      this.#take({ rid, route: request.route }, request.command, request.body, (error, body) =>
        respond(0, RelayedReply.encode({ term, error, body })),
      ),
    );
  }

  /** Frees the locks of a client without waiting for its lease. Call it only if the client has closed or its process has exited (K7). */
  remove(rid: bigint): void {
    this.#early?.push(() => this.remove(rid));
    const lessee = this.#lessees.get(rid);
    if (lessee === undefined || this.#isClosed) return;
    lessee.cancelTimer();
    this.#lessees.delete(rid);
    this.#awaited.delete(lessee);
    this.#release(lessee, lessee.acquisitions.keys());
    Promise.resolve(this.#options.store?.remove(rid)).catch((error: unknown) => this.#fail(error));
    this.#openIfRecovered();
  }

  /**
   * Discards the reserved lock tokens, so that further ones come from a new call of `reserveTokens`. Without that
   * option it does nothing.
   */
  renewTokens(): void {
    if (this.#options.reserveTokens === undefined || this.#isClosed) return;
    this.#table.discardTokens();
    this.#reservation = undefined;
    this.#reserveIfNeeded();
  }

  /** Stops answering. The clients keep their locks if they find the next server within their leases. */
  close(): void {
    this.#isClosed = true;
    this.#grace?.cancel();
    for (const { cancelTimer } of this.#lessees.values()) cancelTimer();
  }

  #take(sender: Sender, command: number, body: Uint8Array, respond: Respond): void {
    if (this.#isClosed) return;
    if (this.#early !== undefined) {
      const copy = copyBytes(body);
      this.#early.push(() => this.#take(sender, command, copy, respond));
      return;
    }
    const lessee = this.#lessees.get(sender.rid);
    // Refuses a request that was relayed by a member that the client no longer uses (K10). That member may have been
    // paused, and deliver an outdated report of the client's locks.
    if ((sender.route ?? 0) < (lessee?.route ?? 0)) return respond(NAMED_LOCK_REFUSALS.noLease, EMPTY);
    if (command === NAMED_LOCK_COMMANDS.reportNames)
      return decoded(NamesReport, body, respond, (report) => this.#report(sender, report, respond));
    if (command === NAMED_LOCK_COMMANDS.listNames)
      return decoded(NamesQuery, body, respond, ({ prefix }) => this.#list(prefix, respond));
    // A client that has not yet reported its locks to this server is refused. That also keeps out requests that were
    // meant for an earlier server, because they arrive before the report.
    if (lessee === undefined || this.#awaited.has(lessee)) return respond(NAMED_LOCK_REFUSALS.noLease, EMPTY);
    switch (command) {
      case NAMED_LOCK_COMMANDS.claimName:
        return decoded(NameClaim, body, respond, (acquisition) =>
          this.#acquire(lessee, acquisition, respond),
        );
      case NAMED_LOCK_COMMANDS.releaseNames:
        return decoded(NamesRelease, body, respond, ({ ids }) => {
          // If a waiter got the lock, this answer is delayed, so that the waiter's grant is sent first.
          if (this.#release(lessee, ids)) this.#after(this.#options.clock.yield(), () => respond(0, EMPTY));
          else respond(0, EMPTY);
        });
      case NAMED_LOCK_COMMANDS.renewNames:
        return this.#renew(lessee, respond);
      case NAMED_LOCK_COMMANDS.resizeLease:
        return decoded(LeaseLength, body, respond, (length) => this.#resize(lessee, length, respond));
      default:
        return respond(LOCK_REFUSALS.malformed, EMPTY);
    }
  }

  #begin(leases: readonly RecordedLease[]): void {
    const { clock, store } = this.#options;
    checkLeases(leases);
    for (const lease of leases) this.#awaited.add(this.#admit(lease));
    if (store === undefined) {
      const untilMs = this.#endOf(this.#leaseMaxMs);
      const cancel = clock.at(untilMs, () => {
        this.#grace = undefined;
        this.#openIfRecovered();
      });
      this.#grace = { untilMs, cancel };
    }
    this.#openIfRecovered();
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const call of early) call();
  }

  #openIfRecovered(): void {
    if (this.#table.isOpen || this.#awaited.size > 0 || this.#grace !== undefined) return;
    this.#answer(this.#table.open(this.#options.clock.now()));
  }

  #report({ rid, route }: Sender, report: NamesReport, respond: Respond): void {
    const { term, clock, store, tableBytesMax = Infinity } = this.#options;
    const { member, leaseMs, held } = report;
    const known = this.#lessees.get(rid);
    // A client that has switched to another relaying member reports its locks again, although this server already has
    // them. Such locks stay as they are (K10).
    const kept = new Set(
      report.isFirst && report.isLast
        ? held.filter(({ id, token }) => known?.acquisitions.get(id)?.token === token).map(({ id }) => id)
        : [],
    );
    const restored = held.filter(({ id }) => !kept.has(id));
    const isLate = (restored.length > 0 && this.#table.isOpen) || (!report.isFirst && known === undefined);
    if (report.term !== term || isLate) return respond(NAMED_LOCK_REFUSALS.noLease, EMPTY);
    if (leaseMs > (known?.leaseMs ?? this.#leaseMaxMs))
      return respond(NAMED_LOCK_REFUSALS.leaseTooLong, EMPTY);
    if (leaseMs === 0) {
      this.remove(rid);
      return respond(0, EMPTY);
    }
    const lessee = known ?? this.#admit({ rid, member, leaseMs });
    this.#awaited.add(lessee);
    lessee.route = route;
    if (report.isFirst)
      this.#release(
        lessee,
        [...lessee.acquisitions.keys()].filter((id) => !kept.has(id)),
      );
    for (const { id, name, mode, token, forMs } of restored) {
      if (this.#tableBytes >= REPORTED_FACTOR * tableBytesMax) return this.#refuseReport(lessee, respond);
      if (lessee.acquisitions.has(id)) return respond(LOCK_REFUSALS.malformed, EMPTY);
      const sinceMs = clock.now() - forMs;
      this.#table.restore(
        this.#keep({
          id,
          name,
          mode,
          mayWait: false,
          holding: [],
          acquirer: lessee,
          token,
          sinceMs,
          respond: undefined,
        }),
      );
    }
    if (!report.isLast) return respond(0, EMPTY);
    this.#awaited.delete(lessee);
    lessee.leaseMs = leaseMs;
    lessee.untilMs = this.#endOf(leaseMs);
    lessee.cancelTimer();
    this.#expireLater(lessee);
    this.#openIfRecovered();
    // Tokens are reserved at the same time as the lease is recorded, so that a store needs one write for both.
    this.#reserveIfNeeded();
    const lease = { rid, member, leaseMs, ...(route !== undefined && { isRelayed: true }) };
    lessee.recordingsCount += 1;
    this.#after(store?.put(lease), (isRecorded) => {
      lessee.recordingsCount -= 1;
      if (isRecorded !== false) this.#renew(lessee, respond);
      else respond(NAMED_LOCK_REFUSALS.leaseNotRecorded, EMPTY);
    });
  }

  /**
   * Makes a client's lease lapse, so that the locks of the others fit. The client is still awaited, so nothing is
   * granted until its holders have stopped and it has reported again, or its lease has ended (K5).
   */
  #refuseReport(lessee: Lessee, respond: Respond): void {
    this.#options.log?.warn(
      { event: "lock.report-refused", rid: lessee.rid, name: lessee.member },
      "a member loses its named locks, because they do not fit into the new server's heap",
    );
    this.#release(lessee, lessee.acquisitions.keys());
    respond(NAMED_LOCK_REFUSALS.noLease, EMPTY);
  }

  #admit(lease: RecordedLease): Lessee {
    const { rid, member, leaseMs } = lease;
    const lessee: Lessee = {
      rid,
      member,
      leaseMs,
      acquisitions: new Map(),
      untilMs: this.#endOf(leaseMs),
      cancelTimer: () => {},
      renewal: { atMs: -Infinity, gapMs: Infinity },
      dueCount: 0,
      recordingsCount: 0,
      route: undefined,
    };
    this.#lessees.set(rid, lessee);
    this.#expireLater(lessee);
    return lessee;
  }

  #renew(lessee: Lessee, respond: Respond): void {
    const nowMs = this.#options.clock.now();
    lessee.renewal = { atMs: nowMs, gapMs: nowMs - lessee.renewal.atMs };
    lessee.dueCount -= 1;
    lessee.untilMs = this.#endOf(lessee.leaseMs);
    if (!this.#table.isOpen) this.#noteHeldUp(lessee, nowMs);
    // If reserving lock tokens has failed, each lease renewal tries it again.
    this.#reserveIfNeeded();
    const confirm = (): void => {
      if (this.#lessees.get(lessee.rid) !== lessee) return respond(NAMED_LOCK_REFUSALS.noLease, EMPTY);
      const cycle = this.#cycles(SEARCH_INTERVAL_MS).find(({ steps }) =>
        steps.some(({ rid }) => rid === lessee.rid),
      );
      respond(0, WaitCycle.encode(cycle ?? { steps: [] }));
    };
    const { confirmLease } = this.#options;
    if (confirmLease === undefined) this.#afterCheck(confirm);
    else this.#after(confirmLease(lessee.leaseMs), confirm);
  }

  #noteHeldUp({ acquisitions }: Lessee, nowMs: number): void {
    if (![...acquisitions.values()].some(({ respond }) => respond !== undefined)) return;
    if (nowMs - (this.#heldUpSinceMs ??= nowMs) < HELD_UP_MS) return;
    this.#heldUpSinceMs = Infinity;
    const endMs = Math.max(
      this.#grace?.untilMs ?? nowMs,
      ...Array.from(this.#awaited, ({ untilMs }) => untilMs),
    );
    const awaited = `the leases of locks from before the last change of the server, which end in ${Math.ceil((endMs - nowMs) / 1000)} s`;
    this.#options.log?.warn({ event: "calls.wait", awaited }, "calls have waited for 10 s");
  }

  /** Renews a lease with another length, after the store has recorded that length (K14). */
  #resize(lessee: Lessee, length: LeaseLength, respond: Respond): void {
    const { rid, member, route } = lessee;
    if (length.leaseMs === 0 || route !== undefined) return respond(LOCK_REFUSALS.malformed, EMPTY);
    if (length.leaseMs > this.#leaseMaxMs) return respond(NAMED_LOCK_REFUSALS.leaseTooLong, EMPTY);
    const { store } = this.#options;
    this.#after(store?.put({ rid, member, ...length }), (isRecorded) => {
      if (isRecorded === false) return respond(NAMED_LOCK_REFUSALS.leaseNotRecorded, EMPTY);
      lessee.leaseMs = length.leaseMs;
      this.#renew(lessee, respond);
      lessee.dueCount = RESIZED_RENEWALS;
    });
  }

  /**
   * Schedules the expiry of a client's lease. It expires only after a check that no later server exists: a successor
   * may have renewed it, while this server still grants locks to its other clients (K6).
   */
  #expireLater(lessee: Lessee): void {
    const { clock, log } = this.#options;
    const { rid, member, untilMs, acquisitions } = lessee;
    const expire = (): void => {
      if (this.#lessees.get(rid) !== lessee || lessee.cancelTimer !== cancel) return;
      // A client does not count as silent while it waits for this server to record its lease.
      if (lessee.recordingsCount > 0) lessee.untilMs = this.#endOf(lessee.leaseMs);
      if (lessee.untilMs > untilMs) return this.#expireLater(lessee);
      log?.warn(
        { event: "lock.lease-expired", rid, name: member, claims: acquisitions.size },
        "the named locks of a silent member are free again",
      );
      this.remove(rid);
    };
    const cancel = clock.at(untilMs, () => {
      if (lessee.untilMs > untilMs) this.#expireLater(lessee);
      else this.#afterCheck(expire);
    });
    lessee.cancelTimer = cancel;
  }

  #endOf(leaseMs: number): number {
    return this.#options.clock.now() + leaseMs * CLOCK_RATE_MARGIN;
  }

  #acquire(lessee: Lessee, { id, name, mode, mayWait, holding }: NameClaim, respond: Respond): void {
    const { clock, claimsMax = DEFAULT_ACQUISITIONS_MAX, tableBytesMax = Infinity } = this.#options;
    if (lessee.acquisitions.has(id)) return respond(LOCK_REFUSALS.malformed, EMPTY);
    const hasItsShare = lessee.route !== undefined && lessee.acquisitions.size >= RELAYED_CLAIMS_MAX;
    const isFull = this.#acquisitionCount >= claimsMax || this.#tableBytes >= tableBytesMax;
    if (hasItsShare || isFull) return respond(LOCK_REFUSALS.tableFull, EMPTY);
    const sinceMs = clock.now();
    const acquisition = this.#keep({
      id,
      name,
      mode,
      mayWait,
      holding,
      acquirer: lessee,
      token: undefined,
      sinceMs,
      respond,
    });
    this.#answer(this.#table.add(acquisition, sinceMs));
  }

  /** Releases or withdraws a client's acquisitions with these ids. Returns true if a lock was thereby granted to a waiter. */
  #release(lessee: Lessee, ids: Iterable<number>): boolean {
    const acquisitions: ServedAcquisition[] = [];
    for (const id of ids) {
      const acquisition = lessee.acquisitions.get(id);
      // A released acquisition may be unknown, because the server may have refused it while the release was in transit.
      if (acquisition === undefined) continue;
      acquisitions.push(acquisition);
      this.#forget(acquisition);
    }
    const grants = this.#table.remove(acquisitions, this.#options.clock.now());
    this.#answer(grants);
    for (const { token, respond } of acquisitions)
      if (token === undefined) respond?.(NAMED_LOCK_REFUSALS.taken, EMPTY);
    return grants.length > 0;
  }

  #answer(decisions: readonly Decision<ServedAcquisition>[]): void {
    for (const decision of decisions) {
      const { acquire: acquisition } = decision;
      if (decision.type !== "grant") this.#forget(acquisition);
      switch (decision.type) {
        case "grant":
          acquisition.respond?.(0, NameGrant.encode(decision));
          break;
        case "refuse":
          acquisition.respond?.(NAMED_LOCK_REFUSALS.taken, EMPTY);
          break;
        case "break-cycle":
          acquisition.respond?.(NAMED_LOCK_REFUSALS.deadlock, WaitCycle.encode(decision));
      }
    }
    this.#reserveIfNeeded();
  }

  /**
   * Reserves a new range of lock tokens if none are left. It does so only while some client has a lease, so a volume
   * whose members take no locks pays nothing for tokens.
   */
  #reserveIfNeeded(): void {
    const { reserveTokens, clock } = this.#options;
    if (reserveTokens === undefined || this.#reservation !== undefined) return;
    if (this.#table.hasTokens || this.#lessees.size === 0) return;
    const reservation = reserveTokens();
    this.#reservation = reservation;
    this.#after(reservation, (tokens) => {
      if (this.#reservation !== reservation) return;
      this.#reservation = undefined;
      if (tokens === undefined) return;
      checkTokens(tokens, this.#tokensEnd);
      this.#tokensEnd = tokens.end;
      this.#answer(this.#table.supply(tokens, clock.now()));
    });
  }

  #keep(acquisition: ServedAcquisition): ServedAcquisition {
    acquisition.acquirer.acquisitions.set(acquisition.id, acquisition);
    this.#acquisitionCount += 1;
    this.#tableBytes += heapBytesOf(acquisition);
    return acquisition;
  }

  #forget(acquisition: ServedAcquisition): void {
    acquisition.acquirer.acquisitions.delete(acquisition.id);
    this.#acquisitionCount -= 1;
    this.#tableBytes -= heapBytesOf(acquisition);
  }

  #list(prefix: string, respond: Respond): void {
    this.#afterCheck(() => {
      const now = this.#options.clock.now();
      let endMs = this.#grace?.untilMs ?? now;
      for (const { untilMs } of this.#awaited) endMs = Math.max(endMs, untilMs);
      const recoveryMs = this.#table.isOpen ? 0 : Math.max(1, wireDuration(endMs - now));
      respond(
        0,
        LockList.encode({
          ...listNames(this.#table.entries(), prefix, now),
          cycles: this.#cycles(0),
          recoveryMs,
        }),
      );
    });
  }

  #cycles(ageMaxMs: number): readonly WaitCycle[] {
    const atMs = this.#options.clock.now();
    if (this.#table.isOpen && atMs - this.#suspected.atMs >= ageMaxMs)
      this.#suspected = { atMs, cycles: suspectedCycles(this.#table.contended, atMs - SUSPECT_AFTER_MS) };
    return this.#suspected.cycles;
  }

  #afterCheck(action: () => void): void {
    this.#after<unknown>(this.#options.check?.(), (result) => {
      // The `check` option may resolve with false instead of rejecting. That too means that another server has taken
      // over.
      if (result === false)
        throw new Error("the option check has returned false, so this server of locks has stopped");
      action();
    });
  }

  #after<T>(work: T | Promise<T>, action: (value: T) => void): void {
    Promise.resolve(work)
      .then((value) => (this.#isClosed ? undefined : action(value)))
      .catch((error: unknown) => this.#fail(error));
  }

  /**
   * Closes the server and reports the error. An error after closing is ignored, because the next server repeats the
   * work.
   */
  #fail(error: unknown): void {
    if (this.#isClosed) return;
    this.close();
    if (this.#options.onFatal === undefined) throw error;
    this.#options.onFatal(error);
  }
}

function heapBytesOf({ name, holding }: NameClaim): number {
  const nameBytes = /[\u0100-\u{10FFFF}]/u.test(name) ? 2 * name.length : name.length;
  return HEAP_BYTES.acquisition + nameBytes + HEAP_BYTES.holding * holding.length;
}

function decoded<V>(codec: BodyCodec<V>, body: Uint8Array, respond: Respond, use: (value: V) => void): void {
  let value: V;
  try {
    value = codec.decode(body);
  } catch (error) {
    if (!(error instanceof MessageError)) throw error;
    return respond(LOCK_REFUSALS.malformed, EMPTY);
  }
  use(value);
}
