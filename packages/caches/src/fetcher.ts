/*
 * Fetches data for one cache in one member. It keeps an offer pending at the server as a long poll, and carries out the claims that the
 * server returns.
 */
import {
  type Clock,
  type Cryptography,
  defer,
  InvariantError,
  type Logger,
  onAbort,
  type Origin,
  OriginError,
} from "@holdfast/environment/internal";
import type { FillOptions } from "@holdfast/object-store";
import {
  ClaimCommand,
  type ClaimedRange,
  type FetchClaim,
  FetchClaimId,
  FetchClaimReport,
  type FetcherRole,
  type FetchFailure,
  OfferReply,
  OfferRequest,
  RenewalReply,
} from "@holdfast/on-demand/internal";
import { Attempt } from "./attempt.ts";
import type { CacheLink } from "./cache-link.ts";
import { descriptionOf } from "./description.ts";
import { failureOf, storingFailureOf } from "./failures.ts";
import { fetchRange } from "./fetch-range.ts";
import type { FillLimits } from "./fill-limits.ts";
import { FolderPages } from "./folder-pages.ts";
import { RunningCopies } from "./running-copies.ts";

/** Options of {@link Fetcher}. */
export interface FetcherOptions {
  readonly link: CacheLink;
  readonly clock: Clock;
  readonly cryptography: Cryptography;
  readonly log: Logger;
  readonly limits: FillLimits;
  /** Makes bytes durable and records them. False if the object has some of them already, or is gone. */
  readonly write: (object: number, offset: number, chunks: readonly Uint8Array[]) => Promise<boolean>;
}

interface Copy {
  readonly name: string;
  readonly range: ClaimedRange;
  readonly onRecorded: (end: number) => void;
}

/** The abort reason that tells an origin that a successful attempt has finished. */
const OVER = new OriginError("ERR_HOLDFAST_ORIGIN_UNAVAILABLE", "the attempt is over");

/** One member as a fetcher of one cache. */
export class Fetcher {
  /** The origin of the next claims. */
  origin: Origin;
  readonly #options: FetcherOptions;
  readonly #pages: FolderPages;
  readonly #running: Map<Attempt, Promise<void>> = new Map();
  readonly #copies: RunningCopies = new RunningCopies();
  readonly #fills: Map<PromiseWithResolvers<void>, FillOptions> = new Map();
  #role: FetcherRole = "none";
  #offersCount = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(origin: Origin, options: FetcherOptions) {
    this.origin = origin;
    this.#options = options;
    this.#pages = new FolderPages(options.clock);
  }

  /** Makes sure that the server knows this member's present role. */
  enrol(): void {
    const role = this.#fills.size > 0 ? "filler" : "reader";
    if (role === this.#role || this.#failure !== undefined) return;
    this.#role = role;
    void this.#offer();
  }

  /** Fetches for all members until the signal aborts. */
  async fill(options: FillOptions): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    const done = Promise.withResolvers<void>();
    this.#fills.set(done, options);
    this.enrol();
    using _watch = defer(onAbort(options.signal, () => done.resolve()));
    using _ = defer(() => {
      this.#fills.delete(done);
      if (this.#role !== "none") this.enrol();
    });
    await done.promise;
  }

  /** Gives all claims back. Resolves when no write is in progress. */
  async close(error: Error): Promise<void> {
    const { link, limits } = this.#options;
    if (this.#role !== "none")
      link.notify(
        ClaimCommand.offer,
        OfferRequest.encode({
          store: link.store,
          serial: this.#offersCount + 1,
          role: "none",
          stallMs: limits.stallMs,
        }),
      );
    this.#failure ??= { error };
    this.#stop(error);
    await Promise.all(this.#running.values());
  }

  #stop(error: unknown): void {
    this.#role = "none";
    this.#offersCount += 1;
    this.#pages.close();
    for (const attempt of this.#running.keys()) attempt.end(error);
    for (const done of this.#fills.keys()) done.reject(error);
  }

  /** Repeats an offer until another one replaces it. */
  async #offer(): Promise<void> {
    const { link, limits } = this.#options;
    this.#offersCount += 1;
    const own = this.#offersCount;
    const body = OfferRequest.encode({
      store: link.store,
      serial: own,
      role: this.#role,
      stallMs: limits.stallMs,
    });
    try {
      while (own === this.#offersCount) {
        const { term, claims } = OfferReply.decode(await link.request(ClaimCommand.offer, body));
        if (this.#failure === undefined) for (const claim of claims) this.#start(term, claim);
      }
    } catch (error) {
      // The store or the membership is gone. Readers learn that from their own requests.
      this.#stop(error);
    }
  }

  #start(term: bigint, claim: FetchClaim): void {
    const { link, clock, limits } = this.#options;
    const id = { store: link.store, term, claim: claim.claim };
    const attempt = new Attempt({
      clock,
      stallMs: limits.stallMs,
      failuresCount: claim.failuresCount,
      renew: async () =>
        RenewalReply.decode(await link.request(ClaimCommand.renew, FetchClaimId.encode(id))).isHeld,
    });
    this.#running.set(attempt, this.#run(id, claim, attempt));
  }

  async #run(id: FetchClaimId, claim: FetchClaim, attempt: Attempt): Promise<void> {
    const { link, log } = this.#options;
    let report: Uint8Array;
    try {
      report = FetchClaimReport.encode({ id, ...(await this.#carryOut(claim, attempt)) });
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      const failure = failureOf(error);
      log.debug({ event: "fetch.failed", object: claim.name, ...failure }, "a fetch failed");
      report = FetchClaimReport.encode({ id, failure });
    }
    attempt.end(OVER);
    this.#running.delete(attempt);
    if (this.#failure === undefined) link.notify(ClaimCommand.report, report);
  }

  async #carryOut(
    { name, range, after }: FetchClaim,
    attempt: Attempt,
  ): Promise<Omit<FetchClaimReport, "id">> {
    const { origin } = this;
    if (after !== undefined)
      return { page: await this.#pages.read(origin, { folder: name, after }, attempt) };
    if (range === undefined) {
      const answer = await attempt.within(origin.describe(name, attempt.signal, () => attempt.progressed()));
      return { description: descriptionOf(name, answer) };
    }
    // An earlier copy has recorded some of the range. The server issues new claims for the bytes that are still missing.
    if (await attempt.within(this.#copies.awaitEarlier(range))) return {};
    return await this.#copies.track(range, (onRecorded) => this.#copy({ name, range, onRecorded }, attempt));
  }

  async #copy(
    { name, range, onRecorded }: Copy,
    attempt: Attempt,
  ): Promise<Pick<FetchClaimReport, "failure">> {
    const { origin } = this;
    let failure: FetchFailure | undefined;
    const write = async (start: number, chunks: readonly Uint8Array[]): Promise<boolean> => {
      if (this.#failure !== undefined) return false;
      let isRecorded: boolean;
      try {
        isRecorded = await this.#options.write(range.object, start, chunks);
      } catch (error) {
        if (error instanceof InvariantError) throw error;
        failure = storingFailureOf(error);
        if (this.#failure === undefined)
          this.#options.log.warn(
            { event: "fetch.not-stored", object: name, err: error },
            "fetched bytes could not be stored",
          );
        return false;
      }
      attempt.progressed();
      const end = chunks.reduce((sum, { length }) => sum + length, start);
      if (isRecorded) {
        onRecorded(end);
        this.#tell({ name, start, end });
      } else
        this.#options.log.debug(
          { event: "fetch.superseded", object: name, start },
          "the fetched bytes are not needed any more",
        );
      return isRecorded;
    };
    await fetchRange({ ...this.#options, origin, name, range, attempt, write });
    return { failure };
  }

  #tell(range: { readonly name: string; readonly start: number; readonly end: number }): void {
    for (const [done, { onFetched }] of this.#fills) {
      try {
        onFetched?.(range);
      } catch (error) {
        done.reject(error);
      }
    }
  }
}
