/* The claims of one cache, with a clock and a record of their effects. */
import { MIB } from "@holdfast/environment/internal";
import {
  type Asker,
  Claims,
  type FailureKind,
  type FetchClaim,
  type FetchClaimsEffect,
  type FetchClaimsEvent,
  type FetcherRole,
  planPieces,
  type WaitReply,
} from "../src/index.ts";

export const PIECE: number = MIB / 4;
export const SIZES = { pieceBytesMin: PIECE, pieceBytesMax: 8 * MIB };

export type Grant = FetchClaim & { readonly rid: bigint; readonly atMs: number };

export class Rig {
  readonly claims = new Claims();
  readonly effects: FetchClaimsEffect[] = [];
  readonly grants: Grant[] = [];
  readonly held = new Map<number, Grant>();
  readonly replies = new Map<number, WaitReply>();
  now = 0;
  ticksCount = 0;
  #ticket = 0;

  constructor(...readers: readonly bigint[]) {
    for (const rid of readers) this.offer(rid, "reader");
  }

  get last(): Grant {
    const grant = this.grants.at(-1);
    if (grant === undefined) throw new Error("nothing was granted");
    return grant;
  }

  post(event: FetchClaimsEvent): void {
    for (const effect of this.claims.handle(event, this.now)) {
      this.effects.push(effect);
      if (effect.type === "answer") {
        if (this.replies.has(effect.ticket)) throw new Error(`wait ${effect.ticket} was answered twice`);
        this.replies.set(effect.ticket, effect.reply);
      }
      if (effect.type === "end-claim") this.held.delete(effect.claim);
      if (effect.type !== "grant") continue;
      this.grants.push({ ...effect.claim, rid: effect.rid, atMs: this.now });
      this.held.set(effect.claim.claim, this.last);
    }
  }

  offer(rid: bigint, role: FetcherRole): void {
    this.post({ type: "offered", rid, role, stallMs: 10_000 });
  }

  /** Waits for a byte of an empty object of 10 GiB. Returns the ticket. */
  want(rid: bigint, { object = 1, start = 0, bytes = 1, waitedMs = 30_000 } = {}): number {
    const size = 10_240 * MIB;
    const wish = { ...SIZES, object, start, end: start + bytes, runStart: start };
    const plan = planPieces({ size, hasRanges: true, hasDigest: false }, wish, size);
    const asker = { ...this.#asker(rid, `object-${object}`), waitedMs };
    this.post({
      type: "range-wanted",
      asker,
      object: { id: object, size, version: "v" },
      offset: start,
      plan,
      gaps: [plan],
    });
    return asker.ticket;
  }

  describe(rid: bigint, { hasStale = false } = {}): number {
    this.post({ type: "name-wanted", asker: this.#asker(rid, "name"), hasStale });
    return this.#ticket;
  }

  succeed({ rid, claim, range }: Grant = this.last): void {
    if (range !== undefined) this.post({ type: "recorded", object: range.object, range });
    this.post({ type: "reported", rid, claim });
  }

  /** Completes claims until none is left. */
  drain(): void {
    for (const grant of this.held.values()) this.succeed(grant);
  }

  fail(kind: FailureKind, { rid, claim }: Grant = this.last, retryAfterMs?: number): void {
    this.post({ type: "reported", rid, claim, failure: { kind, message: kind, retryAfterMs } });
  }

  advance(ms: number): void {
    const until = this.now + ms;
    while (this.claims.deadline <= until) this.#tick();
    this.now = until;
  }

  untilGranted(): void {
    while (this.held.size === 0) this.#tick();
  }

  #tick(): void {
    if (this.claims.deadline === Infinity) throw new Error("nothing is going to happen");
    this.now = Math.max(this.now, this.claims.deadline);
    this.ticksCount += 1;
    this.post({ type: "tick" });
  }

  #asker(rid: bigint, name: string): Asker {
    this.#ticket += 1;
    return { rid, name, ticket: this.#ticket, mayFetch: true, waitedMs: 30_000 };
  }
}
