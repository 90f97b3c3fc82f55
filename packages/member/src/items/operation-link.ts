/*
 * Connects a member's store to the server for served ranges, in both directions: it ships the store's operations, and offers the store to a
 * server in this process.
 */
import type { Logger } from "@holdfast/environment";
import {
  type ItemStoreServer,
  LOG_ZONE,
  OperateReply,
  OperateRequest,
  type OperationExecutor,
  SLOT_RANGE,
  WakeReply,
  WakeRequest,
} from "@holdfast/item-store/internal";
import { type LockMode, type LockRange, lockRange } from "@holdfast/lock-protocol";
import type { NearServer, OperationHost } from "@holdfast/server";
import { Command } from "@holdfast/volume/internal";
import type { LockClientDriver, LockHold } from "../link/locking.ts";
import type { ServerLink } from "../link/server-link.ts";

/** The parts of a member that the link uses. */
export interface OperationLinkOptions {
  readonly rid: bigint;
  readonly link: Pick<ServerLink, "request" | "termAfter" | "slowdown">;
  readonly locks: Pick<LockClientDriver, "acquireUnlessServed" | "giveBack" | "report">;
  readonly log: Logger;
  readonly servesDatasets?: boolean | undefined;
}

/** The link of one member. */
export class OperationLink implements ItemStoreServer, OperationHost {
  readonly rid: bigint;
  server: NearServer | undefined;
  onDatasetDestroyed: () => void = () => {};
  onOwnerEnded: () => void = () => {};
  onLifetimes: (term: bigint) => void = () => {};
  readonly #options: OperationLinkOptions;
  readonly #executor: PromiseWithResolvers<OperationExecutor> = Promise.withResolvers();

  constructor(options: OperationLinkOptions) {
    this.rid = options.rid;
    this.#options = options;
  }

  get servesDatasets(): boolean | undefined {
    return this.#options.servesDatasets;
  }

  get slowdown(): number {
    return this.#options.link.slowdown;
  }

  acquireUnlessServed(range: LockRange, mode: LockMode, signal?: AbortSignal): Promise<LockHold | undefined> {
    return this.#options.locks.acquireUnlessServed(range, mode, signal);
  }

  operate(request: OperateRequest): Promise<OperateReply> {
    if (this.server !== undefined) return this.server.execute(this.rid, request);
    return this.#options.link
      .request(Command.operate, OperateRequest.encode(request))
      .then((body) => OperateReply.decode(body));
  }

  async awaitWake(request: WakeRequest): Promise<WakeReply> {
    return WakeReply.decode(await this.#options.link.request(Command.awaitWake, WakeRequest.encode(request)));
  }

  isServedHere(range: LockRange): boolean {
    return this.server?.isServed(range) === true;
  }

  /**
   * Runs a hand-over, and then returns the locks that the successor needs. A single flush then runs during the election. Otherwise the
   * successor would demand the locks one after the other, and each would cost a flush of this member's newer writes.
   */
  async handOver(resign: () => Promise<boolean>): Promise<boolean> {
    const { locks } = this.#options;
    const served = locks
      .report()
      .filter((range) => range.start[0] === LOG_ZONE || this.isServedHere(lockRange(range)));
    const hasResigned = await resign();
    if (hasResigned) for (const range of [...served, SLOT_RANGE]) locks.giveBack?.(range);
    return hasResigned;
  }

  offer(executor: OperationExecutor): void {
    this.#executor.resolve(executor);
  }

  onResolved(facts: { readonly term: bigint; readonly wasExecuted: boolean }): void {
    this.#options.log.debug(
      { event: "operation.resolved", ...facts },
      "a former server left a write unanswered",
    );
  }

  async executor(term: bigint): Promise<OperationExecutor> {
    await this.#options.link.termAfter(term - 1n);
    return await this.#executor.promise;
  }

  attach(server: NearServer): void {
    this.server = server;
  }

  detach(server: NearServer): void {
    if (this.server === server) this.server = undefined;
  }
}
