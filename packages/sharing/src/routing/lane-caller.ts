/*
 * The caller's side of the lane, the fast path for plain writes to served ranges (docs/internals/protocols/lane.md).
 *
 * One request is in flight, and the calls that arrive meanwhile are batched into the next. The lane keeps no order: its user makes no call
 * while an earlier one with a common key is pending (D42).
 */
import { DONE } from "@holdfast/environment/internal";
import {
  type CachedRange,
  callBytes,
  FRAME_BYTES_MAX,
  FRAME_CALLS_MAX,
  type ItemStoreLane,
  type LaneCall,
  type LaneVerdict,
  type LockRanges,
  REQUEST_HEAD_BYTES,
  type StorePorts,
} from "@holdfast/item-store/internal";
import type { Router } from "./router.ts";
import type { Shipping } from "./shipping.ts";

/** The dependencies of a {@link LaneCaller}. */
export interface LaneSources {
  readonly lane: ItemStoreLane;
  readonly ports: Pick<StorePorts, "clock">;
  readonly ranges: LockRanges;
  readonly router: Router;
  readonly shipping: Shipping;
}

/** After this many requests, the lane confirms to the router that its ranges are still served, and checks with the router again. */
const REQUESTS_PER_REVIEW = 64;

interface Waiting extends LaneCall {
  readonly resolve: (verdict: LaneVerdict) => void;
  readonly reject: (error: unknown) => void;
}

/** The calls of one store that take the lane. */
export class LaneCaller {
  readonly #sources: LaneSources;
  #waiting: Waiting[] = [];
  #sent: readonly Waiting[] = [];
  #sizeBytes = REQUEST_HEAD_BYTES;
  #isBusy = false;
  /** The ranges in which the server has lately executed calls, and declined none. */
  readonly #proven: Set<CachedRange> = new Set();
  #requestsCount = 0;

  constructor(sources: LaneSources) {
    this.#sources = sources;
  }

  /** False while no range is served, or this member is the server. */
  get isOfUse(): boolean {
    return (this.#proven.size > 0 || this.#sources.router.hasAdvice) && this.#sources.lane.isOpen;
  }

  /** Takes a call, whose bytes must stay unchanged. Undefined if it does not fit, or this member may write one of its ranges itself. */
  tryCall(call: LaneCall): Promise<LaneVerdict> | undefined {
    const { ranges, router } = this.#sources;
    const { writes, isIncrement } = call;
    const sizeBytes = this.#sizeBytes + callBytes(call);
    if (writes.length === 0 || sizeBytes > FRAME_BYTES_MAX || this.#waiting.length === FRAME_CALLS_MAX)
      return undefined;
    for (const { key } of writes) {
      const range = ranges.of(key);
      if (!this.#proven.has(range) && !router.isShipped(range, "write")) return undefined;
    }
    this.#sizeBytes = sizeBytes;
    if (!this.#isBusy) void DONE.then(this.#send);
    this.#isBusy = true;
    return new Promise(
      (resolve, reject) => void this.#waiting.push({ writes, isIncrement, resolve, reject }),
    );
  }

  readonly #send = (): void => {
    const { lane, shipping } = this.#sources;
    this.#sent = this.#waiting;
    this.#waiting = [];
    this.#sizeBytes = REQUEST_HEAD_BYTES;
    this.#isBusy = this.#sent.length > 0;
    if (this.#isBusy) shipping.shipCalls(lane, this.#sent).then(this.#answered, this.#failed);
  };

  readonly #answered = (verdicts: readonly LaneVerdict[]): void => {
    const { router, ranges } = this.#sources;
    this.#requestsCount += 1;
    if (this.#requestsCount % REQUESTS_PER_REVIEW === 0) this.#proven.clear();
    let index = 0;
    for (const { resolve, writes } of this.#sent) {
      const range = verdicts[index] && writes[0] && ranges.of(writes[0].key);
      if (range === undefined) this.#proven.clear();
      else if (!this.#proven.has(range)) {
        this.#proven.add(range);
        router.confirm(range);
      }
      resolve(verdicts[index]);
      index += 1;
    }
    this.#goOn();
  };

  readonly #failed = (error: unknown): void => {
    for (const { reject } of this.#sent) reject(error);
    this.#goOn();
  };

  /** Schedules the next request after one iteration of the event loop, so that callers that were just answered can join it. */
  #goOn(): void {
    this.#isBusy = this.#sent.length + this.#waiting.length > 1;
    this.#sent = [];
    if (this.#isBusy) void this.#sources.ports.clock.yield().then(this.#send);
  }
}
