/* Runs the claims of one cache: holds the requests of readers and the offers of fetchers, and answers them as the machine decides. */
import type { Cancel } from "@holdfast/environment";
import {
  type Asker,
  Claims,
  type FetchClaim,
  type FetchClaimsEffect,
  type FetchClaimsEvent,
  HELD_WAITS_MAX,
  type OfferRequest,
  type WaitReply,
} from "@holdfast/on-demand/internal";
import type { ServiceContext } from "../service.ts";

/** Options of {@link FetchClaimsDriver}. */
export interface FetchClaimsDriverOptions extends Pick<
  ServiceContext,
  "committer" | "clock" | "log" | "roster" | "onFatal"
> {
  readonly storeName: string;
  /** Resolves when the cache has room for all claims. */
  readonly makeRoom: () => Promise<void>;
}

interface Peer {
  /** The pending waits, by ticket. */
  readonly waits: Map<number, PromiseWithResolvers<WaitReply>>;
  /** The claims that are granted but not sent yet. */
  readonly claims: Map<number, FetchClaim>;
  offer?: OfferRequest;
  poll?: PromiseWithResolvers<readonly FetchClaim[]> | undefined;
}

/** The driver of one cache. */
export class FetchClaimsDriver {
  readonly machine: Claims = new Claims();
  readonly #options: FetchClaimsDriverOptions;
  readonly #peers: Map<bigint, Peer> = new Map();
  #timer: { readonly deadline: number; readonly cancel: Cancel } | undefined;
  #isStopped = false;

  constructor(options: FetchClaimsDriverOptions) {
    this.#options = options;
  }

  post(event: FetchClaimsEvent): void {
    if (this.#isStopped) return;
    const { clock, onFatal } = this.#options;
    const effects = this.machine.handle(event, clock.now());
    for (const effect of effects) this.#perform(effect);
    const grants = effects.filter((effect) => effect.type === "grant");
    if (grants.length > 0) this.#deliver(grants).catch(onFatal);
    const { deadline } = this.machine;
    if (deadline >= (this.#timer?.deadline ?? Infinity)) return;
    this.#timer?.cancel();
    const cancel = clock.at(deadline, () => {
      this.#timer = undefined;
      this.post({ type: "tick" });
    });
    this.#timer = { deadline, cancel };
  }

  /** Posts a reader's request, and resolves with its answer. */
  wait(event: FetchClaimsEvent & { readonly asker: Asker }): Promise<WaitReply> {
    const { rid, ticket } = event.asker;
    const { waits } = this.#peer(rid);
    const answer = Promise.withResolvers<WaitReply>();
    if (ticket === 0) answer.resolve({});
    else if (waits.has(ticket) || waits.size >= HELD_WAITS_MAX)
      throw new RangeError(`wait ${ticket} is repeated, or one too many`);
    else waits.set(ticket, answer);
    this.post(event);
    return answer.promise;
  }

  /** Resolves with the member's next claims, or with none when another offer replaces this one. */
  offer(rid: bigint, offer: OfferRequest): Promise<readonly FetchClaim[]> {
    const peer = this.#peer(rid);
    if (offer.serial < (peer.offer?.serial ?? 0)) return Promise.resolve([]);
    const poll = Promise.withResolvers<readonly FetchClaim[]>();
    peer.poll?.resolve([]);
    peer.offer = offer;
    peer.poll = poll;
    this.connected(rid);
    if (offer.role === "none") poll.resolve([]);
    else send(peer);
    return poll.promise;
  }

  /** Reactivates a member's offer. An offer survives a broken connection, but counts only while the member is connected. */
  connected(rid: bigint): void {
    const offer = this.#peers.get(rid)?.offer;
    if (offer !== undefined && this.#options.roster.isConnected(rid))
      this.post({ type: "offered", rid, role: offer.role, stallMs: offer.stallMs });
  }

  /** Forgets a member, and fails its requests with `error`. */
  remove(rid: bigint, error: unknown): void {
    const peer = this.#peers.get(rid);
    if (peer === undefined) return;
    this.#peers.delete(rid);
    this.post({ type: "disconnected", rid });
    peer.poll?.reject(error);
    for (const [ticket, answer] of peer.waits) {
      this.post({ type: "withdrawn", rid, ticket });
      answer.reject(error);
    }
  }

  /** Stops, and leaves all requests unanswered: they go to the next server. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Stops, and fails all requests. */
  fail(error: unknown): void {
    this.stop();
    for (const rid of this.#peers.keys()) this.remove(rid, error);
  }

  #peer(rid: bigint): Peer {
    return this.#peers.getOrInsertComputed(rid, () => ({ waits: new Map(), claims: new Map() }));
  }

  #perform(effect: FetchClaimsEffect): void {
    const { log, storeName: store } = this.#options;
    switch (effect.type) {
      case "answer": {
        const waits = this.#peers.get(effect.rid)?.waits;
        waits?.get(effect.ticket)?.resolve(effect.reply);
        waits?.delete(effect.ticket);
        return;
      }
      case "grant": {
        const { claim, name, range } = effect.claim;
        return log.debug(
          {
            event: "claim.granted",
            store,
            rid: effect.rid,
            claim,
            object: name,
            start: range?.start,
            end: range?.end,
          },
          "a member is to fetch",
        );
      }
      case "end-claim": {
        const { rid, claim, reason } = effect;
        this.#peers.get(rid)?.claims.delete(claim);
        return log.debug({ event: "claim.ended", store, rid, claim, reason }, "a claim has ended");
      }
      case "report-poison":
        return log.warn(
          { event: "cache.poisoned", store, object: effect.name, reason: effect.message },
          "fetchers keep dying at the same place",
        );
    }
  }

  async #deliver(grants: readonly { readonly rid: bigint; readonly claim: FetchClaim }[]): Promise<void> {
    if (grants.some(({ claim }) => claim.range !== undefined)) await this.#options.makeRoom();
    if (grants.some(({ claim }) => claim.range?.isResumed === true)) await this.#awaitRecords();
    if (this.#isStopped) return;
    const held = grants.flatMap(({ rid, claim }) => {
      const remaining = this.machine.remaining(rid, claim.claim);
      return remaining === undefined ? [] : { rid, claim: remaining };
    });
    for (const { rid, claim } of held) this.#peer(rid).claims.set(claim.claim, claim);
    for (const { rid } of held) send(this.#peer(rid));
  }

  /**
   * Waits for pending commits, which may include a lost fetcher's last extents. The next fetcher would otherwise collide with those
   * extents, drop its own bytes and fetch them again.
   */
  async #awaitRecords(): Promise<void> {
    const { committer, clock } = this.#options;
    try {
      await committer.readCommitted(() => Promise.resolve());
    } catch (error) {
      if (!this.#isStopped && !committer.isStopped) throw error;
    }
    // The state machine is notified of recorded extents just after their commit.
    await clock.yield();
  }
}

function send(peer: Peer): void {
  if (peer.poll === undefined || peer.claims.size === 0) return;
  peer.poll.resolve([...peer.claims.values()]);
  peer.poll = undefined;
  peer.claims.clear();
}
