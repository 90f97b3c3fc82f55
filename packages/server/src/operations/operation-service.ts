/*
 * Serves contended ranges: refuses their locks, and passes the operations of members to the store of the server's own member
 * (docs/internals/protocols/served-ranges.md).
 */
import {
  type Aborter,
  type ByteStream,
  type ByteStreamHandlers,
  type Cancel,
  HoldfastError,
  invariant,
  makeAborter,
  settling,
} from "@holdfast/environment/internal";
import {
  decodeRequest,
  FollowReply,
  FollowRequest,
  type LaneRequest,
  LookReply,
  LookRequest,
  mayWrite,
  OperateOutcome,
  OperateReply,
  OperateRequest,
  type OperationCaller,
  type OperationExecutor,
  type Shipment,
  type ShipmentResult,
  SLOTS_PER_MEMBER,
  WakeReply,
  WakeRequest,
} from "@holdfast/item-store/internal";
import type { LockRange } from "@holdfast/lock-protocol";
import { Command, EMPTY_BODY, type ServedRangeStatus } from "@holdfast/volume/internal";
import type { DirectHandler, Handler, Service, ServiceContext } from "../service.ts";
import { Advice } from "./advice.ts";
import { Lanes } from "./lanes.ts";
import type { NearServer, OperationHost } from "./operation-host.ts";

/**
 * A long poll times out, so that no request remains of a member whose callers have all gone. The time is long, because each timeout wakes
 * an idle volume.
 */
const WAKE_WAIT_MS_MAX = 600_000;

/** The operations of one reign. */
export class OperationService implements Service, NearServer {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [
      Command.operate,
      (rid, body) =>
        settling(() =>
          this.#operate(rid, OperateRequest.decode(body)).then((reply) => OperateReply.encode(reply)),
        ),
    ],
    [Command.openLane, async (rid) => this.#lanes.ticketFor(rid)],
    [Command.laneRequest, (rid, body) => this.#lanes.take(rid, decodeRequest(body))],
    [
      Command.follow,
      async (rid, body) => FollowReply.encode(await this.#follow(rid, FollowRequest.decode(body))),
    ],
    [
      Command.look,
      async (_rid, body) =>
        LookReply.encode(this.#feed?.look(LookRequest.decode(body)) ?? { piece: undefined }),
    ],
    [
      Command.awaitWake,
      async (rid, body) => WakeReply.encode(await this.#awaitWake(rid, WakeRequest.decode(body))),
    ],
    [
      Command.unfollow,
      async (rid) => {
        this.#feed?.unfollow(rid);
        return EMPTY_BODY;
      },
    ],
  ]);
  readonly directCommands: ReadonlyMap<number, DirectHandler> = new Map<number, DirectHandler>([
    [
      Command.lockUnlessServed,
      (rid, body, respond) =>
        this.#canServe
          ? this.#advice.lock(rid, body, respond)
          : this.#context.locks.handleRequest(rid, body, respond),
    ],
  ]);
  readonly #context: ServiceContext;
  readonly #host: OperationHost | undefined;
  readonly #advice: Advice;
  readonly #lanes: Lanes;
  readonly #callers: Map<bigint, OperationCaller & { readonly aborter: Aborter }> = new Map();
  readonly #members: Set<bigint> = new Set();
  /** The owners of the slots that the present sweep leaves alone. */
  #spared: Set<bigint> | undefined;
  /** For each member, the function that ends its long poll for writes. */
  readonly #waits: Map<bigint, Cancel> = new Map();
  #executor: OperationExecutor | undefined;
  /** Undefined until this reign has written a slot. */
  #sweeping: Promise<void> | undefined;
  #isSweepDue = false;
  #isClosed = false;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#host = context.operationHost;
    this.#advice = new Advice(context);
    const { leadership, roster, random, log } = context;
    this.#lanes = new Lanes({
      term: leadership.term,
      random,
      log,
      isPresent: roster.isPresent.bind(roster),
      execute: this.#executeCalls.bind(this),
    });
  }

  divert(stream: ByteStream, first: Uint8Array): ByteStreamHandlers | undefined {
    return this.#lanes.accept(stream, first);
  }

  opened(members: readonly bigint[]): void {
    for (const rid of members) this.#members.add(rid);
    this.#host?.attach(this);
  }

  memberEntered(rid: bigint): void {
    this.#members.add(rid);
    this.#spared?.add(rid);
  }

  /** The member's operations that have not reached the journal's queue yet are dropped (D9). */
  memberGone(rid: bigint): void {
    this.#feed?.unfollow(rid);
    this.#executor?.sleepers?.forget(rid);
    this.#waits.get(rid)?.();
    const caller = this.#callers.get(rid);
    if (caller === undefined) return;
    this.#callers.delete(rid);
    caller.aborter.abort();
    this.#executor?.drain();
  }

  memberRemoved(rid: bigint): void {
    this.#lanes.forget(rid);
    this.#advice.forget(rid);
    if (this.#members.delete(rid) && this.#sweeping !== undefined) this.#sweepSoon();
  }

  receiptDropped(): void {
    if (this.#sweeping !== undefined) this.#sweepSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#lanes.close();
    this.#host?.detach(this);
    this.#executor?.feed?.end();
    this.#executor?.sleepers?.end();
    for (const end of this.#waits.values()) end();
    for (const { aborter } of this.#callers.values()) aborter.abort();
  }

  isServed(range: LockRange): boolean {
    return this.#canServe && this.#advice.isServed(range);
  }

  servedRanges(): readonly ServedRangeStatus[] {
    return this.#advice.status();
  }

  execute(rid: bigint, shipment: Shipment, slot?: OperateRequest): Promise<OperateReply> {
    if (!this.#canServe) return emptyReply(OperateOutcome.declined);
    const { served, parts, isWhole, isLogged } = this.#advice.consider(rid, shipment);
    // A member that acts on stale advice must not take the lock from a member that uses the range alone.
    // But only the server can end a reservation, and one that runs out keeps the next transaction waiting.
    if (served.length === 0 && !isLogged && (shipment.call ?? shipment.turn) === undefined)
      return emptyReply(OperateOutcome.delegated, parts);
    return this.#run(this.#callerOf(rid), shipment, slot).then(
      ({ outcome, items, turn }) => ({ outcome, items, turn, served, parts, isWhole }),
      (error: unknown) => {
        // A write with an unknown outcome must not be answered (D10). The end of the reign leaves the request to the next server.
        if (mayWrite(shipment) || this.#executor === undefined) this.#context.onFatal(error);
        throw error;
      },
    );
  }

  get #canServe(): boolean {
    return this.#host !== undefined && this.#executor?.isOpen !== false;
  }

  /** The feed of writes. It exists only after this reign has executed an operation. */
  get #feed(): OperationExecutor["feed"] {
    return this.#isClosed ? undefined : this.#executor?.feed;
  }

  async #follow(rid: bigint, request: FollowRequest): Promise<FollowReply> {
    this.#advice.followed(rid, request.read);
    try {
      return (await this.#feed?.follow(rid, request)) ?? { start: undefined };
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // The store has ended, which is reported elsewhere.
      return { start: undefined };
    }
  }

  /** A long poll (D28). It resolves with the datasets in which keys that the member waits on may have changed. */
  async #awaitWake(rid: bigint, request: WakeRequest): Promise<WakeReply> {
    const { leadership, clock } = this.#context;
    const { term } = leadership;
    if (request.term !== term) return { term, datasets: [] };
    if (this.#executor === undefined && this.#host !== undefined) await this.#awaitExecutor(term);
    // The store outlives reigns, so its sleepers may belong to a later reign by now.
    if (this.#isClosed) return { term, datasets: [] };
    const sleepers = this.#executor?.sleepers;
    const over = Promise.withResolvers<void>();
    const end = (): void => over.resolve();
    const cancelTimer = clock.at(clock.now() + WAKE_WAIT_MS_MAX, end);
    this.#waits.set(rid, end);
    sleepers?.listen(rid, end);
    await over.promise;
    cancelTimer();
    this.#waits.delete(rid);
    return { term, datasets: sleepers?.take(rid) ?? [] };
  }

  #operate(rid: bigint, request: OperateRequest): Promise<OperateReply> {
    if (request.term !== this.#context.leadership.term) return emptyReply(OperateOutcome.otherTerm);
    if (request.slot >= SLOTS_PER_MEMBER) throw new RangeError(`there is no slot ${request.slot}`);
    return this.execute(rid, request, request);
  }

  /**
   * Executes the calls of a lane request. Without an executor it declines them, and the member resends them by the general route, which
   * waits for one.
   */
  #executeCalls(rid: bigint, request: LaneRequest): Promise<Uint8Array> {
    const lane = this.#isClosed ? undefined : this.#executor?.lane;
    if (lane === undefined) return Promise.resolve(new Uint8Array(request.calls.length));
    if (this.#sweeping === undefined) this.#sweepSoon();
    const executed = lane.execute(request, this.#callerOf(rid));
    // The outcome of the writes is unknown, so the reign must end (D10).
    executed.catch(this.#context.onFatal);
    return executed;
  }

  #run(
    caller: OperationCaller,
    shipment: Shipment,
    slot: OperateRequest | undefined,
  ): Promise<ShipmentResult> {
    if (this.#executor === undefined)
      return this.#awaitExecutor(caller.term).then(() => this.#run(caller, shipment, slot));
    if (mayWrite(shipment) && slot !== undefined && this.#sweeping === undefined) this.#sweepSoon();
    return this.#executor.execute(shipment, caller, slot);
  }

  async #awaitExecutor(term: bigint): Promise<void> {
    invariant(this.#host !== undefined, "only a server with a store serves ranges");
    this.#executor = await this.#host.executor(term);
  }

  #callerOf(rid: bigint): OperationCaller {
    const known = this.#callers.get(rid);
    if (known !== undefined) return known;
    const { leadership, log } = this.#context;
    const aborter = makeAborter();
    const onError = (err: unknown): void =>
      log.debug({ event: "operation.declined", rid, err }, "a member must do its operation itself");
    const caller = {
      rid,
      term: leadership.term,
      signal: aborter.signal,
      aborter,
      onError,
      isWelcome: this.#advice.welcomes.bind(this.#advice, rid),
      confirmReign: () => leadership.check(),
    };
    this.#callers.set(rid, caller);
    return caller;
  }

  /** Schedules a sweep of the slots of former members (D8). All calls during one sweep share the next. */
  #sweepSoon(): void {
    if (this.#isSweepDue) return;
    this.#isSweepDue = true;
    this.#sweeping = (this.#sweeping ?? Promise.resolve())
      .then(() => this.#sweep())
      .catch((error: unknown) => {
        // After the last commit of the reign, the next server repeats the work.
        if (!this.#context.committer.isStopped) this.#context.onFatal(error);
      });
  }

  async #sweep(): Promise<void> {
    this.#isSweepDue = false;
    if (this.#isClosed || this.#host === undefined || this.#executor?.isOpen !== true) return;
    const spared = new Set(this.#members);
    this.#spared = spared;
    // A member that is not in `spared` has been removed, so its receipt is already recorded (W14).
    const receipts = await this.#context.committer.readCommitted(({ members }) => members.receipts());
    for (const rid of receipts.keys()) spared.add(rid);
    if (!this.#isClosed) await this.#executor.sweep(spared, this.#callerOf(this.#host.rid));
    this.#spared = undefined;
  }
}

function emptyReply(outcome: number, parts: OperateReply["parts"] = []): Promise<OperateReply> {
  return Promise.resolve({ outcome, items: [], served: [], parts });
}
