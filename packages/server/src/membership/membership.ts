/*
 * The membership service: members join, report their locks, say farewell, fall silent, or break the protocol.
 *
 * Five parts start an eviction: the roster (a deadline has passed), courtesy (it has ended), the process watch (the process has exited), the
 * wait for the former server, and a member's notice of its own end. Each calls `#evict`, at the end of this file, which has the steps in their
 * order.
 *
 * A member's report of locks never overlaps its farewell, because locks reported during the farewell would never be released (F4 in
 * docs/internals/protocols/leaving.md). A farewell therefore waits for earlier reports, and later reports are refused. A member that says farewell
 * has drained, so its locks are released at once, even while its farewell is held.
 */
import { copyBytes, defer } from "@holdfast/environment/internal";
import type { QuorumRegion } from "@holdfast/quorum";
import {
  Command,
  DamageCommand,
  EMPTY_BODY,
  FarewellRequest,
  JoinRequest,
  JournalReply,
  JournalRequest,
  LongWait,
  Refusal,
  type MemberRecord,
} from "@holdfast/volume/internal";
import { Courtesy } from "./courtesy.ts";
import { EndWatch, type EndWatchOptions } from "./end-watch.ts";
import { Evictions, type EvictionsOptions } from "./evictions.ts";
import { Farewells } from "./farewells.ts";
import { FencingService, type FencingServiceOptions } from "./fencing/fencing-service.ts";
import { livesHere } from "./fencing/lives-here.ts";
import { ProcessWatch } from "./fencing/process-watch.ts";
import { FormerServer } from "./former-server.ts";
import { refusalFor, RefusedError } from "../refusals.ts";
import { LongWaits } from "./long-waits.ts";
import { MemberService } from "./member-service.ts";
import type { Handler, Removal, Service, ServiceContext, Services } from "../service.ts";
import { HintWatch } from "./hint-watch.ts";
import type { Roster } from "./roster.ts";

/** Options of {@link Membership}. */
export interface MembershipOptions
  extends
    Omit<ServiceContext, "random" | "rollCall">,
    Pick<EndWatchOptions, "probeEnd">,
    Pick<EvictionsOptions, "inTurn" | "onShortage">,
    Omit<FencingServiceOptions, "roster" | "remove" | "removeEnded" | "onLooked" | "isStalled"> {
  /** The server's own member. */
  readonly own: bigint;
  /** True if the server's term is the last one before a renewal. */
  readonly isLastTerm: () => boolean;
  /** The member that served last. */
  readonly former: bigint;
  /** True if other members had lost the device too. The former server's silence then proves nothing. */
  readonly isBehindOutage: boolean;
  /** Where the hints are. */
  readonly region?: QuorumRegion | undefined;
  /** The server's host as the hints name it, if the server listens on that host only. */
  readonly onlyHost?: string | undefined;
  readonly services: Services;
  /** Resolves when earlier reigns of this process have no write in flight. */
  readonly formerQuiet: () => Promise<void>;
}

/** The members of one server. */
export class Membership implements Service {
  /** The requests of present members. Joins, reports and farewells have methods of their own. */
  readonly commands: ReadonlyMap<number, Handler>;
  /**
   * Commands that need no membership. A full volume may have no room for the journal of a process that wants to fence, and a damaged
   * journal must be given up before its replay.
   */
  readonly openCommands: ReadonlySet<number> = new Set([Command.fence, DamageCommand.giveUpJournal]);
  readonly roster: Roster;
  readonly fencing: FencingService;
  readonly longWaits: LongWaits;
  readonly #options: MembershipOptions;
  readonly #members: MemberService;
  readonly #courtesy: Courtesy;
  readonly #evictions: Evictions;
  readonly #processWatch: ProcessWatch;
  readonly #endWatch: EndWatch;
  readonly #farewells: Farewells;
  readonly #formerServer: FormerServer;
  readonly #hintWatch: HintWatch | undefined;
  /** Reports of locks that are under way, by member. */
  readonly #reports: Map<bigint, Promise<unknown>> = new Map();
  /** Resolves when the server's own member is present. */
  readonly #ownMember: PromiseWithResolvers<void> = Promise.withResolvers();
  #hasOwnArrived = false;
  /** Resolves when the server's own member lacks room to join, or fences before it joins. */
  readonly #alone: PromiseWithResolvers<void> = Promise.withResolvers();
  #isSettled = false;
  /** True once all recovery work that does not need the server's own member has started, and no more blocks are expected to be freed. */
  #isSettledAlone = false;
  /** Evictions whose mark is being committed. */
  #markingCount = 0;
  /** Members whose eviction has begun and not ended, under this server or a former one. */
  readonly #evicting: Set<bigint> = new Set();

  constructor(options: MembershipOptions) {
    this.#options = options;
    const { own, isLastTerm, former, clock, timing, committer, log } = options;
    // Avoid an unhandled rejection when the reign ends and nothing awaits this promise.
    this.#ownMember.promise.catch(() => {});
    this.roster = options.roster;
    this.roster.listen({
      onRequestWaits: () => {
        this.#courtesy.requestWaits();
        this.#formerServer.lockIsAwaited();
      },
      onSilent: (rid) => {
        if (this.#courtesy.begin(rid)) this.#farewells.review();
        else this.#evict(rid).catch(options.onFatal);
      },
      onWanted: (rid, reason) => this.#courtesy.end(rid, reason),
      onAwaited: (rid) => {
        this.longWaits.watch();
        this.#processWatch.watch(rid).catch(options.onFatal);
      },
    });
    this.longWaits = new LongWaits({
      ...options,
      isWanted: (rid) => options.services.isWanted(rid),
      nameOf: (rid) => committer.read(async (trees) => (await trees.members.get(rid))?.name ?? ""),
      livesHere: async (rid) => {
        const member = await committer.read((trees) => trees.members.get(rid));
        return member !== undefined && (await livesHere(options, { rid, process: member.process }));
      },
      tell: (rid, wait) =>
        new Promise((resolve) => {
          options.sessions.call(rid, Command.awaited, LongWait.encode(wait), () => resolve());
        }),
    });
    this.#courtesy = new Courtesy({
      ...options,
      isWanted: (rid) => options.services.isWanted(rid),
      evict: (rid) => this.#evict(rid),
    });
    this.fencing = new FencingService({
      ...options,
      remove: (rid) => {
        const isUnderWay = this.#farewells.isLeaving(rid) || this.roster.isBarred(rid);
        if (!isUnderWay) this.#evict(rid).catch(options.onFatal);
      },
      removeEnded: (rid) => {
        // A condemned member is barred too, and only waits for its lease to expire.
        const isUnderWay =
          this.#farewells.isLeaving(rid) || (this.roster.isBarred(rid) && !this.roster.isAwaited(rid));
        if (!isUnderWay) this.#evict(rid).catch(options.onFatal);
      },
      onLooked: () => options.compactor.freed(),
      isStalled: (rid) => this.#evictions.needsOwnMember(rid),
    });
    this.#members = new MemberService({
      ...options,
      onOwner: (rid) => this.fencing.left(rid),
      isBarred: (rid) => this.roster.isBarred(rid),
      onNoRoom: () => this.#goOnAlone(),
      onTimes: (rid, times) => this.roster.learnTimes(rid, times),
      beforeLease: (rid) => this.#courtesy.clearNote(rid),
    });
    this.#evictions = new Evictions({
      ...options,
      rid: own,
      term: options.leadership.term,
      ownMember: this.#ownMember.promise,
      onDone: (rid) => this.#evicted(rid),
      onStalled: (rid) => this.fencing.stalled(rid),
      isQuarantineOfLiving: () => this.fencing.isQuarantineOfLiving,
      onReplaced: (dataset) => options.services.datasetReplaced(dataset),
    });
    this.#endWatch = new EndWatch({
      ...options,
      onEnded: (rid) => {
        this.roster.endPatience(rid);
        this.#formerServer.look();
      },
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
      isAway: (rid) => this.roster.isAway(rid),
      onLingering: (member) => {
        if (member.rid !== own && !this.roster.isConnected(member.rid))
          this.#endWatch.ask(member).catch(options.onFatal);
      },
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
      isAway: (rid) => this.roster.isAway(rid),
      hasDeputy: (rid) => this.roster.hasDeputy(rid),
      onHeld: (rid, request) => {
        this.#freeGrants(rid, request).catch(options.onFatal);
      },
      forget: (rid, request) => this.#forget(rid, request),
      log,
    });
    this.#hintWatch = this.#makeHintWatch();
    this.#formerServer = new FormerServer({
      clock,
      ownLeaseMs: timing.ownLeaseMs,
      isBlocking: () => this.#isSoleBlocker(former),
      onBlocking: () => {
        log.info(
          { event: "server.not-waited-for", rid: former },
          "a request waits for the former server's locks",
        );
        for (const rid of Array.from(this.roster.unreported)) this.#evict(rid).catch(options.onFatal);
      },
    });
    this.commands = new Map<number, Handler>([
      ...this.#members.commands,
      [Command.tune, (rid, body) => this.tune(rid, body)],
      [Command.fence, (rid, body) => this.#fence(rid, copyBytes(body))],
      [DamageCommand.giveUpJournal, (_rid, body) => this.#giveUpJournal(JournalRequest.decode(body))],
    ]);
  }

  /** True while the server's own member has never been present and has no connection. */
  get isOwnMissing(): boolean {
    return !this.#hasOwnArrived && !this.roster.isConnected(this.#options.own);
  }

  /** True while blocks of dead members may still come back: after the replay of their journals and the evidence of their death. */
  get isSpaceComing(): boolean {
    return (
      !(this.#isSettled || (this.#isSettledAlone && !this.#hasOwnArrived)) ||
      this.#evictions.isLooking ||
      this.roster.hasAwaitedMembers ||
      this.#markingCount > 0 ||
      this.#evictions.isRunning ||
      this.fencing.isLooking
    );
  }

  /** True if a change of the server would cost no member its membership: none is silent, away or being evicted. */
  get isCalm(): boolean {
    const { hasAwaitedMembers, away } = this.roster;
    const isEvicting = this.#markingCount > 0 || this.#evictions.isRunning;
    return this.#isSettled && !hasAwaitedMembers && away.size === 0 && !isEvicting;
  }

  /** Starts waiting for the recorded members, of which some are noted as `away`. Returns those whose eviction is unfinished. */
  open(members: ReadonlyMap<bigint, MemberRecord>, away: readonly bigint[]): readonly bigint[] {
    const { former, isBehindOutage, leadership, services } = this.#options;
    const evicted = [...members].filter(([, record]) => record.isEvicted).map(([rid]) => rid);
    for (const rid of evicted) {
      this.#bar(rid);
      this.#evicting.add(rid);
    }
    const byAge = [...members].toSorted(([, one], [, other]) => one.number - other.number);
    for (const [rid, record] of byAge) this.roster.learnRecord(rid, record);
    this.#courtesy.open(away);
    // Members under eviction are awaited too: their locks are released only when the eviction is complete.
    services.opened([...members.keys()]);
    this.roster.expect([...members.keys()].filter((rid) => !this.roster.isBarred(rid)));
    this.#hintWatch?.begin();
    // A server that resigned was running a moment ago, so its member may only be busy.
    const hasResigned = leadership.adopted.address === "";
    if (this.roster.isAwaited(former) && !isBehindOutage && !hasResigned) {
      const principal = this.roster.principalOf(former);
      const principalMs = principal === undefined ? 0 : this.roster.timesOf(principal)?.ownLeaseMs;
      this.#formerServer.await(this.roster.timesOf(former)?.ownLeaseMs, principalMs);
    }
    return evicted;
  }

  /** Finishes the fencing and the evictions that former servers began. `evicted` is the result of {@link open}. */
  async settle(evicted: readonly bigint[]): Promise<void> {
    const { compactor } = this.#options;
    // Fencing starts at once: the own member may have no room for its journal until dead members' blocks are released.
    const opened = this.fencing.open();
    const recover = async (): Promise<void> => {
      await Promise.race([this.#ownMember.promise, this.#alone.promise]);
      if (!this.#hasOwnArrived) {
        const finished = Promise.all(evicted.map((rid) => this.#evictions.finish(rid)));
        await Promise.all([finished, this.#awaitReturns(opened), this.#ownMember.promise]);
      } else for (const rid of evicted) await this.#evictions.finish(rid);
      compactor.lookForWork();
    };
    await Promise.all([opened, recover()]);
    this.#isSettled = true;
    compactor.freed();
  }

  /** A member has connected. */
  connected(rid: bigint): void {
    this.roster.connected(rid);
    this.#endWatch.forget(rid);
    this.#courtesy.connected(rid);
    this.#options.services.memberConnected(rid);
    // A voter that returns may allow a held voter to leave.
    this.#farewells.review();
  }

  /** A member's connection is gone. */
  disconnected(rid: bigint): void {
    this.roster.disconnected(rid);
    this.#courtesy.disconnected(rid);
    this.#options.services.memberDisconnected(rid);
    // If this is the former server, its report is no longer imminent.
    this.#formerServer.look();
  }

  /** Admits a new member. */
  async join(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    this.#assertNotBarred(rid);
    const { times, ...record } = JoinRequest.decode(body);
    const isKnown = this.roster.isPresent(rid) || this.roster.isAwaited(rid);
    this.roster.learnRecord(rid, record);
    const reply = await this.#admit(rid, copyBytes(body)).catch((error: unknown) => {
      // A join that is refused has recorded nothing. Any other error ends the reign.
      if (!isKnown && refusalFor(error) !== Refusal.internal) this.roster.forgetRecord(rid);
      throw error;
    });
    this.#assertNotBarred(rid);
    if (times !== undefined) this.roster.learnTimes(rid, times);
    // A joining member holds no locks, even if a former server recorded it, so it has nothing to report.
    this.#enter(rid);
    // A new voter may allow a held voter to leave.
    this.#farewells.review();
    return reply;
  }

  /** Takes a part of a member's report of locks on ranges, after its earlier parts. */
  reclaim(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const part = copyBytes(body);
    this.roster.reporting(rid);
    const before = this.#reports.get(rid) ?? Promise.resolve();
    const report = before.then(async () => {
      if (this.#farewells.isLeaving(rid))
        throw new RefusedError(Refusal.evicted, "the requester has left the volume");
      const confirmation = await this.#members.confirm(rid);
      this.#assertNotBarred(rid);
      // Restart the member's timeout: the time that this server took must not count against the member.
      this.roster.reporting(rid);
      // If the member is already present, only the answer was lost.
      if (!this.roster.isPresent(rid)) this.#reclaim(rid, part);
      return confirmation;
    });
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
    this.#leave(rid, "left");
    await gone;
    this.roster.forgetRecord(rid);
    return EMPTY_BODY;
  }

  /** Changes how the volume is run. */
  async tune(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const reply = await this.#members.tune(rid, body, async (trees) => {
      const members = [...(await trees.members.list())];
      const voters = members.filter(([other, { isVoter }]) => isVoter && !this.roster.hasDeputy(other));
      return voters.filter(([other]) => this.roster.isConnected(other)).length;
    });
    this.#farewells.review();
    this.#options.services.votesChanged();
    return reply;
  }

  /** Refuses while a journal waits for its replay. A successor may have evicted others, so the answer follows a check (E8). */
  async checkEvictions(): Promise<Uint8Array> {
    await this.#options.leadership.check();
    if (this.#evicting.size > 0) throw new RefusedError(Refusal.busy, "an eviction is under way");
    return EMPTY_BODY;
  }

  /** Stops looking for evidence. The next server finishes any release in progress. */
  stopFencing(): void {
    this.#processWatch.close();
    this.#endWatch.close();
    this.fencing.stop();
  }

  /** Starts no further replay, and resolves when the running ones have ended. */
  quiet(): Promise<void> {
    return this.#evictions.close();
  }

  /** Stops all waiting and fails pending requests. */
  close(error: unknown): void {
    this.roster.close();
    this.longWaits.close();
    this.#courtesy.close();
    this.#formerServer.close();
    this.#hintWatch?.close();
    this.#farewells.close(error);
    this.#processWatch.close();
    this.#endWatch.close();
    this.fencing.close(error);
    this.#evictions.close().catch(this.#options.onFatal);
    this.#ownMember.reject(error);
  }

  #makeHintWatch(): HintWatch | undefined {
    const { onlyHost: host = "", region } = this.#options;
    if (host === "" || region === undefined) return undefined;
    return new HintWatch({
      ...this.#options,
      host,
      region,
      missing: () => this.roster.unreported,
      onRunning: (rid, untilMs) => this.roster.runs(rid, untilMs),
      onRead: () => this.#formerServer.look(),
    });
  }

  /** At the limit of members, a new member takes the place of one that is away. */
  async #admit(rid: bigint, request: Uint8Array): Promise<Uint8Array> {
    for (;;) {
      try {
        return await this.#members.join(rid, request);
      } catch (error) {
        const isFull = refusalFor(error) === Refusal.tooManyMembers;
        if (!isFull || !(await this.#courtesy.endOldest())) throw error;
      }
    }
  }

  async #fence(asker: bigint, request: Uint8Array): Promise<Uint8Array> {
    this.#assertNotBarred(asker);
    this.#goOnAlone();
    return await this.fencing.fence(request);
  }

  /** Accepts the loss of a damaged journal. A member that may still return is not evicted, because it can save its writes from memory. */
  async #giveUpJournal({ rid, mark }: JournalRequest): Promise<Uint8Array> {
    const isRecorded = (await this.#options.committer.read((trees) => trees.members.get(rid))) !== undefined;
    const isConnected = this.roster.isConnected(rid) && !this.roster.isBarred(rid);
    this.#evictions.acceptLoss(rid, isRecorded && !isConnected ? mark : undefined);
    if (isRecorded) this.roster.want(rid);
    return JournalReply.encode({ isRecorded, isConnected });
  }

  /** Gives former members that still live the time to connect and return their blocks, before the own member is refused. */
  async #awaitReturns(opened: Promise<void>): Promise<void> {
    const { clock, timing } = this.#options;
    const over = Promise.withResolvers<void>();
    using _ = defer(clock.at(clock.now() + timing.memberTimeoutMs, () => over.resolve()));
    await Promise.race([Promise.all([opened, over.promise]), this.#ownMember.promise]);
    this.#isSettledAlone = true;
    this.#options.compactor.freed();
  }

  #goOnAlone(): void {
    if (this.#hasOwnArrived) return;
    this.#alone.resolve();
    this.#evictions.goOnAlone();
  }

  #reclaim(rid: bigint, part: Uint8Array): void {
    const { error, isLast } = this.#options.locks.handleReclaim(rid, part);
    if (error !== 0) this.roster.expel(rid, "its report of locks was refused");
    this.#assertNotBarred(rid);
    if (isLast) this.#enter(rid);
  }

  #assertNotBarred(rid: bigint): void {
    if (this.roster.isBarred(rid)) throw new RefusedError(Refusal.evicted, "the requester was evicted");
  }

  #enter(rid: bigint): void {
    this.roster.enter(rid);
    this.#options.sessions.reviewPace(rid);
    this.#options.services.memberEntered(rid);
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

  #leave(rid: bigint, how: Removal): void {
    this.roster.leave(rid);
    this.#endWatch.forget(rid);
    this.#courtesy.forget(rid);
    this.#options.services.memberRemoved(rid, how);
    this.#formerServer.look();
    this.#options.services.memberGone(rid);
  }

  /** True if recovery waits only for this absent member and its principal. A connected member is about to report, and a barred one is being evicted. */
  #isSoleBlocker(rid: bigint): boolean {
    const { unreported } = this.roster;
    if (!this.#hasOwnArrived || unreported.size > 2 || !unreported.has(rid)) return false;
    const principal = this.roster.principalOf(rid);
    return [...unreported].every(
      (other) =>
        (other === rid || other === principal) &&
        !this.roster.isConnected(other) &&
        !this.roster.isHeldUp(other),
    );
  }

  /** Step 1 of an eviction (evictions.ts), then steps 2 and 3, which end in `#evicted`. */
  async #evict(rid: bigint): Promise<void> {
    const { sessions, services } = this.#options;
    // Bar it first: a report of locks that is in flight is then refused, by the roster or by the mark.
    this.#bar(rid);
    this.#evicting.add(rid);
    this.#markingCount += 1;
    await this.#evictions.mark(rid, this.fencing.evidenceOf(rid));
    this.#markingCount -= 1;
    sessions.evict(rid);
    // Reassign its compactions now: its results are no longer accepted, and the replay may need the space that they free.
    services.memberGone(rid);
    await this.#evictions.finish(rid);
  }

  /** Bars a member whose eviction this server begins or takes over. The roster then forgets its deputy, so that is noted first. */
  #bar(rid: bigint): void {
    const partner = this.roster.timesOf(rid)?.deputy ?? this.roster.principalOf(rid);
    if (partner !== undefined && !this.roster.isBarred(partner)) this.#evictions.notePartner(partner);
    this.roster.bar(rid);
  }

  /** Step 4: releases the member's locks, then its blocks. It is separate because a replay that lacks space ends in a later retry. */
  #evicted(rid: bigint): void {
    this.#evicting.delete(rid);
    this.roster.forgetRecord(rid);
    this.#leave(rid, this.fencing.evidenceOf(rid).kind === "none" ? "evicted" : "dead");
    this.#farewells.review();
    this.fencing.evicted(rid);
  }
}
