/*
 * Heartbeats and lease renewals slow down while this server is starved of processor time (Y14, docs/internals/protocols/patience.md).
 *
 * They would otherwise take half of the time that the server gets. The receiver lengthens its timeout before the sender lengthens its
 * interval.
 */
import type { Cancel } from "@holdfast/environment";
import { Command, PaceOrder } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** A hand-over is postponed if a member's `recoveryMs` exceeds that of the server's own member by more than this. */
const LATE_REPORT_MS = 4000;

/** The interval of the reviews, in milliseconds. */
const REVIEW_MS = 1000;

/** The pace of one server's connections. */
export class PaceService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map();
  readonly #context: ServiceContext;
  /** The latest pace that was sent to each member. */
  readonly #orders: Map<bigint, PaceOrder> = new Map();
  #cancelReview: Cancel | undefined;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  memberEntered(): void {
    this.#reviewLater();
  }

  memberConnected(): void {
    this.#reviewLater();
  }

  memberRemoved(rid: bigint): void {
    this.#orders.delete(rid);
  }

  /** A member whose event loop iterations are much longer than this server's would make all others wait for its report to the successor. */
  putsOffHandOver(): boolean {
    const { roster, timing } = this.#context;
    const recoveryMsOf = (rid: bigint): number => roster.timesOf(rid)?.recoveryMs ?? timing.recoveryMs;
    return roster.workers().some((rid) => recoveryMsOf(rid) > recoveryMsOf(roster.own) + LATE_REPORT_MS);
  }

  close(): void {
    this.#cancelReview?.();
    this.#cancelReview = () => {};
  }

  #reviewLater(): void {
    const { clock, roster, stillness = clock } = this.#context;
    if (this.#cancelReview !== undefined || (roster.isAlone && this.#orders.size === 0)) return;
    this.#cancelReview = (this.#orders.size === 0 ? stillness : clock).at(clock.now() + REVIEW_MS, () => {
      this.#cancelReview = undefined;
      this.#review();
      this.#reviewLater();
    });
  }

  #review(): void {
    const { roster, timing } = this.#context;
    const idleMs = Math.ceil((roster.slowdown - 1) * timing.session.heartbeatMs);
    if (idleMs === 0 && this.#orders.size === 0) return;
    for (const rid of roster.workers())
      if (idleMs !== (this.#orders.get(rid)?.idleMs ?? 0)) this.#order(rid, { idleMs });
  }

  #order(rid: bigint, order: PaceOrder): void {
    const { roster, sessions } = this.#context;
    this.#orders.set(rid, order);
    roster.setIdleness(rid, { ownMs: 0, peerMs: Math.max(order.idleMs, roster.idlenessOf(rid).peerMs) });
    sessions.call(rid, Command.pace, PaceOrder.encode(order), (refusal) => {
      if (refusal !== 0 || this.#orders.get(rid) !== order) return;
      roster.setIdleness(rid, { ownMs: order.idleMs, peerMs: order.idleMs });
      if (order.idleMs === 0) this.#orders.delete(rid);
    });
  }
}
