/*
 * One reign: from a won election to the end of the term.
 *
 * A server starts in this order:
 *   1. It listens, so that the address works as soon as it is published.
 *   2. It records the opening, which publishes the address. Earlier requests are queued.
 *   3. It rebuilds the lock table from the members' reports. Recorded members that do not report in time are evicted (decision 6).
 *   4. It finishes the work that former servers left.
 *
 * An error that concerns one request is sent to its member. A failure of the device or of background work ends the reign. Unanswered
 * requests then go to the next server, whose path to the device may be working.
 */
import { copyBytes, errorClass, type ErrorClass, type ErrorOf, sleep } from "@holdfast/environment/internal";
import {
  rethrow,
  NOT_IDLE,
  REFUSAL,
  type ServerSessions,
  startServerSessions,
} from "@holdfast/net-reliable/internal";
import {
  type DeviceBeacon,
  DeposedError,
  isLastTerm,
  type Leadership,
  LONG_TURN_MS,
  skippedHeartbeats,
} from "@holdfast/quorum/internal";
import {
  Command,
  EMPTY_BODY,
  FORMAT_VERSION,
  grownLayout,
  isProvenGone,
  isShortOfRoom,
  newerFormatError,
  readNewestHints,
  ServerLeaves,
  sessionIdentityOf,
  StatusReply,
  stopIn,
  truncationOf,
  type VolumeLayout,
  VolumeState,
} from "@holdfast/volume/internal";
import { AddressWatch } from "./address-watch.ts";
import { loanFor, repay } from "./borrowing.ts";
import { factsOfServer } from "./former-servers.ts";
import { RestingConnections } from "./resting-connections.ts";
import { ServerParts, type ServerPartsOptions } from "./server-parts.ts";
import { livesHere } from "../membership/fencing/lives-here.ts";
import { statusOf } from "../status.ts";
import { type UpgradeOptions, upgradeVolume } from "./upgrade.ts";
import { upgradeWhenAlone } from "./upgrade-wait.ts";
import type { ServerRoleOptions } from "./server-role-options.ts";

/**
 * Replaced values are counted only on volumes up to this size, 1 GiB. They can be much of a smaller volume. On a larger
 * one they are a small share, and slow to count.
 */
const COUNTED_BLOCKS_MAX = 262_144n;

/** The server has stopped. Pending requests go to the next one. */
export interface ServerStoppedError extends ErrorOf<"ERR_HOLDFAST_SERVER_STOPPED", { term: bigint }> {}
export const ServerStoppedError: ErrorClass<ServerStoppedError> = errorClass(
  { name: "ServerStoppedError", code: "ERR_HOLDFAST_SERVER_STOPPED", category: "retry" },
  ({ term }) => `the server of term ${term} stopped`,
);

/**
 * The fewest spare extents with which a server hands its role over. Each new server uses one for its first commit, and
 * another must remain for a fail-over.
 */
const HAND_OVER_SPARES_MIN = 2;

/**
 * A greeting takes a member this many event loop iterations, each of which may be long. Waiting is safe, because concurrent greetings are
 * limited.
 */
const GREETING_ITERATIONS = 8;

/** The time, in heartbeats, that a status waits for resting members to connect after a new server has woken them. */
const REPORT_HEARTBEATS = 4;

/** A running server. */
export class ServerRole {
  readonly #options: ServerRoleOptions & Pick<ServerPartsOptions, "loan">;
  readonly #leadership: Leadership;
  readonly #sessions: ServerSessions;
  readonly #parts: ServerParts;
  readonly #addressWatch: AddressWatch;
  #isEnded = false;
  #successor: bigint | undefined;
  /** The voter that a folder's server recommends as its successor when it closes. */
  #heir: bigint | undefined;
  /** Resolves when a deposed server has written the last record of its term, which frees the term's slots. */
  #signedOut: Promise<void> = Promise.resolve();

  private constructor(
    options: ServerRoleOptions & Pick<ServerPartsOptions, "loan">,
    leadership: Leadership,
    sessions: ServerSessions,
  ) {
    this.#options = options;
    this.#leadership = leadership;
    this.#sessions = sessions;
    this.#parts = new ServerParts({
      ...options,
      leadership,
      sessions,
      status: () => this.#status(),
      onFatal: (error) => this.#end(error),
    });
    this.#addressWatch = new AddressWatch({
      ...options,
      term: leadership.term,
      get address() {
        return sessions.address;
      },
      readHints: () => readNewestHints(this.#parts.region, options.device),
      onEnd: (error) => this.#end(error),
    });
  }

  /**
   * Starts to serve a won term.
   *
   * @throws when listening or the opening commit fails; the term is lost then.
   */
  static async start(options: ServerRoleOptions, leadership: Leadership): Promise<ServerRole> {
    const { device, superBlock, listenAddress, timing, rescue, onWake } = options;
    const layout = await adoptedLayout(options, leadership);
    const { adopted } = leadership;
    const loan = rescue && (await loanFor({ device, fsid: superBlock.fsid, layout, adopted }, rescue));
    let role: ServerRole | undefined;
    const waiting: (() => void)[] = [];
    const whenBuilt = (action: (built: ServerRole) => void): void => {
      if (role !== undefined) action(role);
      else waiting.push(() => role !== undefined && action(role));
    };
    const resting =
      onWake &&
      new RestingConnections({
        ...options,
        onWake,
        isResting: () => options.devicePace?.isResting === true,
        isWanted: (rid) => role !== undefined && role.#parts.services.isWanted(rid),
        membersCount: () => (role === undefined ? 0 : role.#parts.roster.connectedMembers().length),
      });
    const sessions = await startServerSessions(
      {
        identity: sessionIdentityOf(superBlock),
        listenAddress,
        term: leadership.term,
        timing: timing.session,
        greetingSlackMs: () => GREETING_ITERATIONS * LONG_TURN_MS + (options.patience?.slackMs ?? 0),
        patience: {
          isExcused: (rid, overdueMs) => role !== undefined && role.#parts.roster.isExcused(rid, overdueMs),
          heard: (rid) => options.patience?.heard(rid),
          idlenessOf: (rid) => (role === undefined ? NOT_IDLE : role.#parts.roster.idlenessOf(rid)),
        },
        paceOf: (rid) => (role === undefined ? undefined : role.#parts.roster.timesOf(rid)),
        idleMsOf: (rid) => (role === undefined ? 0 : role.#idleMsOf(rid)),
        sleep: resting,
        // A joining member must read a secret (a beacon) that this server writes to the device. Knowing the volume's
        // key and this address does not prove a shared device, because every copy of the device has them too.
        leaveBeacon: () =>
          new Promise((resolve, reject) => {
            whenBuilt((built) => built.#leaveBeacon().then(resolve, reject));
          }),
        admit: ({ rid }) => (role === undefined ? 0 : role.#admit(rid)),
        onHandlerError: rethrow,
        handle: (rid, command, body, respond) => {
          if (resting !== undefined) resting.hasNewRequest = true;
          const kept = role === undefined ? copyBytes(body) : body;
          whenBuilt((built) => built.#parts.router.receive(rid, command, kept, respond));
        },
        divert: (stream, first) => role && role.#parts.services.divert(stream, first),
        onPeerUp: (rid) => whenBuilt((built) => built.#parts.membership.connected(rid)),
        onPeerDown: (rid) => {
          options.onPeerDown?.();
          whenBuilt((built) => built.#parts.membership.disconnected(rid));
        },
        onPeerExpired: (rid) => whenBuilt((built) => built.#forgetExpiredSession(rid)),
      },
      options,
    );
    try {
      const built = new ServerRole({ ...options, layout, loan }, leadership, sessions);
      role = built;
      for (const action of waiting.splice(0)) action();
      await built.#open();
      return built;
    } catch (error) {
      await (role === undefined ? sessions.close() : role.#halt(error));
      throw error;
    }
  }

  /** The term of this reign. */
  get term(): bigint {
    return this.#leadership.term;
  }

  /**
   * The number of this term's newest commit record; undefined while another record may be in flight. See
   * {@link Leadership.settledSeq}.
   */
  get settledSeq(): bigint | undefined {
    return this.#leadership.settledSeq;
  }

  /** The connected voters that stand by. */
  get standbys(): readonly bigint[] {
    return this.#parts.roster.standbyVoters();
  }

  /**
   * Call it repeatedly while a request to the device is late. Returns how long this server should wait for the device
   * in all, or 0 for the usual time-out; see {@link RollCall.stalling}.
   */
  stalling(): number {
    return this.#parts.rollCall.stalling();
  }

  /** True once the reign is over. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Where this server is dialled. */
  get address(): string {
    return this.#sessions.address;
  }

  /** Ends the reign in order: records that this server has drained and left, then closes its sessions. */
  async resign(): Promise<void> {
    if (this.#isEnded) return;
    const stopped = new ServerStoppedError({ term: this.term });
    this.#parts.membership.stopFencing();
    try {
      await this.#parts.terms.finish();
      await this.#parts.committer.resign(stopped);
      // The voter that joined last is recommended as the successor. A deploy ends the old processes one by one, so if
      // one of those took over, the server would soon change again.
      if (this.#options.servesDatasets === true) this.#heir = this.#parts.roster.youngestVoter;
    } finally {
      await this.#halt(stopped);
    }
  }

  /**
   * In a folder, asks the voter that joined last to start its server thread (deputy), so that it can succeed this
   * server. Resolves with the deputy's rid. It is not asked if it will be the only member left, and then needs no such
   * thread.
   */
  prepareHeir(): Promise<bigint | undefined> {
    const { roster } = this.#parts;
    const heir = roster.youngestVoter;
    const hasOthers = roster
      .connectedMembers()
      .some((rid) => rid !== heir && rid !== roster.own && rid !== roster.principalOf(roster.own));
    if (this.#isEnded || this.#options.servesDatasets !== true || heir === undefined || !hasOthers)
      return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#sessions.call(heir, Command.prepareToServe, EMPTY_BODY, () =>
        resolve(roster.timesOf(heir)?.deputy),
      );
    });
  }

  /** True if that voter is present, and a change of the server would put neither a member nor the volume at risk. */
  canHandOver(successor: bigint): boolean {
    const { roster, membership, committer, region, services } = this.#parts;
    const isReady = successor !== this.#options.rid && roster.isPresent(successor) && membership.isCalm;
    const canElect =
      committer.committed.spares.length >= HAND_OVER_SPARES_MIN && !isLastTerm(region, this.#leadership);
    return (
      !this.#isEnded && this.#successor === undefined && isReady && canElect && !services.putsOffHandOver()
    );
  }

  /** Resigns in favour of a voter while the own member goes on. `onEnded` gets {@link ServerStoppedError}, or the failure of the last commit. */
  async handOver(successor: bigint): Promise<void> {
    const { router, membership, terms, committer } = this.#parts;
    const stopped = new ServerStoppedError({ term: this.term });
    this.#successor = successor;
    membership.stopFencing();
    try {
      await terms.finish();
      // The router is closed before the last commit, so that later requests stay unanswered and go to the successor,
      // instead of being refused.
      router.close();
      await committer.resign(stopped);
      this.#end(stopped);
    } catch (error) {
      this.#end(error);
    }
  }

  /** The voter that this server has named as its successor. */
  get successor(): bigint | undefined {
    return this.#successor;
  }

  /** Resolves when this ended reign has no write in flight, neither of a replay nor of a last commit. */
  async quiet(): Promise<void> {
    const { membership, committer } = this.#parts;
    await membership.quiet();
    await committer.read(() => Promise.resolve());
    await this.#signedOut;
  }

  /** Ends the reign at once. */
  stop(): Promise<void> {
    return this.#halt(new ServerStoppedError({ term: this.term }));
  }

  async #open(): Promise<void> {
    this.#parts.watchdog.start();
    this.#addressWatch.start();
    // The server's first commit bypasses the committer. Its record grants this server its first blocks, so no tree may
    // be written before it.
    await this.#leadership.commit(VolumeState.encode(this.#parts.committer.committed), this.address);
    const { device, log, processes, process } = this.#options;
    const { committer, region } = this.#parts;
    const hasBorrowed = (this.#options.loan?.length ?? 0) > 0;
    if (hasBorrowed)
      log.info(
        { event: "server.borrowed", term: this.term },
        "no spare is left, so this server has borrowed blocks",
      );
    // The borrowed blocks are entered into the trees, but not committed yet. That may grow the volume, which format 1
    // cannot record, so the next commit must also hold the format upgrade.
    if (hasBorrowed) await committer.read((trees) => repay(trees, this.#options.layout));
    const isGone: UpgradeOptions["isGone"] = (member) => isProvenGone(processes, process, member);
    const upgrade = { device, committer, leadership: this.#leadership, region, log, isGone };
    await upgradeVolume(upgrade);
    if (hasBorrowed) await committer.mutate(() => Promise.resolve());
    this.#parts.geometry.follow(committer.committed.addedBlocks);
    const members = await this.#parts.committer.read((trees) => trees.members.list());
    await committer.read((trees) => trees.datasets.bans.load());
    committer.bansAll = stopIn(await committer.read((trees) => trees.datasets.backup.read())) !== undefined;
    await committer.read((trees) => trees.datasets.watched.load());
    const away = await committer.read((trees) => trees.members.away());
    const times = await committer.read((trees) => trees.members.times());
    if (this.#isEnded) return;
    for (const [rid, stated] of times) this.#parts.roster.learnTimes(rid, stated);
    const evicted = this.#parts.membership.open(members, away);
    log.info(
      {
        event: "server.opened",
        term: this.term,
        address: this.address,
        members: members.size - evicted.length,
      },
      "this member serves",
    );
    this.#inBackground(this.#wakeMembers([...members.keys()]));
    this.#parts.router.open();
    this.#parts.terms.open();
    this.#inBackground(this.#settle(evicted));
    if (committer.committed.formatVersion < FORMAT_VERSION)
      this.#inBackground(upgradeWhenAlone(upgrade, this.#options.clock));
  }

  /**
   * True if idle members may have stopped their timers ("rest"). A CLI command never does so itself, but may become the
   * server of a folder whose members do.
   */
  get #mayMembersRest(): boolean {
    return this.#options.onWake !== undefined || this.#options.device.isCached === true;
  }

  /**
   * Wakes the members that have not connected to this new server (Y21). An idle member without timers that is still
   * connected to a paused former server would otherwise report too late.
   */
  async #wakeMembers(members: readonly bigint[]): Promise<void> {
    const { awaitTurn, rid: own } = this.#options;
    if (!this.#mayMembersRest || awaitTurn === undefined) return;
    const missing = members.filter((rid) => rid !== own && !this.#sessions.isConnected(rid));
    await Promise.all(missing.map((rid) => this.#parts.roster.knock(rid, awaitTurn)));
  }

  /** Finishes the work that former servers left. This may take long, and needs the server's own member. */
  async #settle(evicted: readonly bigint[]): Promise<void> {
    const { device, clock } = this.#options;
    const { region } = this.#parts;
    await this.#parts.committer.mutate((trees) =>
      trees.settle((grant) => factsOfServer(region, { device, clock }, grant)),
    );
    await this.#parts.membership.settle(evicted);
  }

  /** A server that cannot write a beacon can admit no member, so it ends. The next server's path to the device may be working. */
  async #leaveBeacon(): Promise<DeviceBeacon> {
    try {
      return await this.#parts.beacons.leave();
    } catch (error) {
      this.#end(error);
      throw error;
    }
  }

  /**
   * The extra time between the heartbeats of an idle member. It is 0 while something waits for the member, such as for
   * the owner of ephemeral items, so that its silence is noticed in the usual time.
   */
  #idleMsOf(rid: bigint): number {
    const { roster, services } = this.#parts;
    const idleMs = roster.idleMsOf(rid);
    return idleMs > 0 && services.isWanted(rid) ? 0 : idleMs;
  }

  #admit(rid: bigint): number {
    return this.#parts.roster.isBarred(rid) ? REFUSAL.EVICTED : 0;
  }

  /** Drops an expired session unless it belongs to a present member. */
  #forgetExpiredSession(rid: bigint): void {
    if (!this.#parts.roster.isPresent(rid)) this.#sessions.forget(rid);
  }

  /**
   * Waits up to `waitMs` for compaction to free the space of destroyed snapshots, before this process leaves. The next
   * server does the rest.
   */
  async finishUpkeep(waitMs: number): Promise<void> {
    await this.#parts.compactor.finishUpkeep(waitMs);
  }

  /** Resolves when the services have ended their upkeep, such as trimming the logs of watches; undefined if they have none. */
  tidied(): Promise<unknown> | undefined {
    return this.#parts.services.tidied();
  }

  /** A failure of background work ends the reign; the next server starts the work again. */
  #inBackground(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#end(error));
  }

  async #status(): Promise<Uint8Array> {
    const { rid: server, clock, timing, processes } = this.#options;
    const { roster } = this.#parts;
    // Resting members may have heard of this server only a moment ago, and must not be shown as paused.
    if (this.#mayMembersRest && roster.unreported.size > 0)
      await sleep(clock, REPORT_HEARTBEATS * timing.session.heartbeatMs);
    // The status asks the kernel whether members' processes are stopped only if there are few members. It costs a dozen
    // system calls for each, and with many members it is unnecessary, since they then send heartbeats while in use.
    const asksKernel = this.#mayMembersRest && skippedHeartbeats(roster.connectedMembers().length) === 0;
    const look = (): Promise<StatusReply> =>
      statusOf({
        term: this.term,
        terms: this.#leadership.terms,
        server,
        layout: this.#parts.geometry.layout,
        region: this.#parts.region,
        committer: this.#parts.committer,
        compactor: this.#parts.compactor,
        roster,
        isStopped: (process) => asksKernel && processes?.activityOf?.(process)?.state === "stopped",
        served: this.#options.operationHost?.server?.servedRanges() ?? [],
        problemOf: (member) => this.#parts.membership.fencing.problemOf(member),
        livesHere: (member) => livesHere(this.#options, member),
      });
    let status = await look();
    const countsReplaced = status.totalBlocks <= COUNTED_BLOCKS_MAX && isShortOfRoom(status);
    const replacedBlocks = countsReplaced ? await this.#parts.services.replacedBlocks() : undefined;
    // The status is read again, because merges may have freed blocks while the replaced values were counted.
    if (countsReplaced) status = await look();
    const longWait = await this.#parts.membership.longWaits.current();
    await this.#leadership.check();
    const { hung } = this.#parts.roster;
    const errors = this.#options.recentErrors?.() ?? [];
    return StatusReply.encode({
      ...status,
      members: status.members.map((member) => ({
        ...member,
        relaxed: this.#parts.services.relaxedOf(member.rid),
      })),
      longWait,
      replacedBlocks,
      backup: this.#parts.services.backupStatus(),
      hungMembers: hung.length === 0 ? undefined : hung,
      slowDeviceMs: this.#options.devicePace?.slowMs,
      fenceFailure: status.quarantine.find(({ rid }) => this.#parts.membership.fencing.hasFailed(rid))
        ?.problem,
      recentErrors: errors.length === 0 ? undefined : errors,
    });
  }

  #end(error: unknown): void {
    if (this.#isEnded) return;
    this.#halt(error).then(
      () => this.#options.onEnded(error),
      () => this.#options.onEnded(error),
    );
  }

  async #halt(error: unknown): Promise<void> {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#parts.watchdog.stop();
    this.#addressWatch.stop();
    this.#parts.terms.stop();
    // A deposed server writes a last record that frees its term's slots ("signs out"), but not after an outage of the
    // device. That write could then be refused (B9), and a failed write keeps its process from being confirmed as
    // ended.
    if (error instanceof DeposedError && !this.#parts.rollCall.isInOutage) this.#signedOut = this.#signOut();
    this.#parts.router.close();
    this.#parts.membership.close(error);
    this.#parts.committer.stop(error);
    this.#parts.services.close(error);
    this.#announceEnd(!(error instanceof DeposedError));
    await this.#sessions.close();
  }

  /**
   * Writes the last record of this server's term, so that the term's slot can be reused while this process is alive.
   */
  async #signOut(): Promise<void> {
    const { log, rid } = this.#options;
    try {
      if (await this.#parts.terms.quiet()) await this.#leadership.signOut();
    } catch (error) {
      const facts = { event: "term.kept", rid, term: this.term, err: error };
      log.info(facts, "the slot of this term is not used again while this process lives");
    }
  }

  /** Tells connected members to look for the next server at once. The others notice the silence. */
  #announceEnd(isVacant: boolean): void {
    const body = ServerLeaves.encode({ term: this.term, isVacant, successor: this.#successor ?? this.#heir });
    for (const rid of this.#parts.roster.connectedMembers())
      this.#sessions.call(rid, Command.serverLeaves, body, () => {});
  }
}

/** The layout as of the adopted record. @throws {@link VolumeError} when this release or this device cannot serve it. */
async function adoptedLayout(
  { device, layout }: ServerRoleOptions,
  { adopted }: Leadership,
): Promise<VolumeLayout> {
  const state = VolumeState.decode(adopted.payload);
  if (state.formatVersion > FORMAT_VERSION) throw newerFormatError(state, device.url);
  const grown = grownLayout(layout, state.addedBlocks);
  const truncation = await truncationOf(device, grown);
  if (truncation !== undefined) throw truncation;
  return grown;
}
