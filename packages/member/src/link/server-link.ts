/*
 * A member's link to the current server. The link joins once, reports the member's locks to each new server before any other request,
 * and numbers operations. It tracks the term and the eviction generation up to which the membership is confirmed.
 */
import {
  type Cancel,
  type Clock,
  copyBytes,
  defer,
  DeviceError,
  DONE,
  isError,
  unlessError,
} from "@holdfast/environment/internal";
import { RECLAIM_LOCKS_MAX, ReclaimRequest } from "@holdfast/lock-protocol/internal";
import { SupersededError } from "@holdfast/item-store";
import {
  rethrow,
  CALL_ABORTED,
  CALL_OVERLOADED,
  COMMAND_FAREWELL,
  type ClientSession,
  REFUSAL,
  RequestError,
  type RequestHandler,
  type ServerContact,
  type SessionPorts,
  type SleepPolicy,
  startClientSession,
} from "@holdfast/net-reliable/internal";
import { Patience, REPORT_TURNS } from "@holdfast/quorum/internal";
import {
  ClosedError,
  Command,
  EMPTY_BODY,
  EvictedError,
  FarewellRequest,
  FORMAT_VERSION,
  ItemOwnerCommand,
  JoinReply,
  JoinRequest,
  Membership,
  MemberTimes,
  memberTimesOf,
  type MemberTiming,
  NoSpaceError,
  type Operation,
  OperationRefusedError,
  Refusal,
  sessionIdentityOf,
  SessionRefusedError,
  SPARE_BLOCKS_COMMAND,
  type SuperBlock,
} from "@holdfast/volume/internal";
import type { LockClientDriver } from "./locking.ts";
import { FormatWatch } from "./format-watch.ts";
import { Lease } from "./lease.ts";
import type { VolumeCheck } from "./read-check.ts";
import { RECORDING_COMMANDS, type WithRoom } from "./with-room.ts";

/** The settings and callbacks of a {@link ServerLink}. */
export interface ServerLinkOptions {
  readonly superBlock: SuperBlock;
  readonly rid: bigint;
  readonly join: JoinRequest;
  readonly timing: MemberTiming;
  /**
   * Reads the server's address from the newest record. `term` is the newest term whose server has accepted this member.
   */
  readonly findServer: (term: bigint) => Promise<string | undefined>;
  /**
   * True if the volume no longer records this member. `term` is the newest term whose server has accepted this member.
   * May throw {@link DeviceError}.
   */
  readonly isForgotten: (term: bigint) => Promise<boolean>;
  /** The secret of a beacon on this member's device; see `ClientSessionOptions.findBeacon`. */
  readonly findBeacon: (id: bigint) => Promise<Uint8Array | undefined>;
  /** The member's estimate of the current delays, which lengthens its timeouts. */
  readonly patience?: Patience;
  /** Called repeatedly while the server's answer is overdue. As long as it returns true, the connection is kept. */
  readonly isServerExcused?: (overdueMs: number, isGreeting: boolean) => boolean;
  /** Called when the server at this address serves the volume on another device. */
  readonly onOtherDevice: (address: string) => void;
  /** True if the last server found shows activity on this member's device. May throw {@link DeviceError}. */
  readonly isServerHere: () => Promise<boolean>;
  /** Called when a server reports how many votes a campaign needs. */
  readonly onVotes: (votes: number) => void;
  /** Called when a server refuses a request for a lack of blocks. */
  readonly onShortage?: (() => void) | undefined;
  /** Present if this process grows the volume. */
  readonly withRoom?: WithRoom | undefined;
  /**
   * Called when the session meets the server of this term, before any waiting request goes there. A request through
   * `tell` arrives ahead of the report of locks, and its answer is ignored.
   */
  readonly onServer?: (term: bigint, tell: (command: number, body: Uint8Array) => void) => void;
  /**
   * Called when the session has met a new server, right after `onServer`. Requests through `ask` go to that server
   * only, ahead of the request to join.
   */
  readonly onContact?: (ask: (command: number, body: Uint8Array) => Promise<Uint8Array>) => void;
  /** Called when the server of this term has accepted this member, after its join or its report of locks. */
  readonly onCountedIn?: (term: bigint) => void;
  /** Returns the report on the owners of ephemeral items, which a new server needs before it accepts this member. */
  readonly scopeReport?: () => Uint8Array | undefined;
  /** Returns the report on the blocks that a new server must spare for running scans. */
  readonly sparedReport?: () => Uint8Array | undefined;
  /** If true, the member renews its lease only while reads use it. */
  readonly rests?: boolean;
  /** Lets the connection go without heartbeats while this member rests. */
  readonly sleep?: SleepPolicy | undefined;
  /** The volume, for the commands that errors suggest. */
  readonly url?: string;
  /** Runs before each attempt to join the volume. If it rejects, opening the volume fails with its error. */
  readonly beforeJoin?:
    | ((ask: (command: number, body: Uint8Array) => Promise<Uint8Array>) => Promise<void>)
    | undefined;
  /** Runs before each renewal of the lease. It reports its own failures. */
  readonly beforeRenewal?: (() => Promise<void>) | undefined;
  /** Checks the device for an eviction or a later term, so that the rare reads of a resting member need no lease. */
  readonly volumeCheck?: VolumeCheck | undefined;
  /** Handles requests from the server. */
  readonly handle: RequestHandler;
  /** A frame came from the server of this term. */
  readonly onHeard: (term: bigint) => void;
  /** Called when the connection to a server is gone. */
  readonly onDisconnected?: () => void;
  /** The release that the volume records for the last server found; undefined until one is found. */
  readonly serverRelease: () => string | undefined;
  /** Called at most once, when the membership ends, for example by eviction or refusal. */
  readonly onLost: (error: Error) => void;
}

/** How often a member without a server reads the volume after its farewell. */
const REMOVAL_POLL_MS = 500;

/**
 * A server that is short of processor time lengthens its heartbeat interval. Up to this factor, members keep the length
 * of their leases, because a longer lease makes others wait longer for a stopped process.
 */
const UNSTRETCHED_SLOWDOWN = 3;

/** The link between a member and its successive servers. */
export class ServerLink {
  /**
   * The newest term whose server has accepted this member, after its join or its report of locks; 0 before the first.
   */
  term = 0n;
  /** The newest cut that a server has named. */
  cut = 0;
  /** The error that ended the membership. */
  failure: Error | undefined;
  /** How long cached locks may be trusted. */
  readonly lease: Lease;
  readonly format: FormatWatch;
  /** The extra time between heartbeats that the present server has ordered (Y14), in milliseconds. */
  idleMs = 0;
  readonly #options: ServerLinkOptions;
  readonly #clock: Clock;
  readonly #locks: () => LockClientDriver;
  readonly #session: ClientSession;
  readonly #joined: PromiseWithResolvers<JoinReply> = Promise.withResolvers();
  #hasJoined = false;
  #isLeaving = false;
  #isVerifyingRefusal = false;
  #evictGeneration = 0n;
  #waiters: { readonly after: bigint; readonly done: PromiseWithResolvers<void> }[] = [];
  #lastOperation = 0n;
  readonly #unseen: Set<bigint> = new Set();

  constructor(options: ServerLinkOptions, locks: () => LockClientDriver, ports: Required<SessionPorts>) {
    this.#options = options;
    this.#locks = locks;
    this.#joined.promise.catch(() => {});
    this.#clock = ports.clock;
    const askFormat = async (): Promise<void> => (this.#isLeaving ? undefined : await this.confirm());
    this.format = new FormatWatch(
      ports.clock,
      options.join.formatVersion === FORMAT_VERSION ? askFormat : undefined,
    );
    const { heartbeatMs } = options.timing.quorum;
    const { patience = new Patience({ clock: ports.clock, heartbeatMs }), sleep } = options;
    this.lease = new Lease({
      clock: ports.clock,
      stretcher: patience.stretcher(),
      leaseMs: options.timing.leaseMs,
      ownLeaseMs: options.timing.ownLeaseMs,
      rests: options.rests ?? false,
      volumeCheck: options.volumeCheck,
      ask: (answered) => {
        const renew = (): void => this.#renew(EMPTY_BODY, answered);
        const ready = options.beforeRenewal?.() ?? DONE;
        if (ready === DONE) renew();
        else void Promise.allSettled([ready]).then(() => this.failure ?? renew());
      },
      askStretch: (stretchMs, answered) => {
        const times = memberTimesOf(options.timing, stretchMs);
        // If long iterations of the event loop slow this member's lease renewals, reporting its locks to a new server
        // will be as slow. So it asks that a new server wait longer for that report.
        const reportMs = stretchMs === 0 ? 0 : Math.ceil(REPORT_TURNS * patience.lateMs);
        const recoveryMs = Math.max(times.recoveryMs, options.timing.recoveryMs + reportMs);
        this.#renew(MemberTimes.encode({ ...times, recoveryMs, deputy: this.lease.deputy }), answered);
      },
      stretchMsMin: () =>
        Math.ceil(Math.max(0, this.slowdown - UNSTRETCHED_SLOWDOWN) * options.timing.leaseMs),
      deputy: options.join.times?.deputy,
    });
    this.#session = startClientSession(
      {
        identity: sessionIdentityOf(options.superBlock),
        rid: options.rid,
        isVoter: options.join.isVoter,
        timing: options.timing.session,
        findServer: () => options.findServer(this.term),
        findBeacon: options.findBeacon,
        isServerExcused: (overdueMs, isGreeting) => options.isServerExcused?.(overdueMs, isGreeting) === true,
        idleMs: () => this.idleMs,
        sleep,
        onOtherDevice: options.onOtherDevice,
        onHandlerError: rethrow,
        handle: options.handle,
        onServer: (contact) => this.#register(contact),
        onHeard: options.onHeard,
        onRefused: (code) => this.#refused(code),
        onDoubtfulRefusal: (code) => void this.#verifyRefusal(code),
        onDisconnected: () => options.onDisconnected?.(),
      },
      ports,
    );
  }

  /** The volume, for the commands that errors suggest. */
  get url(): string | undefined {
    return this.#options.url;
  }

  /** Resolves once this process is a member. */
  get joined(): Promise<JoinReply> {
    return this.#joined.promise;
  }

  /** The factor by which the server has lengthened the interval of heartbeats; usually 1. */
  get slowdown(): number {
    return 1 + this.idleMs / this.#options.timing.session.heartbeatMs;
  }

  /** True once this process has been a member. */
  get hasJoined(): boolean {
    return this.#hasJoined;
  }

  /** True while a server is connected. */
  get isConnected(): boolean {
    return this.#session.isConnected;
  }

  /** True while a server is connected that has accepted this member, after its join or its report of locks. */
  get isCountedIn(): boolean {
    return this.#session.isConnected && this.#session.term === this.term;
  }

  /**
   * The volume's count of evictions, as of the last time that a server confirmed this membership. None of those
   * evictions concerned this member.
   */
  get evictGeneration(): bigint {
    return this.#evictGeneration;
  }

  /**
   * Notes a cut (snapshot epoch) that a server has named in a message. A cut read from the device must not be passed,
   * because a commit record in flight may still vanish (U5).
   */
  learnCut(cut: number): void {
    this.cut = Math.max(this.cut, cut);
  }

  /** Sends a request to the server, and passes the answer to `done`; see `ClientSession.call`. */
  readonly call: ClientSession["call"] = (command, body, done) => this.#session.call(command, body, done);

  /**
   * Sends a request that changes nothing.
   *
   * @throws {@link OperationRefusedError}, or the error that ended the membership.
   */
  async request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    if (this.failure !== undefined) throw this.failure;
    try {
      return await this.#session.request(command, body, signal);
    } catch (error) {
      throw this.#translate(command, error);
    }
  }

  /** Sends a request that takes effect exactly once, across any number of servers. */
  operation(
    command: number,
    encode: (operation: Operation) => Uint8Array,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    return RECORDING_COMMANDS.has(command)
      ? this.withRoom(0, () => this.#operate(command, encode, signal), signal)
      : this.#operate(command, encode, signal);
  }

  /**
   * Runs an attempt to store about `sizeBytes`. If this process grows the volume, it does so when space is short, and
   * retries; see {@link WithRoom}.
   */
  withRoom<T>(sizeBytes: number, attempt: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.#options.withRoom?.(sizeBytes, attempt, signal) ?? attempt();
  }

  /** True if {@link withRoom} may grow the volume. */
  get mayGrow(): boolean {
    return this.#options.withRoom !== undefined;
  }

  async #operate(
    command: number,
    encode: (operation: Operation) => Uint8Array,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    this.#lastOperation += 1n;
    const operation = this.#lastOperation;
    this.#unseen.add(operation);
    try {
      return await this.request(command, encode({ operation, seen: this.#seen(operation) }), signal);
    } finally {
      this.#unseen.delete(operation);
    }
  }

  /** The member whose link this is. */
  get rid(): bigint {
    return this.#options.rid;
  }

  /** The id of the oldest unanswered request to the server whose command `counts` accepts. */
  oldestId(counts: (command: number) => boolean): number | undefined {
    return this.#session.oldestId?.(counts);
  }

  /** Searches for the server at once, because one is known to exist now. */
  seek(): void {
    this.#session.seek();
  }

  /** Disconnects from the present server if its term is earlier than `term`, without waiting for a time-out. */
  supersede(term: bigint): void {
    this.#session.supersede?.(term);
  }

  /** Searches for the next server without long pauses. A new server grants no lock until the last member has found it. */
  expectServer(): void {
    this.#session.expectServer?.();
  }

  /**
   * Resolves when a server of a later term than `term` has accepted this member, after its join or its report of locks.
   */
  termAfter(term: bigint): Promise<void> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    if (this.term > term) return Promise.resolve();
    // A lease renewal is sent to wake an idle connection, which would otherwise notice late, or never, that the deposed
    // server has fallen silent.
    const mayBeIdle = this.lease.isStandingBy || (this.#options.sleep !== undefined && this.isCountedIn);
    if (mayBeIdle && this.#waiters.length === 0) this.#renew(EMPTY_BODY, () => {});
    const done = Promise.withResolvers<void>();
    this.#waiters.push({ after: term, done });
    return done.promise;
  }

  /** Confirms the membership with the server, and learns the current eviction generation and cut. */
  async confirm(): Promise<void> {
    const membership = Membership.decode(await this.request(Command.confirm, EMPTY_BODY));
    this.learnCut(membership.cut);
    this.#learn(membership);
  }

  /** Has the server record that this member listens at another address. */
  async restateAddress(address: string): Promise<void> {
    await this.request(Command.confirm, JoinRequest.encode({ ...this.#options.join, address }));
  }

  /**
   * The error for a call that the server refuses because it no longer knows this member: "closed" if the member is
   * leaving, and otherwise "evicted".
   */
  goneError(): Error {
    return this.#isLeaving ? new ClosedError() : new EvictedError({ rid: this.#options.rid });
  }

  /**
   * Leaves in order. Resolves when a server's answer or the volume shows that this member is removed. The member reports no locks to a
   * new server from now on: a server that still knows the member removes it regardless of its locks.
   *
   * @throws the error that ended the membership earlier.
   */
  async farewell(state: Pick<FarewellRequest, "mayBeWritten" | "isServing">): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    this.#isLeaving = true;
    this.lease.end(new ClosedError());
    const body = FarewellRequest.encode({
      ...state,
      saidTerm: this.term,
      patienceMs: this.#options.timing.farewellMs,
    });
    const answered = this.#asked(COMMAND_FAREWELL, this.#session.farewell(body));
    const isGone = Promise.withResolvers<void>();
    const cancel = this.#pollForRemoval(isGone);
    using _ = defer(() => {
      cancel();
      // Prevents an unhandled rejection: if the volume showed this member's removal first, the server never answers the
      // farewell.
      answered.catch(() => {});
    });
    await Promise.race([answered, isGone.promise]);
  }

  /** Disconnects. All pending calls fail with `error`. */
  close(error: Error): void {
    this.fail(error);
  }

  /** Polls the volume for this member's removal until the returned function is called. */
  #pollForRemoval(isGone: PromiseWithResolvers<void>): Cancel {
    let isOver = false;
    let cancelTimer: Cancel | undefined;
    const pollLater = (): void => {
      cancelTimer = this.#clock.at(this.#clock.now() + REMOVAL_POLL_MS, () => {
        poll().catch((error: unknown) => isGone.reject(error));
      });
    };
    const poll = async (): Promise<void> => {
      const isSeen = !this.#session.isConnected && (await this.#isForgotten());
      if (isOver) return;
      if (isSeen) isGone.resolve();
      else pollLater();
    };
    pollLater();
    return () => {
      isOver = true;
      cancelTimer?.();
    };
  }

  async #isForgotten(): Promise<boolean> {
    // A device error does not show that the member was removed, so its wait for that goes on. The caller of `close`
    // limits the wait.
    return (await unlessError(this.#options.isForgotten(this.term), DeviceError)) ?? false;
  }

  async #register({ term, isNew, call }: ServerContact): Promise<void> {
    if (isNew) this.idleMs = 0;
    if (this.#isLeaving) return;
    const ask = (command: number, body: Uint8Array): Promise<Uint8Array> =>
      this.#asked(command, promised(call, command, body));
    this.#locks().onNewServer(term);
    this.#options.onServer?.(term, (command, body) => call(command, body, () => {}));
    this.#options.onContact?.(ask);
    const askedMs = this.#hasJoined ? await this.#report(ask) : await this.#join(ask);
    this.term = term;
    this.lease.countedIn(term, askedMs);
    const woken = this.#waiters.filter(({ after }) => after < term);
    this.#waiters = this.#waiters.filter(({ after }) => after >= term);
    for (const { done } of woken) done.resolve();
    this.#options.onCountedIn?.(term);
  }

  /** Joins the volume. Resolves with the time of the request. */
  async #join(ask: (command: number, body: Uint8Array) => Promise<Uint8Array>): Promise<number> {
    const askedMs = this.lease.time();
    try {
      if (this.#options.beforeJoin !== undefined) await this.#options.beforeJoin(ask);
      const reply = JoinReply.decode(await ask(Command.join, JoinRequest.encode(this.#options.join)));
      this.#learn(reply);
      this.#options.onVotes(reply.votes);
      this.#hasJoined = true;
      this.#joined.resolve(reply);
    } catch (error) {
      // A server's refusal to let a process join is final. A broken connection is not a refusal.
      if (isError(error) && !isUnanswered(error)) this.fail(error);
      throw error;
    }
    return askedMs;
  }

  /** Reports this member's locks. Resolves with the time of the last request. */
  async #report(ask: (command: number, body: Uint8Array) => Promise<Uint8Array>): Promise<number> {
    const spared = this.#options.sparedReport?.();
    if (spared !== undefined) await ask(SPARE_BLOCKS_COMMAND, spared);
    const scopes = this.#options.scopeReport?.();
    if (scopes !== undefined) await ask(ItemOwnerCommand.report, scopes);
    const reports = this.#locks().report();
    for (let from = 0; ; from += RECLAIM_LOCKS_MAX) {
      const locks = reports.slice(from, from + RECLAIM_LOCKS_MAX);
      const isLast = from + RECLAIM_LOCKS_MAX >= reports.length;
      const askedMs = this.lease.time();
      const reply = await ask(Command.reclaim, ReclaimRequest.encode({ locks, isLast }));
      const membership = Membership.decode(reply);
      this.#learn(membership);
      this.#options.onVotes(membership.votes);
      if (isLast) return askedMs;
    }
  }

  #learn(answer: JoinReply | Membership): void {
    this.#evictGeneration = answer.evictGeneration;
    this.format.learn(answer);
  }

  /**
   * Asks the server to renew the lease. Without an answer the request is repeated at the next server, and the lease
   * still runs from the time of the first request.
   */
  #renew(body: Uint8Array, answered: (isGranted: boolean) => void): void {
    this.#session.call(Command.renew, body, (error) => {
      answered(error === 0);
      // The refusal "evicted" is ignored while leaving: a leaving member does not report to a new server, so that
      // server does not know it.
      if (error === Refusal.evicted && !this.#isLeaving)
        this.fail(new EvictedError({ rid: this.#options.rid }));
    });
  }

  async #asked<T>(command: number, reply: Promise<T>): Promise<T> {
    try {
      return await reply;
    } catch (error) {
      throw this.#translate(command, error);
    }
  }

  #translate(command: number, error: unknown): unknown {
    if (this.failure !== undefined) return this.failure;
    if (!(error instanceof RequestError)) return error;
    const refusal = error.facts.error;
    if (refusal === Refusal.noSpace || refusal === Refusal.quarantined) this.#options.onShortage?.();
    if (refusal === Refusal.noSpace) return new NoSpaceError(0, "this operation");
    if (refusal === Refusal.superseded) return new SupersededError();
    if (refusal === Refusal.quarantined)
      return new NoSpaceError(0, "this operation", "ERR_HOLDFAST_SPACE_QUARANTINED", this.#options.url);
    // Once this member has begun to leave, an "evicted" or aborted answer to another request only means that the server
    // treats it as gone. Only the answer to the farewell tells how the membership ended.
    const isOver = refusal === Refusal.evicted || refusal === CALL_ABORTED;
    if (isOver && this.#isLeaving && command !== COMMAND_FAREWELL) return new ClosedError();
    if (refusal !== Refusal.evicted) return new OperationRefusedError({ command, refusal }, { cause: error });
    this.fail(new EvictedError({ rid: this.#options.rid }, { cause: error }));
    return this.failure;
  }

  /**
   * Ends the membership after a server's refusal, but only if that server uses this device. If the device is a copy of
   * a volume, the refusal may come from the original's server, which may run another release.
   */
  async #verifyRefusal(code: number): Promise<void> {
    if (this.#isVerifyingRefusal) return;
    this.#isVerifyingRefusal = true;
    using _ = defer(() => (this.#isVerifyingRefusal = false));
    try {
      if (await this.#options.isServerHere()) this.#refused(code);
    } catch (error) {
      // After a device error it is unknown whether the refusing server uses this device. The session goes on searching
      // and is refused again.
      if (!(error instanceof DeviceError)) this.fail(isError(error) ? error : new Error(String(error)));
    }
  }

  #refused(code: number): void {
    const isGone = code === Refusal.evicted || code === REFUSAL.EVICTED || code === REFUSAL.FORGOTTEN;
    this.fail(isGone ? new EvictedError({ rid: this.#options.rid }) : this.#refusal(code));
  }

  #refusal(code: number): SessionRefusedError {
    return new SessionRefusedError(
      code,
      code === REFUSAL.WRONG_FORMAT ? this.#options.serverRelease() : undefined,
    );
  }

  /** Ends the membership: nothing is acknowledged, and no cached lock used, from now on. Idempotent. */
  fail(error: Error): void {
    if (this.failure !== undefined) return;
    this.failure = error;
    this.lease.end(error);
    this.format.close();
    this.#joined.reject(error);
    for (const { done } of this.#waiters.splice(0)) done.reject(error);
    // The loss of the membership is reported before the session closes, so that calls waiting for locks get the real
    // error. Closing the session would fail them only as "closed".
    using _ = defer(() => this.#session.close());
    this.#options.onLost(error);
  }

  /** The highest number up to which this member has the results of all operations. */
  #seen(before: bigint): bigint {
    let oldest = before;
    for (const operation of this.#unseen) if (operation < oldest) oldest = operation;
    return oldest - 1n;
  }
}

/** True if no server answered: the connection broke, or too many calls are pending here. */
function isUnanswered(error: Error): boolean {
  if (!(error instanceof OperationRefusedError)) return false;
  return error.facts.refusal === CALL_ABORTED || error.facts.refusal === CALL_OVERLOADED;
}

function promised(call: ClientSession["call"], command: number, body: Uint8Array): Promise<Uint8Array> {
  const done = Promise.withResolvers<Uint8Array>();
  call(command, body, (error, reply) => {
    if (error === 0) done.resolve(copyBytes(reply));
    else done.reject(new RequestError(command, error, copyBytes(reply)));
  });
  return done.promise;
}
