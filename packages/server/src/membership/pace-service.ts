/*
 * Y14: heartbeats yield while this server is short of processor time (docs/protocols/patience.md).
 *
 * They would take a third of what a starved server gets. A side expects heartbeats less often before the other one sends them so.
 */
import type { Cancel } from "@holdfast/environment";
import { Command, PaceOrder } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** A server whose turns often come this many milliseconds late is starved. */
const STARVED_LATE_MS = 40;

/** The heartbeats that a starved server and its members leave out between two that they send. */
const SKIPPED_HEARTBEATS = 8;

/** The interval of the reviews, in milliseconds. */
const REVIEW_MS = 1000;

/** The usual pace returns after so many reviews in a row without lateness. */
const CALM_REVIEWS = 5;

/** The pace of one server's connections. */
export class PaceService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map();
  readonly #context: ServiceContext;
  /** The last order to each member that has had one. */
  readonly #orders: Map<bigint, PaceOrder> = new Map();
  #calmCount = CALM_REVIEWS;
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

  close(): void {
    this.#cancelReview?.();
    this.#cancelReview = () => {};
  }

  #reviewLater(): void {
    const { clock, roster } = this.#context;
    if (this.#cancelReview !== undefined || roster.workers().every((rid) => rid === roster.own)) return;
    this.#cancelReview = clock.at(clock.now() + REVIEW_MS, () => {
      this.#cancelReview = undefined;
      this.#review();
      this.#reviewLater();
    });
  }

  #review(): void {
    const { patience, roster, timing } = this.#context;
    this.#calmCount = (patience?.lateMs ?? 0) >= STARVED_LATE_MS ? 0 : this.#calmCount + 1;
    const idleMs =
      this.#calmCount < CALM_REVIEWS ? Math.ceil(SKIPPED_HEARTBEATS * timing.session.heartbeatMs) : 0;
    if (idleMs === 0 && this.#orders.size === 0) return;
    for (const rid of roster.workers())
      if (rid !== roster.own && idleMs !== (this.#orders.get(rid)?.idleMs ?? 0)) this.#order(rid, { idleMs });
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
