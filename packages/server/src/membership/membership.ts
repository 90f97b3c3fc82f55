/*
 * The membership service: members join, report their locks, say farewell, fall silent, or break the protocol.
 *
 * Three watches start an eviction: the roster (a deadline has passed), the process watch (the process has exited) and the wait for the
 * former server. Each calls `#evict`, at the end of this file, which has the steps in their order.
 *
 * A member's report of locks never overlaps its farewell, because locks reported during the farewell would never be released (F4 in
 * docs/protocols/leaving.md). A farewell therefore waits for earlier reports, and later reports are refused. A member that says farewell
 * has drained, so its locks are released at once, even while its farewell is held.
 */
import { copyBytes, type Deferred, deferred } from "@holdfast/environment";
import type { LockServerDriver } from "../locks/lock-server-driver.ts";
import {
  Command,
  EMPTY_BODY,
  FarewellRequest,
  Refusal,
  type MemberTiming,
  type MemberRecord,
} from "@holdfast/volume";
import { Evictions } from "./evictions.ts";
import { Farewells } from "./farewells.ts";
import { FencingService, type FencingServiceOptions } from "./fencing/fencing-service.ts";
import { ProcessWatch } from "./fencing/process-watch.ts";
import { FormerServer } from "./former-server.ts";
import { RefusedError } from "../refusals.ts";
import { MemberService } from "./member-service.ts";
import type { Handler, Service, ServiceContext, Services } from "../service.ts";
import { Roster } from "./roster.ts";

/** Options of {@link Membership}. */
export interface MembershipOptions
  extends ServiceContext, Omit<FencingServiceOptions, "roster" | "onLooked"> {
  /** The server's own member. */
  readonly own: bigint;
  /** True if the server's term is the last one before a renewal. */
  readonly isLastTerm: () => boolean;
  /** The member that served last. */
  readonly former: bigint;
  /** True if other members had lost the device too. The former server's silence then proves nothing. */
  readonly isBehindOutage: boolean;
  readonly timing: Pick<MemberTiming, "recoveryMs" | "memberTimeoutMs" | "ownLeaseMs">;
  readonly services: Services;
  readonly locks: LockServerDriver;
  /** Resolves when earlier reigns of this process have no write in flight. */
  readonly formerQuiet: () => Promise<void>;
}

/** The members of one server. */
export class Membership implements Service {
  /** The requests of present members. Joins, reports and farewells have methods of their own. */
  readonly commands: ReadonlyMap<number, Handler>;
  readonly roster: Roster;
  readonly fencing: FencingService;
  readonly #options: MembershipOptions;
  readonly #members: MemberService;
  readonly #evictions: Evictions;
  readonly #processWatch: ProcessWatch;
  readonly #farewells: Farewells;
  readonly #formerServer: FormerServer;
  /** Reports of locks that are under way, by member. */
  readonly #reports: Map<bigint, Promise<unknown>> = new Map();
  /** Resolves when the server's own member is present. */
  readonly #ownMember: Deferred<void> = deferred();
  #hasOwnArrived = false;
  #isSettled = false;

  constructor(options: MembershipOptions) {
    this.#options = options;
    const { own, isLastTerm, former, clock, timing, committer, log } = options;
    // The end of the reign rejects it, possibly without a waiter.
    this.#ownMember.promise.catch(() => {});
    this.roster = new Roster({
      clock,
      own,
      memberTimeoutMs: timing.memberTimeoutMs,
      onSilent: (rid) => {
        this.#evict(rid).catch(options.onFatal);
      },
      onAwaited: (rid) => {
        this.#processWatch.watch(rid).catch(options.onFatal);
      },
    });
    this.fencing = new FencingService({
      ...options,
      roster: this.roster,
      onLooked: () => options.compactor.freed(),
    });
    this.#members = new MemberService({ ...options, onOwner: (rid) => this.fencing.left(rid) });
    this.#evictions = new Evictions({
      ...options,
      rid: own,
      term: options.leadership.term,
      ownMember: this.#ownMember.promise,
      onDone: (rid) => this.#evicted(rid),
    });
    this.#processWatch = new ProcessWatch({
      clock,
      processes: options.processes,
      own: options.process,
      memberOf: (rid) =>
        committer.read(async (trees) => {
          const member = await trees.members.get(rid);
          return member === undefined ? undefined : { rid, process: member.process };
        }),
      isAwaited: (rid) => this.roster.isAwaited(rid),
      onGone: (rid) => {
        this.fencing.processExited(rid);
        // A dead process reads nothing, so its lease need not expire first.
        this.#evict(rid).catch(options.onFatal);
      },
    });
    this.#farewells = new Farewells({
      own,
      isLastTerm,
      clock,
      committer,
      onHeld: (rid, request) => {
        this.#freeGrants(rid, request).catch(options.onFatal);
      },
      forget: (rid, request) => this.#forget(rid, request),
      log,
    });
    this.#formerServer = new FormerServer({
      clock,
      ownLeaseMs: timing.ownLeaseMs,
      isBlocking: () => this.#isSoleBlocker(former),
      onBlocking: () => {
        log.info(
          { event: "server.not-waited-for", rid: former },
          "somebody waits for the former server's locks",
        );
        this.#evict(former).catch(options.onFatal);
      },
    });
    this.commands = new Map<number, Handler>([
      ...this.#members.commands,
      [Command.tune, (rid, body) => this.tune(rid, body)],
      [Command.fence, (_, body) => this.fencing.fence(copyBytes(body))],
    ]);
  }

  /** True while the server's own member has never been present and has no connection. */
  get isOwnMissing(): boolean {
    return !this.#hasOwnArrived && !this.roster.isConnected(this.#options.own);
  }

  /** True while blocks of dead members may still come back: after the replay of their journals and the evidence of their death. */
  get isSpaceComing(): boolean {
    return (
      !this.#isSettled || this.roster.hasAwaitedMembers || this.#evictions.isRunning || this.fencing.isLooking
    );
  }

  /** Starts waiting for the recorded members. Returns those whose eviction is unfinished. */
  open(members: ReadonlyMap<bigint, MemberRecord>): readonly bigint[] {
    const { former, isBehindOutage, locks, timing } = this.#options;
    const evicted = [...members].filter(([, record]) => record.isEvicted).map(([rid]) => rid);
    for (const rid of evicted) this.roster.bar(rid);
    // Members under eviction are awaited too: their locks are released only when the eviction is complete.
    locks.beginRecovery([...members.keys()]);
    for (const [rid, { isEvicted }] of members) if (!isEvicted) this.roster.expect(rid, timing.recoveryMs);
    if (this.roster.isAwaited(former) && !isBehindOutage) this.#formerServer.await();
    return evicted;
  }

  /** Finishes the fencing and the evictions that former servers began. `evicted` is the result of {@link open}. */
  async settle(evicted: readonly bigint[]): Promise<void> {
    const { compactor } = this.#options;
    // Fencing starts at once: the own member may have no room for its journal until dead members' blocks are released.
    const opened = this.fencing.open();
    const recover = async (): Promise<void> => {
      await this.#ownMember.promise;
      for (const rid of evicted) await this.#evictions.finish(rid);
      compactor.lookForWork();
    };
    await Promise.all([opened, recover()]);
    this.#isSettled = true;
    compactor.freed();
  }

  /** Reports that a lock request is waiting for the end of recovery. */
  lockIsAwaited(): void {
    this.#formerServer.lockIsAwaited();
  }

  /** A member's connection is gone. */
  disconnected(rid: bigint): void {
    this.roster.disconnected(rid);
    // If this is the former server, its report is no longer imminent.
    this.#formerServer.look();
  }

  /** Admits a new member. */
  async join(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    this.#assertNotBarred(rid);
    const reply = await this.#members.join(rid, body);
    this.#assertNotBarred(rid);
    // A joining member holds no locks, even if a former server recorded it, so it has nothing to report.
    this.#options.locks.reclaimed(rid);
    this.#enter(rid);
    // A new voter may allow a held voter to leave.
    this.#farewells.review();
    return reply;
  }

  /** Takes a part of a member's report of locks. */
  reclaim(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const copy = copyBytes(body);
    const before = this.#reports.get(rid) ?? Promise.resolve();
    const report = before.then(() => this.#reclaim(rid, copy));
    const ended = report.then(
      () => {},
      () => {},
    );
    this.#reports.set(rid, ended);
    void ended.then(() => {
      if (this.#reports.get(rid) === ended) this.#reports.delete(rid);
    });
    return report;
  }

  /** Takes a farewell, and resolves when the member has left. */
  async farewell(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = FarewellRequest.decode(body);
    await this.#reports.get(rid);
    // The locks of a member under eviction are released only after the replay of its journal.
    this.#assertNotBarred(rid);
    const gone = this.#farewells.farewell(rid, request);
    this.#leave(rid);
    await gone;
    return EMPTY_BODY;
  }

  /** Changes how the volume is run. */
  async tune(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const reply = await this.#members.tune(rid, body, async (trees) => {
      const members = [...(await trees.members.list())];
      return members.filter(([other, { isVoter }]) => isVoter && this.roster.isConnected(other)).length;
    });
    this.#farewells.review();
    return reply;
  }

  /** Bars a member that broke the protocol. It is evicted when its lease has expired. */
  expel(rid: bigint, reason: string): void {
    if (!this.roster.condemn(rid)) return;
    this.#options.log.warn({ event: "member.expelled", rid, reason }, "a member broke the protocol");
  }

  /** Stops looking for evidence. The next server finishes any release in progress. */
  stopFencing(): void {
    this.#processWatch.close();
    this.fencing.stop();
  }

  /** Starts no further replay, and resolves when the running ones have ended. */
  quiet(): Promise<void> {
    return this.#evictions.close();
  }

  /** Stops all waiting and fails pending requests. */
  close(error: unknown): void {
    this.roster.close();
    this.#formerServer.close();
    this.#farewells.close(error);
    this.#processWatch.close();
    this.fencing.close(error);
    this.#evictions.close().catch(this.#options.onFatal);
    this.#ownMember.reject(error);
  }

  async #reclaim(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const { locks } = this.#options;
    if (this.#farewells.isLeaving(rid)) throw new RefusedError(Refusal.evicted, "the asker said farewell");
    const reply = await this.#members.confirm(rid);
    this.#assertNotBarred(rid);
    // The member is already present: only the answer was lost.
    if (this.roster.isPresent(rid)) return reply;
    const { error, isLast } = locks.handleReclaim(rid, body);
    if (error !== 0) {
      this.expel(rid, "its report of locks was refused");
      throw new RefusedError(Refusal.evicted, "the report of locks was refused");
    }
    this.#assertNotBarred(rid);
    if (isLast) {
      locks.reclaimed(rid);
      this.#enter(rid);
    }
    return reply;
  }

  #assertNotBarred(rid: bigint): void {
    if (this.roster.isBarred(rid)) throw new RefusedError(Refusal.evicted, "the asker was evicted");
  }

  #enter(rid: bigint): void {
    this.roster.enter(rid);
    if (rid === this.#options.own) {
      this.#hasOwnArrived = true;
      this.#ownMember.resolve();
    }
    this.#formerServer.look();
    this.#options.compactor.lookForWork();
  }

  async #forget(rid: bigint, request: FarewellRequest): Promise<void> {
    const { own, formerQuiet } = this.#options;
    if (rid === own && this.#evictions.isRunning) await this.#freeGrants(rid, request);
    // Replays write to blocks of the server's own member, so that member must not leave during one.
    if (rid === own) await Promise.all([this.#evictions.close(), formerQuiet()]);
    // A member that was serving at its farewell has been deposed since, and the replays of its reign may still be writing.
    const mayBeWritten = request.mayBeWritten || (request.isServing && rid !== own);
    // The own member may have said farewell before it was elected.
    const isServing = request.isServing || rid === own;
    await this.#members.farewell(rid, { ...request, mayBeWritten, isServing });
  }

  /**
   * Frees all blocks of a leaving member except its journal. It no longer needs them, and they would stay in quarantine if it died, or its
   * server were deposed, while it waits.
   */
  async #freeGrants(rid: bigint, request: FarewellRequest): Promise<void> {
    const { own, formerQuiet } = this.#options;
    if (request.mayBeWritten || (request.isServing && rid !== own)) return;
    if (rid === own) await formerQuiet();
    await this.#members.freeGrants(
      rid,
      request,
      (extent) => rid === own && this.#evictions.isWritingTo(extent),
    );
  }

  #leave(rid: bigint): void {
    this.roster.leave(rid);
    this.#options.locks.remove(rid);
    this.#formerServer.look();
    this.#options.services.memberGone(rid);
  }

  /** True if recovery waits only for this absent member. A connected member is about to report, and a barred one is being evicted. */
  #isSoleBlocker(rid: bigint): boolean {
    const { roster } = this;
    if (!roster.isAwaited(rid) || roster.isConnected(rid) || roster.isBarred(rid)) return false;
    const awaited = this.#options.locks.pendingRecovery();
    return awaited.includes(rid) && awaited.every((other) => other === rid || roster.isBarred(other));
  }

  /** Step 1 of an eviction (evictions.ts), then steps 2 and 3, which end in `#evicted`. */
  async #evict(rid: bigint): Promise<void> {
    const { sessions, services } = this.#options;
    // Bar it first: a report of locks that is in flight is then refused, by the roster or by the mark.
    this.roster.bar(rid);
    await this.#evictions.mark(rid, this.fencing.evidenceOf(rid));
    sessions.evict(rid);
    // Reassign its compactions now: its results are no longer accepted, and the replay may need the space that they free.
    services.memberGone(rid);
    await this.#evictions.finish(rid);
  }

  /** Step 4: releases the member's locks, then its blocks. It is separate because a replay that lacks space ends in a later retry. */
  #evicted(rid: bigint): void {
    this.#leave(rid);
    this.#farewells.review();
    this.fencing.evicted(rid);
  }
}
