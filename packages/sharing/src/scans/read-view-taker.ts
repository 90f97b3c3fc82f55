/*
 * Captures read views for one read until one is usable. A read view is unusable if an owner of ephemeral items that it assumed alive has ended,
 * or if its segments' blocks are reused before the caller has received anything. Both are rare, so a read first tries without asking the
 * server.
 */
import { type Cancel, defer } from "@holdfast/environment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import { ReadView, StaleRetry } from "@holdfast/item-store/internal";
import { type CaptureSources, followedReadView } from "./followed-read-view.ts";

/**
 * The number of retries when compaction removes a segment before the server could protect it. After that, the read
 * continues and may expire.
 */
const UNSPARED_READ_VIEWS_MAX = 8;

/** Captures read views for one read, until one of them is usable. */
export class ReadViewTaker {
  readonly #sources: CaptureSources;
  readonly #signal: AbortSignal | undefined;
  #retry: StaleRetry | undefined;
  #needsCensus = false;
  #unsparedCount = 0;

  constructor(sources: CaptureSources, signal: AbortSignal | undefined) {
    this.#sources = sources;
    this.#signal = signal;
  }

  /** A read view of `ranges`, whose locks the caller holds. Returns a promise only if it has to wait. */
  take(ranges: readonly KeyRange[]): ReadView | Promise<ReadView> {
    const { ports, deadlines } = this.#sources;
    const nowMs = ports.clock.wallMs();
    if (this.#needsCensus || deadlines.overdueIn(ranges, nowMs) !== undefined) return this.#takeLater(ranges);
    return new ReadView(this.#sources, { nowMs, census: undefined }, this.#signal);
  }

  /** A read view of `ranges`, if the member follows some of their lock ranges and can lock the others. */
  follow(ranges: readonly KeyRange[]): Promise<ReadView | undefined> | undefined {
    return followedReadView(this.#sources, { ranges, needsCensus: this.#needsCensus, signal: this.#signal });
  }

  /** Passes read views of `ranges` to `read` until its result is valid. The caller holds their locks. */
  async read<T>(ranges: readonly KeyRange[], read: (readView: ReadView) => Promise<T>): Promise<T> {
    for (;;) {
      const readView = await this.take(ranges);
      try {
        const result = await read(readView);
        if (await this.isExact(readView)) return result;
      } catch (error) {
        await this.after(error, readView);
      }
    }
  }

  /** False if the read view wrongly assumed an owner to be alive. The next read view then fetches the live owners first. */
  async isExact(readView: ReadView): Promise<boolean> {
    const isExact = await readView.isExact();
    this.#needsCensus ||= !isExact;
    return isExact;
  }

  /** False if `range` may have ephemeral items, and the read view lacks the set of live owners. The next read view then fetches it. */
  knowsOwners(readView: ReadView, range: KeyRange): boolean {
    if (readView.ends.census !== undefined || !readView.mayHaveOwners(range)) return true;
    this.#needsCensus = true;
    return false;
  }

  /**
   * Asks the server to postpone reusing the segments of `range`, until the result is called (W8). Undefined if one of
   * them is already gone.
   */
  async spare(readView: ReadView, range: KeyRange, line?: string): Promise<Cancel | undefined> {
    const { release, isWhole } = await this.#sources.spared.hold(readView, range, this.#signal, line);
    if (isWhole || this.#unsparedCount >= UNSPARED_READ_VIEWS_MAX) return release;
    this.#unsparedCount += 1;
    release();
    return undefined;
  }

  /**
   * Handles the error of a read: if it met a stale segment, fetches a newer manifest for the next attempt. Rethrows any
   * other error.
   */
  after(error: unknown, { version }: ReadView): Promise<void> {
    this.#retry ??= new StaleRetry(this.#sources.ports, this.#sources.segments);
    return this.#retry.after(error, version);
  }

  /**
   * Captures a read view, after fetching which owners of ephemeral items are alive, if that is needed. A
   * write that relies on an owner having ended since cannot slip in before the capture: it would first need the device,
   * or a lock that is held here.
   */
  async #takeLater(ranges: readonly KeyRange[]): Promise<ReadView> {
    const { ports, deadlines, lifetimes } = this.#sources;
    let resume: Cancel | undefined;
    using _ = defer(() => resume?.());
    for (;;) {
      const census = this.#needsCensus ? await lifetimes.census(this.#signal) : undefined;
      const nowMs = ports.clock.wallMs();
      const overdue = deadlines.overdueIn(ranges, nowMs);
      if (overdue === undefined) return new ReadView(this.#sources, { nowMs, census }, this.#signal);
      resume ??= deadlines.pause();
      await overdue;
      this.#sources.check();
    }
  }
}
