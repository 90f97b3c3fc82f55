/* The state that all handles of one cache share within a member. */
import {
  type Clock,
  type Cryptography,
  elapsedOn,
  type Logger,
  type Origin,
} from "@holdfast/environment/internal";
import {
  type FetchOptions,
  ObjectRefusal,
  type PlainStore,
  refusalError,
  type StoreSettings,
  type StoreState,
  type WaitOptions,
} from "@holdfast/object-store/internal";
import { cacheNoteOf, type WaitReply } from "@holdfast/on-demand/internal";
import type { ObjectRequests, ServerRequests } from "./ports.ts";
import { CacheLink } from "./cache-link.ts";
import { DigestChecks } from "./digest-checks.ts";
import { errorOf } from "./failures.ts";
import { Fetcher } from "./fetcher.ts";
import type { FillLimits } from "./fill-limits.ts";
import { Waits, type Wish } from "./waits.ts";

/** A change of the cache's maximum age by another process takes effect in this member within this time. */
const SETTINGS_MS = 10_000;

/**
 * The shortest interval, in milliseconds, between two warnings that a cache was listed without its origin, because the
 * origin is down.
 */
const PARTIAL_NOTICE_MS = 10_000;

/** The parts of a member that its caches use. */
export interface CachePorts {
  readonly link: ServerRequests;
  readonly client: ObjectRequests;
  readonly clock: Clock;
  readonly cryptography: Cryptography;
  readonly log: Logger;
  readonly limits: FillLimits;
  /** Aborts when the member leaves. */
  readonly ended: AbortSignal;
}

/** One cache in one member. */
export class MemberCache {
  readonly plain: PlainStore;
  readonly ports: CachePorts;
  readonly link: CacheLink;
  readonly digests: DigestChecks;
  readonly #waits: Waits;
  #fetcher: Fetcher | undefined;
  #maxAgeMs: number | undefined;
  #learnedMs = -Infinity;
  #noticedMs = -Infinity;

  constructor(plain: PlainStore, ports: CachePorts) {
    this.plain = plain;
    this.ports = ports;
    this.link = new CacheLink(plain.state, ports.link, ports.log);
    this.digests = new DigestChecks(this.link, ports.cryptography);
    this.#waits = new Waits(this.link, ports.clock);
  }

  /** Fetches objects from the cache's origin. Undefined if this member has been given no origin. */
  get fetcher(): Fetcher | undefined {
    return this.#fetcher;
  }

  /** Sets the origin of all further fetches. */
  fetchFrom(origin: Origin): void {
    this.#fetcher ??= new Fetcher(origin, {
      ...this.ports,
      link: this.link,
      write: async (object, offset, chunks) =>
        (await this.plain.writeRange(object, offset, chunks)) === "recorded",
    });
    this.#fetcher.origin = origin;
  }

  learn(settings: StoreSettings): void {
    this.#maxAgeMs = cacheNoteOf(settings).maxAgeMs;
    this.#learnedMs = elapsedOn(this.ports.clock);
  }

  /** Asks the server for the current state of this cache's object store. */
  async state({ signal }: WaitOptions): Promise<StoreState> {
    const { id, name } = this.plain;
    const [state] = (await this.ports.client.stores({ name }, { signal })).stores;
    if (state?.id !== id) throw refusalError(ObjectRefusal.unknownStore, { store: name });
    this.learn(state.settings);
    return state;
  }

  async maxAgeMs(options: WaitOptions): Promise<number | undefined> {
    if (elapsedOn(this.ports.clock) - this.#learnedMs >= SETTINGS_MS) await this.state(options);
    return this.#maxAgeMs;
  }

  /** Waits until the cache has the requested data from its origin. @throws the permanent error of the fetch. */
  async wait(wish: Wish, options: FetchOptions): Promise<WaitReply> {
    if (this.ports.ended.aborted) throw this.ports.ended.reason;
    if (wish.mayFetch) this.#fetcher?.enrol();
    const reply = await this.#waits.wait(wish, options);
    if (reply.failure !== undefined)
      throw errorOf(reply.failure, { store: this.plain.name, name: wish.name });
    return reply;
  }

  /** Logs that a listing had to do without the origin. */
  notePartial(folder: string, reason: string): void {
    const { clock, log } = this.ports;
    if (clock.now() - this.#noticedMs < PARTIAL_NOTICE_MS) return;
    this.#noticedMs = clock.now();
    log.warn(
      { event: "cache.listed-partly", store: this.plain.name, folder, reason },
      "the origin is down, so a listing has only what the cache holds",
    );
  }

  prefetch(wish: Wish): void {
    if (wish.mayFetch) this.#fetcher?.enrol();
    this.#waits.prefetch(wish);
  }

  async close(error: Error): Promise<void> {
    this.#waits.close(error);
    await this.#fetcher?.close(error);
  }
}
