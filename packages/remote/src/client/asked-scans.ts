/*
 * The client's side of scans through a socket. It asks for each answer when the one before has been taken.
 *
 * The member keeps a scan until its last answer. One that ends earlier is closed there: by `return`, by its signal, or when its generator is
 * collected as garbage.
 */
import {
  checkLive,
  type Clock,
  copyBytes,
  defer,
  hasCode,
  onAbort,
  sleep,
} from "@holdfast/environment/internal";
import type { Entry } from "@holdfast/item-store";
import { SCAN_PATIENCE_MS } from "../limits.ts";
import type { PageRange, ScanPage, Values } from "../messages/item-messages.ts";
import { BoundedSemaphore } from "./bounded-semaphore.ts";

/** One answer of a `getMany`. */
export type ValuePage = Values & Pick<ScanPage, "isLast">;

/** A scan that a member has begun. */
export interface BegunScan<Page = ScanPage> {
  readonly first: Page;
  readonly next: () => Promise<Page>;
  /** Frees what the member keeps. It must not refer to this object, or that would never be collected. */
  readonly close: () => void;
}

/** A scan to ask for. */
export interface ScanOrder {
  readonly range: PageRange;
  readonly signal: AbortSignal | undefined;
  /** True if its items never change, so that a new scan may go on where it was interrupted. */
  readonly isFixed: boolean;
  readonly begin: (range: PageRange) => Promise<BegunScan>;
}

/** How often the first of the scans that wait for a place asks again. */
const RETRY_EVERY_MS = 50;

const ABANDONED = new FinalizationRegistry<() => void>((close) => close());

/** The scans of one client. */
export class AskedScans {
  readonly #clock: Clock;
  readonly #line: BoundedSemaphore = new BoundedSemaphore(1);
  /** Open scans that wait for the member. They go on, however long its queue is. */
  #askingCount = 0;
  /** Since when scans wait for a place while no open one goes on. */
  #stalledMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async *pages(order: ScanOrder): AsyncGenerator<readonly Entry[], void, void> {
    let { range } = order;
    while (range.limit > 0) {
      try {
        for await (const { entries } of this.#answers(() => order.begin(range), order.signal)) {
          const final = entries.at(-1);
          if (final === undefined) return;
          // The consumer owns the entries after the yield.
          range = { ...range, after: copyBytes(final.key), limit: range.limit - entries.length };
          yield entries;
        }
        return;
      } catch (error) {
        if (!order.isFixed || !hasCode(error, "ERR_HOLDFAST_SCAN_INTERRUPTED")) throw error;
      }
    }
  }

  /** An interrupted count starts over. */
  async count(order: ScanOrder, onProgress: ((count: number) => void) | undefined): Promise<number> {
    for (;;) {
      let total = 0;
      try {
        for await (const { count } of this.#answers(() => order.begin(order.range), order.signal)) {
          total += count;
          onProgress?.(total);
        }
        return total;
      } catch (error) {
        if (!hasCode(error, "ERR_HOLDFAST_SCAN_INTERRUPTED")) throw error;
      }
    }
  }

  /** All values of a `getMany`. An interrupted one starts over. */
  async values(
    begin: () => Promise<BegunScan<ValuePage>>,
    signal: AbortSignal | undefined,
  ): Promise<(Uint8Array | undefined)[]> {
    for (;;) {
      const all: (Uint8Array | undefined)[] = [];
      try {
        for await (const { values } of this.#answers(begin, signal)) all.push(...values);
        return all;
      } catch (error) {
        if (!hasCode(error, "ERR_HOLDFAST_SCAN_INTERRUPTED")) throw error;
      }
    }
  }

  async *#answers<Page extends Pick<ScanPage, "isLast">>(
    begin: () => Promise<BegunScan<Page>>,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Page, void, void> {
    const scan = await this.#begin(begin, signal);
    if (scan.first.isLast) return yield scan.first;
    const close = closerOf(scan.close, signal);
    ABANDONED.register(scan, close, scan);
    using _ = defer(() => {
      ABANDONED.unregister(scan);
      close();
    });
    let answer = scan.first;
    while (!answer.isLast) {
      this.#stalledMs = undefined;
      yield answer;
      checkLive(signal, "the scan");
      this.#askingCount += 1;
      answer = await scan.next().finally(() => (this.#askingCount -= 1));
    }
    this.#stalledMs = undefined;
    close();
    yield answer;
  }

  /** The wait for a place is limited, because the open scans may be waiting for this one. */
  async #begin<Scan>(begin: () => Promise<Scan>, signal: AbortSignal | undefined): Promise<Scan> {
    const attempt = (): Promise<Scan | undefined> =>
      begin().catch((error: unknown) => {
        if (!hasCode(error, "ERR_HOLDFAST_CLIENT_LIMIT")) throw error;
        if (this.#askingCount > 0) this.#stalledMs = undefined;
        this.#stalledMs ??= this.#clock.now();
        if (this.#clock.now() - this.#stalledMs >= SCAN_PATIENCE_MS) throw error;
        return undefined;
      });
    const insist = async (): Promise<Scan> => {
      for (;;) {
        const scan = await attempt();
        if (scan !== undefined) return scan;
        await sleep(this.#clock, RETRY_EVERY_MS, signal);
      }
    };
    return (await attempt()) ?? (await this.#line.run(insist, signal));
  }
}

/** Calls `close` once: at the first call of the result, or when the signal aborts. */
function closerOf(close: () => void, signal: AbortSignal | undefined): () => void {
  let isOpen = true;
  const once = (): void => {
    if (isOpen) close();
    isOpen = false;
  };
  const unwatch = onAbort(signal, once);
  return () => {
    unwatch();
    once();
  };
}
