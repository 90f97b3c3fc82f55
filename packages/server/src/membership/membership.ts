/*
 * The membership service: members join, report their locks, say farewell, fall silent, or break the protocol.
 *
 * A member's report of locks never overlaps its farewell, because locks reported during the farewell would never be released (F4 in
 * docs/protocols/leaving.md). A farewell therefore waits for earlier reports, and later reports are refused. A member that says farewell
 * has drained, so its locks are released at once, even while its farewell is held.
 */
import { copyBytes, type Clock, type Deferred, type Logger } from "@holdfast/environment";
import type { LockServerDriver } from "../locks/lock-server-driver.ts";
import {
  EMPTY_BODY,
  FarewellRequest,
  Refusal,
  type MemberTiming,
  type Evidence,
  type MemberRecord,
} from "@holdfast/volume";
import type { Committer } from "../commits/committer.ts";
import type { Compactor } from "../manifest/compactor.ts";
import type { Evictions } from "./evictions.ts";
import { Farewells } from "./farewells.ts";
import { FormerServer } from "./former-server.ts";
import { RefusedError } from "../refusals.ts";
import type { MemberService } from "./member-service.ts";
import type { Services } from "../service.ts";
import { Roster } from "./roster.ts";

/** Options of {@link Membership}. */
export interface MembershipOptions {
  /** The server's own member. */
  readonly own: bigint;
  /** True if the server's term is the last one before a renewal. */
  readonly isLastTerm: () => boolean;
  /** The member that served last. */
  readonly former: bigint;
  /** True if other members had lost the device too. The former server's silence then proves nothing. */
  readonly isBehindOutage: boolean;
  readonly clock: Clock;
  readonly timing: Pick<MemberTiming, "recoveryMs" | "memberTimeoutMs" | "ownLeaseMs">;
  readonly committer: Committer;
  readonly members: MemberService;
  readonly services: Services;
  readonly locks: LockServerDriver;
  readonly evictions: Evictions;
  readonly compactor: Compactor;
  /** Resolves when earlier reigns of this process have no write in flight. */
  readonly formerQuiet: () => Promise<void>;
  /** What confirms the end of a member that is to be evicted. */
  readonly evidenceOf: (rid: bigint) => Evidence;
  /** A member is waited for from now on. */
  readonly onAwaited: (rid: bigint) => void;
  /** Refuses a member's session from now on. */
  readonly bar: (rid: bigint) => void;
  /** Called when background work fails. */
  readonly onFatal: (error: unknown) => void;
  readonly log: Logger;
}

/** The members of one server. */
export class Membership {
  readonly roster: Roster;
  readonly #options: MembershipOptions;
  readonly #farewells: Farewells;
  readonly #formerServer: FormerServer;
  /** Reports of locks that are under way, by member. */
  readonly #reports: Map<bigint, Promise<unknown>> = new Map();
  readonly #ownMember: Deferred<void>;

  /** @param ownMember - Resolved when the server's own member is counted in. */
  constructor(options: MembershipOptions, ownMember: Deferred<void>) {
    const { own, isLastTerm, former, clock, timing, committer, log } = options;
    this.#options = options;
    this.#ownMember = ownMember;
    this.roster = new Roster({
      clock,
      own,
      memberTimeoutMs: timing.memberTimeoutMs,
      onSilent: (rid) => {
        this.#evict(rid).catch(options.onFatal);
      },
      onAwaited: options.onAwaited,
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
    const reply = await this.#options.members.join(rid, body);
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
    const reply = await this.#options.members.tune(rid, body, async (trees) => {
      const members = [...(await trees.members.list())];
      return members.filter(([other, { isVoter }]) => isVoter && this.roster.isConnected(other)).length;
    });
    this.#farewells.review();
    return reply;
  }

  /** Nothing of a member that was evicted is left. */
  evicted(rid: bigint): void {
    this.#leave(rid);
    this.#farewells.review();
  }

  /** A member that is waited for is gone for certain: it reads nothing any more, so its lease need not end first. */
  gone(rid: bigint): void {
    if (this.roster.isAwaited(rid)) this.#evict(rid).catch(this.#options.onFatal);
  }

  /** Bars a member that broke the protocol. It is evicted when its lease has expired. */
  expel(rid: bigint, reason: string): void {
    if (!this.roster.condemn(rid)) return;
    this.#options.log.warn({ event: "member.expelled", rid, reason }, "a member broke the protocol");
  }

  /** Stops all waiting and fails pending farewells. */
  close(error: unknown): void {
    this.roster.close();
    this.#formerServer.close();
    this.#farewells.close(error);
  }

  async #reclaim(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const { members, locks } = this.#options;
    if (this.#farewells.isLeaving(rid)) throw new RefusedError(Refusal.evicted, "the asker said farewell");
    const reply = await members.confirm(rid);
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
    if (rid === this.#options.own) this.#ownMember.resolve();
    this.#formerServer.look();
    this.#options.compactor.lookForWork();
  }

  async #forget(rid: bigint, request: FarewellRequest): Promise<void> {
    const { own, evictions, formerQuiet, members } = this.#options;
    if (rid === own && evictions.isRunning) await this.#freeGrants(rid, request);
    // Replays write to blocks of the server's own member, so that member must not leave during one.
    if (rid === own) await Promise.all([evictions.close(), formerQuiet()]);
    // A member that was serving at its farewell has been deposed since, and the replays of its reign may still be writing.
    const mayBeWritten = request.mayBeWritten || (request.isServing && rid !== own);
    // The own member may have said farewell before it was elected.
    const isServing = request.isServing || rid === own;
    await members.farewell(rid, { ...request, mayBeWritten, isServing });
  }

  /**
   * Frees all blocks of a leaving member except its journal. It no longer needs them, and they would stay in quarantine if it died, or its
   * server were deposed, while it waits.
   */
  async #freeGrants(rid: bigint, request: FarewellRequest): Promise<void> {
    const { own, evictions, formerQuiet, members } = this.#options;
    if (request.mayBeWritten || (request.isServing && rid !== own)) return;
    if (rid === own) await formerQuiet();
    await members.freeGrants(rid, request, (extent) => rid === own && evictions.isWritingTo(extent));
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

  async #evict(rid: bigint): Promise<void> {
    const { evictions, bar, evidenceOf, services } = this.#options;
    // Bar it first: a report of locks that is in flight is then refused, by the roster or by the mark.
    this.roster.bar(rid);
    await evictions.mark(rid, evidenceOf(rid));
    bar(rid);
    // Reassign its compactions now: its results are no longer accepted, and the replay may need the space that they free.
    services.memberGone(rid);
    await evictions.finish(rid);
  }
}
