/* Fills the gaps of one open object: waits for missing ranges, prefetches for sequential readers, and refetches damaged extents. */
import type { FetchOptions, Gaps, ObjectExtent, ObjectHead } from "@holdfast/object-store";
import {
  type AheadRange,
  ClaimCommand,
  DamageNotice,
  noteOf,
  ObjectNotice,
  ReadAhead,
} from "@holdfast/on-demand/internal";
import type { MemberCache } from "./member-cache.ts";
import type { Wish } from "./waits.ts";

/** An object that stays open reports its use this often. */
const USE_NOTICE_MS = 10_000;

/** The gaps of one open object. */
export class ObjectGaps implements Gaps {
  readonly head: ObjectHead;
  readonly #cache: MemberCache;
  readonly #asker: Pick<Wish, "name" | "mayFetch">;
  readonly #ahead: ReadAhead;
  /** False if the origin serves no ranges. The first wait then fetches the whole object. */
  readonly #hasRanges: boolean;
  #hasHoles: boolean;
  #noticedMs: number;

  constructor(cache: MemberCache, head: ObjectHead, asker: Pick<Wish, "name" | "mayFetch">) {
    const { size } = head.attributes;
    this.head = head;
    this.#cache = cache;
    this.#asker = asker;
    this.#ahead = new ReadAhead({ size, aheadBytesMax: cache.ports.limits.aheadBytesMax });
    this.#hasRanges = noteOf(head).hasRanges;
    this.#hasHoles = head.filledBytes < size;
    this.#noticedMs = cache.ports.clock.now();
  }

  reading(start: number, end: number, wantedEnd: number): void {
    const { link, ports } = this.#cache;
    const ahead = this.#ahead.read({ start, end }, wantedEnd);
    if (ahead !== undefined && this.#hasHoles && this.#hasRanges) this.#cache.prefetch(this.#wish(ahead));
    if (ports.clock.now() - this.#noticedMs < USE_NOTICE_MS) return;
    this.#noticedMs = ports.clock.now();
    link.hint(ClaimCommand.used, ObjectNotice.encode({ object: this.head.id }));
  }

  missing(start: number, end: number, options: FetchOptions): Promise<void> {
    this.#hasHoles = true;
    const { pieceBytesMin } = this.#cache.ports.limits;
    return this.demand(this.#ahead.widen({ start, end: Math.min(end, start + pieceBytesMin) }), options);
  }

  /** Requests the fetch of a range, and waits for its first byte. */
  async demand(range: AheadRange, options: FetchOptions): Promise<void> {
    await this.#cache.wait(this.#wish(range), options);
  }

  async damaged({ offset, start }: ObjectExtent, { signal }: FetchOptions): Promise<void> {
    const { link } = this.#cache;
    await link.request(
      ClaimCommand.damaged,
      DamageNotice.encode({ store: link.store, object: this.head.id, offset, start }),
      signal,
    );
  }

  #wish(range: AheadRange): Wish {
    const { pieceBytesMin, pieceBytesMax } = this.#cache.ports.limits;
    return { ...this.#asker, range: { ...range, object: this.head.id, pieceBytesMin, pieceBytesMax } };
  }
}
