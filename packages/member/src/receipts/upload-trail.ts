/*
 * The progress of one put or append, from which the process's next member can resume it (docs/internals/protocols/recovery.md).
 */
import type { Cancel, Digest } from "@holdfast/environment";
import { chunksOfSource, type ObjectSource } from "@holdfast/object-store/internal";
import type { Receipts } from "./receipts.ts";

/** Gives the bytes of an upload from an offset on. */
export type SourceFrom = (offset: number) => Promise<ObjectSource>;

/** A `publish` that was sent and has no answer. */
export interface Unanswered {
  readonly rid: bigint;
  readonly operation: bigint;
  readonly version: string;
}

/** The state of one upload across memberships. Its creator calls {@link end}; only the members change its fields. */
export class UploadTrail {
  /** Set if the source can be read only once. Called with the number of bytes that the source no longer has to buffer. */
  readonly onRecorded: ((recordedBytes: number) => void) | undefined;
  /** The draft to resume; 0 if the next member must start again. */
  draft = 0;
  /** Bytes that the digest and `onProgress` have seen. */
  seenBytes = 0;
  digest?: Digest | undefined;
  /** The result of the digest, which can be taken only once. */
  sha256?: Uint8Array | undefined;
  unanswered: Unanswered | undefined;
  /** Why the draft was abandoned. The upload cannot go on then. */
  failure: { readonly error: unknown } | undefined;
  readonly #receipts: Receipts;
  readonly #holds: Map<bigint, Cancel> = new Map();

  constructor(receipts: Receipts, onRecorded?: (recordedBytes: number) => void) {
    this.#receipts = receipts;
    this.onRecorded = onRecorded;
  }

  /** The source for one call of `put` or `append`. */
  attempt(from: SourceFrom): TrailedSource {
    return new TrailedSource(this, from);
  }

  /** Notes that the member `rid` continues the upload. Returns the former members that may have the draft, the newest first. */
  enter(rid: bigint): readonly bigint[] {
    this.#holds.getOrInsertComputed(rid, () => this.#receipts.hold(rid));
    return [...this.#holds.keys()].filter((other) => other !== rid).toReversed();
  }

  /** Releases the upload's holds on the receipts of these members. */
  release(rids: readonly bigint[]): void {
    for (const rid of rids) {
      this.#holds.get(rid)?.();
      this.#holds.delete(rid);
    }
  }

  /** Releases all holds. Call it after the last attempt. */
  end(): void {
    this.release([...this.#holds.keys()]);
  }
}

/** A source that carries the upload's progress, so that a member's store can resume. Any other store reads it from the beginning. */
export class TrailedSource implements AsyncIterable<Uint8Array | string> {
  readonly trail: UploadTrail;
  readonly from: SourceFrom;

  constructor(trail: UploadTrail, from: SourceFrom) {
    this.trail = trail;
    this.from = from;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array | string, void, void> {
    yield* chunksOfSource(await this.from(0));
  }
}
