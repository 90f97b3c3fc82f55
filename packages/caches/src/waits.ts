/*
 * The waits of one member in one cache. Identical waits share one request. The server holds a limited number; further ones queue here, as
 * do the retries of requests that the server has postponed.
 *
 * An unanswered request goes to the next server by itself, so a change of servers needs no code here.
 */
import { CancelledError, checkLive, type Clock, defer, onAbort } from "@holdfast/environment/internal";
import type { FetchOptions } from "@holdfast/object-store";
import {
  ClaimCommand,
  HELD_WAITS_MAX,
  type WaitCause,
  WaitReply,
  WaitRequest,
  WithdrawRequest,
} from "@holdfast/on-demand/internal";
import type { CacheLink } from "./cache-link.ts";

/** How often queued readers are told why they wait. Each time costs a call for every one of them. */
const QUEUED_NOTICE_MS = 10_000;

/** A reader's request for a description, a range of bytes or a page of a listing. */
export type Wish = Pick<
  WaitRequest,
  "name" | "range" | "after" | "mayFetch" | "hasFallback" | "wantedAgeMs" | "refusesStale"
> & {
  readonly hasStale?: boolean;
};

interface Reader extends PromiseWithResolvers<WaitReply> {
  readonly sinceMs: number;
  readonly onWait: FetchOptions["onWait"];
}

interface Tier {
  readonly queued: Set<Wait>;
  freeCount: number;
}

interface Wait {
  readonly key: string;
  readonly wish: Wish;
  readonly sinceMs: number;
  readonly readers: Set<Reader>;
  ticket: number | undefined;
}

/** The waits of one member in one cache. */
export class Waits {
  readonly #link: CacheLink;
  readonly #clock: Clock;
  readonly #waits: Map<string, Wait> = new Map();
  /** Separate queues, so that long waits starve neither new readers nor readers that can fall back on a stale version. */
  readonly #tiers: Readonly<Record<"stale" | "first" | "again", Tier>> = {
    stale: { queued: new Set(), freeCount: HELD_WAITS_MAX / 4 },
    first: { queued: new Set(), freeCount: HELD_WAITS_MAX / 4 },
    again: { queued: new Set(), freeCount: HELD_WAITS_MAX / 2 },
  };
  #lastTicket = 0;
  #nextNoticeMs = -Infinity;

  constructor(link: CacheLink, clock: Clock) {
    this.#link = link;
    this.#clock = clock;
  }

  /** Resolves when the requested data is available, or with a permanent failure. */
  async wait(wish: Wish, { signal, onWait }: FetchOptions): Promise<WaitReply> {
    checkLive(signal, "the wait for the origin");

    const reader = { ...Promise.withResolvers<WaitReply>(), sinceMs: this.#clock.now(), onWait };
    const wait = this.#join(wish, reader);
    using _watch = defer(
      onAbort(signal, () =>
        reader.reject(new CancelledError("the wait for the origin", { cause: signal?.reason })),
      ),
    );
    using _ = defer(() => this.#leave(wait, reader));
    return await reader.promise;
  }

  /** Asks for a range without waiting for it. */
  prefetch(wish: Wish): void {
    this.#link.hint(
      ClaimCommand.wait,
      WaitRequest.encode({ ...wish, store: this.#link.store, ticket: 0, waitedMs: 0 }),
    );
  }

  /** Fails all readers. */
  close(error: Error): void {
    for (const { readers } of this.#waits.values()) for (const reader of readers) reader.reject(error);
  }

  #join(wish: Wish, reader: Reader): Wait {
    const { name, after, range, mayFetch, hasFallback, wantedAgeMs, refusesStale } = wish;
    const key = JSON.stringify([
      range?.object ?? name,
      range?.start ?? after,
      mayFetch,
      hasFallback,
      wantedAgeMs,
      refusesStale,
    ]);
    const wait = this.#waits.getOrInsertComputed(key, () => ({
      key,
      wish,
      sinceMs: reader.sinceMs,
      readers: new Set(),
      ticket: undefined,
    }));
    wait.readers.add(reader);
    if (wait.readers.size === 1) this.#tiers[wish.hasStale === true ? "stale" : "first"].queued.add(wait);
    this.#sendQueued();
    return wait;
  }

  #leave(wait: Wait, reader: Reader): void {
    wait.readers.delete(reader);
    if (wait.readers.size > 0 || !this.#forget(wait) || wait.ticket === undefined) return;
    this.#link.notify(
      ClaimCommand.withdraw,
      WithdrawRequest.encode({ store: this.#link.store, ticket: wait.ticket }),
    );
  }

  /** False if the wait was already over. */
  #forget(wait: Wait): boolean {
    for (const { queued } of Object.values(this.#tiers)) queued.delete(wait);
    return this.#waits.get(wait.key) === wait && this.#waits.delete(wait.key);
  }

  #sendQueued(): void {
    for (const tier of Object.values(this.#tiers)) {
      for (const wait of tier.queued) {
        if (tier.freeCount === 0) break;
        tier.queued.delete(wait);
        void this.#ask(wait, tier);
      }
    }
  }

  async #ask(wait: Wait, tier: Tier): Promise<void> {
    tier.freeCount -= 1;
    this.#lastTicket += 1;
    wait.ticket = this.#lastTicket;
    const waitedMs = tier === this.#tiers.again ? Math.round(this.#clock.now() - wait.sinceMs) : 0;
    try {
      const request = { ...wait.wish, store: this.#link.store, ticket: wait.ticket, waitedMs };
      this.#answered(
        wait,
        WaitReply.decode(await this.#link.request(ClaimCommand.wait, WaitRequest.encode(request))),
      );
    } catch (error) {
      this.#forget(wait);
      for (const reader of wait.readers) reader.reject(error);
    }
    tier.freeCount += 1;
    this.#sendQueued();
  }

  #answered(wait: Wait, reply: WaitReply): void {
    wait.ticket = undefined;
    if (reply.cause === undefined || wait.readers.size === 0) {
      this.#forget(wait);
      for (const reader of wait.readers) reader.resolve(reply);
      return;
    }
    if (this.#clock.now() >= this.#nextNoticeMs) {
      this.#nextNoticeMs = this.#clock.now() + QUEUED_NOTICE_MS;
      const message = `earlier reads of this process wait: ${reply.cause.message}`;
      for (const { queued } of Object.values(this.#tiers))
        for (const other of queued) this.#tell(other, { ...reply.cause, message });
    }
    this.#tiers.again.queued.add(wait);
    this.#tell(wait, reply.cause);
  }

  #tell({ readers }: Wait, cause: WaitCause): void {
    for (const reader of readers) {
      const { onWait, sinceMs } = reader;
      try {
        onWait?.({ ...cause, waitedMs: Math.round(this.#clock.now() - sinceMs) });
      } catch (error) {
        reader.reject(error);
      }
    }
  }
}
