/*
 * Serves contended ranges: refuses their locks, and passes the operations of members to the store of the server's own member
 * (docs/protocols/served-ranges.md).
 */
import { type Aborter, invariant, makeAborter } from "@holdfast/environment";
import {
  datasetOf,
  LOCK_PREFIX_BYTES,
  LockRanges,
  OperateOutcome,
  OperateReply,
  OperateRequest,
  type OperationCaller,
  type OperationExecutor,
  type Shipment,
  type ShipmentResult,
  SLOTS_PER_MEMBER,
  STARVING_FAILURES,
} from "@holdfast/item-store";
import { LOCK_REFUSALS, type LockRange, LockRequest } from "@holdfast/lock-protocol";
import { Command, decodeIfValid, EMPTY_BODY, type Respond, type ServedRangeStatus } from "@holdfast/volume";
import type { Key } from "@holdfast/wire-format";
import type { DirectHandler, Handler, Service, ServiceContext } from "../service.ts";
import type { NearServer, OperationHost } from "./operation-host.ts";
import { RangePolicy, type RangeUse } from "./range-policy.ts";

/** The operations of one reign. */
export class OperationService implements Service, NearServer {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [
      Command.operate,
      async (rid, body) => OperateReply.encode(await this.#operate(rid, OperateRequest.decode(body))),
    ],
  ]);
  readonly directCommands: ReadonlyMap<number, DirectHandler> = new Map<number, DirectHandler>([
    [Command.lockUnlessServed, (rid, body, respond) => this.#lock(rid, body, respond)],
  ]);
  readonly #context: ServiceContext;
  readonly #host: OperationHost | undefined;
  readonly #policy: RangePolicy;
  readonly #ranges: LockRanges = new LockRanges(() => 0);
  readonly #callers: Map<bigint, OperationCaller & { readonly aborter: Aborter }> = new Map();
  /** The members that may still look at their slots. */
  readonly #members: Set<bigint> = new Set();
  #executor: OperationExecutor | undefined;
  /** Undefined until this reign has written a slot. */
  #sweeping: Promise<void> | undefined;
  #isSweepDue = false;
  #isClosed = false;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#host = context.operationHost;
    this.#policy = new RangePolicy({
      isPresent: (rid) => context.roster.isPresent(rid),
      onChange: (range, state, reason) =>
        context.log.debug(
          { event: "range.changed", ...nameOf(range), state, reason },
          "a range changed its state",
        ),
    });
  }

  opened(members: readonly bigint[]): void {
    for (const rid of members) this.#members.add(rid);
    this.#host?.attach(this);
  }

  memberEntered(rid: bigint): void {
    this.#members.add(rid);
  }

  /** D9: what the member has not got into the journal's queue by now is dropped. */
  memberGone(rid: bigint): void {
    const caller = this.#callers.get(rid);
    if (caller === undefined) return;
    this.#callers.delete(rid);
    caller.aborter.abort();
    this.#executor?.drain();
  }

  memberRemoved(rid: bigint): void {
    if (this.#members.delete(rid) && this.#sweeping !== undefined) this.#sweepSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#host?.detach(this);
    for (const { aborter } of this.#callers.values()) aborter.abort();
  }

  isServed(range: LockRange): boolean {
    return !this.#policy.isIdle && this.#canServe && this.#policy.isServed(range, this.#context.clock.now());
  }

  servedRanges(): readonly ServedRangeStatus[] {
    const now = this.#context.clock.now();
    return this.#policy.list(now).map(({ range, sinceMs, operationCount }) => ({
      ...nameOf(range),
      seconds: Math.floor((now - sinceMs) / 1000),
      operations: BigInt(operationCount),
    }));
  }

  async execute(rid: bigint, shipment: Shipment, slot?: OperateRequest): Promise<OperateReply> {
    const now = this.#context.clock.now();
    const uses = this.#usesOf(shipment);
    const isStarving = (shipment.failureCount ?? 0) >= STARVING_FAILURES;
    for (const use of uses) {
      if (isStarving) this.#policy.serve(use.range, "starving", now);
      this.#policy.used(rid, use, now);
    }
    const served = uses.filter(({ range }) => this.isServed(range)).map(({ range }) => range.start);
    // Old advice must not take a lock away from a member that uses it alone.
    if (served.length === 0) return { outcome: OperateOutcome.declined, items: [], served };
    for (const { range, isWrite } of uses) if (isWrite && !this.isServed(range)) this.#takes(range, now);
    const { outcome, items, turn } = await this.#run(this.#callerOf(rid), shipment, slot);
    return { outcome, items, turn, served };
  }

  get #canServe(): boolean {
    return this.#host !== undefined && this.#executor?.isOpen !== false;
  }

  async #operate(rid: bigint, request: OperateRequest): Promise<OperateReply> {
    if (request.term !== this.#context.leadership.term)
      return { outcome: OperateOutcome.otherTerm, items: [], served: [] };
    if (request.slot >= SLOTS_PER_MEMBER) throw new RangeError(`there is no slot ${request.slot}`);
    return await this.execute(rid, request, request);
  }

  async #run(
    caller: OperationCaller,
    shipment: Shipment,
    slot: OperateRequest | undefined,
  ): Promise<ShipmentResult> {
    const isWrite = shipment.writes.length > 0;
    try {
      this.#executor ??= await this.#host?.executor(caller.term);
      invariant(this.#executor !== undefined, "only a server with a store serves ranges");
      if (isWrite && slot !== undefined && this.#sweeping === undefined) this.#sweepSoon();
      return await this.#executor.execute(shipment, caller, slot);
    } catch (error) {
      // D10: an unknown outcome is no answer. The end of the reign leaves the request to the next server.
      if (isWrite || this.#executor === undefined) this.#context.onFatal(error);
      throw error;
    }
  }

  #lock(rid: bigint, body: Uint8Array, respond: Respond): void {
    const { locks, clock } = this.#context;
    const request = decodeIfValid(LockRequest, body);
    if (request === undefined || request.mode === "null") return locks.handleRequest(rid, body, respond);
    const { range } = this.#ranges.of(request.start);
    const isWrite = request.mode === "write";
    if (isWrite && this.#canServe) this.#policy.writeWanted(rid, range, clock.now());
    if (this.isServed(range)) return respond(LOCK_REFUSALS.served, EMPTY_BODY);
    locks.handleRequest(rid, body, (error, grant) => {
      if (error === 0 && isWrite) this.#policy.writeGranted(rid, range, clock.now());
      respond(error, grant);
    });
  }

  /** The own member needs a delegated range for an operation. A range that often goes with a served one thus becomes served too. */
  #takes(range: LockRange, now: number): void {
    if (this.#host === undefined) return;
    this.#policy.writeWanted(this.#host.rid, range, now);
    this.#policy.writeGranted(this.#host.rid, range, now);
  }

  #usesOf({ reads, writes, scan }: Shipment): readonly RangeUse[] {
    const uses = new Map<string, RangeUse>();
    const useOf = (key: Key): RangeUse => {
      const { range } = this.#ranges.of(key);
      const use = uses.get(range.id) ?? { range, isWrite: false };
      uses.set(range.id, use);
      return use;
    };
    for (const key of scan === undefined ? [] : [scan.start, scan.end]) useOf(key);
    for (const { key } of reads) useOf(key);
    for (const { key } of writes) useOf(key).isWrite = true;
    return [...uses.values()];
  }

  #callerOf(rid: bigint): OperationCaller {
    const known = this.#callers.get(rid);
    if (known !== undefined) return known;
    const { leadership, log } = this.#context;
    const aborter = makeAborter();
    const onError = (err: unknown): void =>
      log.debug({ event: "operation.declined", rid, err }, "a member must do its operation itself");
    const caller = { rid, term: leadership.term, signal: aborter.signal, aborter, onError };
    this.#callers.set(rid, caller);
    return caller;
  }

  /** D8. Members that go during a sweep share the next one. */
  #sweepSoon(): void {
    if (this.#isSweepDue) return;
    this.#isSweepDue = true;
    this.#sweeping = (this.#sweeping ?? Promise.resolve())
      .then(() => this.#sweep())
      .catch(this.#context.onFatal);
  }

  async #sweep(): Promise<void> {
    this.#isSweepDue = false;
    if (this.#isClosed || this.#host === undefined || this.#executor?.isOpen !== true) return;
    await this.#executor.sweep(this.#members, this.#callerOf(this.#host.rid));
  }
}

function nameOf({ start }: LockRange): Pick<ServedRangeStatus, "dataset" | "firstByte"> {
  return { dataset: datasetOf(start), firstByte: start[LOCK_PREFIX_BYTES - 1] ?? 0 };
}
