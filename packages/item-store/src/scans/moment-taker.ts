/*
 * Takes moments for one read until one serves. A moment does not serve if an owner that it took for alive has ended, or if the space of its
 * segments is used again before anything was given to the caller. Neither happens often, so a read first tries without a message.
 */
import type { Cancel } from "@holdfast/environment";
import type { KeyRange } from "@holdfast/wire-format";
import { followedMoment } from "./followed-moment.ts";
import { StaleRetry } from "../reading/reads.ts";
import { Moment, type MomentSources } from "./moment.ts";

/** Moments that lose a segment to a merge while the server is asked to spare it, before a read goes on at its own risk. */
const UNSPARED_MOMENTS_MAX = 8;

/** The attempts of one read. */
export class MomentTaker {
  readonly #sources: MomentSources;
  readonly #signal: AbortSignal | undefined;
  #retry: StaleRetry | undefined;
  #needsCensus = false;
  #unsparedCount = 0;

  constructor(sources: MomentSources, signal: AbortSignal | undefined) {
    this.#sources = sources;
    this.#signal = signal;
  }

  /** A moment of `ranges`, whose locks the caller holds. A promise only if that needs a wait. */
  take(ranges: readonly KeyRange[]): Moment | Promise<Moment> {
    const { ports, deadlines } = this.#sources;
    const nowMs = ports.clock.wallMs();
    if (this.#needsCensus || deadlines.overdueIn(ranges, nowMs) !== undefined) return this.#takeLater(ranges);
    return new Moment(this.#sources, { nowMs, census: undefined }, this.#signal);
  }

  /** A moment of `ranges`, if the member follows some of their lock ranges and can lock the others. */
  follow(ranges: readonly KeyRange[]): Promise<Moment | undefined> | undefined {
    return followedMoment(this.#sources, { ranges, needsCensus: this.#needsCensus, signal: this.#signal });
  }

  /** Passes moments of `ranges` to `read` until its result counts. The caller holds their locks. */
  async read<T>(ranges: readonly KeyRange[], read: (moment: Moment) => Promise<T>): Promise<T> {
    for (;;) {
      const moment = await this.take(ranges);
      try {
        const result = await read(moment);
        if (await this.isExact(moment)) return result;
      } catch (error) {
        await this.after(error, moment);
      }
    }
  }

  /** False if what was read of the moment does not count. The next one knows its owners. */
  async isExact(moment: Moment): Promise<boolean> {
    const isExact = await moment.isExact();
    this.#needsCensus ||= !isExact;
    return isExact;
  }

  /** False if the moment cannot judge the items of `range` that are not read yet. The next one can. */
  knowsOwners(moment: Moment, range: KeyRange): boolean {
    if (moment.ends.census !== undefined || !moment.mayHaveOwners(range)) return true;
    this.#needsCensus = true;
    return false;
  }

  /** W8: has the segments of `range` spared until the result is called. Undefined if that came too late for this moment. */
  async spare(moment: Moment, range: KeyRange): Promise<Cancel | undefined> {
    const { release, isWhole } = await this.#sources.spared.hold(moment, range, this.#signal);
    if (isWhole || this.#unsparedCount >= UNSPARED_MOMENTS_MAX) return release;
    this.#unsparedCount += 1;
    release();
    return undefined;
  }

  /** Prepares the next moment after a stale segment. Rethrows any other error. */
  after(error: unknown, { version }: Moment): Promise<void> {
    this.#retry ??= new StaleRetry(this.#sources.ports, this.#sources.segments);
    return this.#retry.after(error, version);
  }

  /** The capture follows the census at once: a write that knows of a later end needs the device first, or a lock that is held here. */
  async #takeLater(ranges: readonly KeyRange[]): Promise<Moment> {
    const { ports, deadlines, lifetimes } = this.#sources;
    let resume: Cancel | undefined;
    try {
      for (;;) {
        const census = this.#needsCensus ? await lifetimes.census(this.#signal) : undefined;
        const nowMs = ports.clock.wallMs();
        const overdue = deadlines.overdueIn(ranges, nowMs);
        if (overdue === undefined) return new Moment(this.#sources, { nowMs, census }, this.#signal);
        resume ??= deadlines.pause();
        await overdue;
        this.#sources.check();
      }
    } finally {
      resume?.();
    }
  }
}
