/*
 * Compares objects with the digests of their origin while they are read.
 *
 * A reader of a whole object gets its last bytes only if the digest matches (P8). The readers of one member share the hashing, and the
 * server keeps the verdict, so later readers hash nothing.
 */
import { cancellable, type Cryptography } from "@holdfast/environment/internal";
import {
  type FetchOptions,
  type ObjectHead,
  type OpenObject,
  type RangeOptions,
} from "@holdfast/object-store/internal";
import { ClaimCommand, noteOf, ObjectNotice } from "@holdfast/on-demand/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import type { CacheLink } from "./cache-link.ts";
import { WrongDigestError } from "./failures.ts";

interface DigestCheck {
  readonly object: number;
  readonly digest: Uint8Array;
  readonly hash: ReturnType<NonNullable<Cryptography["sha256"]>>;
  hashedBytes: number;
  handlesCount: number;
  /** Set if the digest is wrong. Resolves when the server has discarded the object. */
  refutation?: Promise<unknown>;
}

/** True if an object has a digest that nobody has confirmed. */
export function isUnverified(head: ObjectHead): boolean {
  return head.attributes.sha256 !== undefined && !noteOf(head).isVerified;
}

/** The checks of one member in one cache. */
export class DigestChecks {
  readonly #link: CacheLink;
  readonly #cryptography: Cryptography;
  readonly #checks: Map<number, DigestCheck> = new Map();

  constructor(link: CacheLink, cryptography: Cryptography) {
    this.#link = link;
    this.#cryptography = cryptography;
  }

  /** Wraps `inner` so that its reads verify the digest, unless no check is needed. */
  guard(inner: OpenObject, head: ObjectHead): OpenObject {
    const check = this.#join(head);
    if (check === undefined) return inner;
    let readBytes = 0;
    let hasSeenEnd = false;
    let isClosed = false;
    const pass = async (
      offset: number,
      bytes: Uint8Array,
      { signal, onWait }: FetchOptions,
    ): Promise<void> => {
      this.#absorb(check, { offset, bytes, size: inner.size });
      readBytes += bytes.length;
      const isAtEnd = offset + bytes.length === inner.size;
      hasSeenEnd ||= isAtEnd;
      // Parallel reads finish out of order, so the hash may lag behind. Catch up only after a nearly whole read: reading just both ends
      // must not fetch everything.
      const isWholeRead =
        hasSeenEnd &&
        check.hashedBytes > 0 &&
        (isAtEnd ? readBytes > inner.size / 2 : readBytes >= inner.size);
      if (isWholeRead) await this.#catchUp(check, inner, { signal, onWait });
      if (check.refutation === undefined) return;
      await cancellable(check.refutation, signal, "the read");
      throw new WrongDigestError(inner.name);
    };
    const close = (): Promise<void> => {
      if (!isClosed) this.#leave(check);
      isClosed = true;
      return inner.close();
    };
    return {
      ...inner,
      async read(offset, into, options = {}) {
        const count = await inner.read(offset, into, options);
        await pass(Number(offset), into.subarray(0, count), options);
        return count;
      },
      async *stream(options: RangeOptions = {}) {
        let offset = Number(options.start ?? 0);
        for await (const chunk of inner.stream(options)) {
          await pass(offset, chunk, options);
          offset += chunk.length;
          yield chunk;
        }
      },
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  #join(head: ObjectHead): DigestCheck | undefined {
    const digest = head.attributes.sha256;
    const hash = isUnverified(head) ? this.#cryptography.sha256?.() : undefined;
    if (digest === undefined || hash === undefined) return undefined;
    const shared = this.#checks.get(head.id);
    // Bytes that were hashed and then evicted may come back different, so a late reader begins anew.
    const isCurrent = shared !== undefined && shared.hashedBytes <= head.filledBytes;
    const check = isCurrent ? shared : { object: head.id, digest, hash, hashedBytes: 0, handlesCount: 0 };
    check.handlesCount += 1;
    this.#checks.set(head.id, check);
    return check;
  }

  #leave(check: DigestCheck): void {
    check.handlesCount -= 1;
    if (check.handlesCount === 0 && this.#checks.get(check.object) === check)
      this.#checks.delete(check.object);
  }

  async #catchUp(check: DigestCheck, inner: OpenObject, options: FetchOptions): Promise<void> {
    let offset = check.hashedBytes;
    for await (const bytes of inner.stream({ ...options, start: offset })) {
      this.#absorb(check, { offset, bytes, size: inner.size });
      offset += bytes.length;
    }
  }

  #absorb(
    check: DigestCheck,
    { offset, bytes, size }: { readonly offset: number; readonly bytes: Uint8Array; readonly size: number },
  ): void {
    if (offset > check.hashedBytes || offset + bytes.length <= check.hashedBytes) return;
    check.hash.update(bytes.subarray(check.hashedBytes - offset));
    check.hashedBytes = offset + bytes.length;
    if (check.hashedBytes < size) return;
    const notice = ObjectNotice.encode({ object: check.object });
    if (equalBytes(check.hash.digest(), check.digest)) this.#link.notify(ClaimCommand.verified, notice);
    else check.refutation = this.#link.request(ClaimCommand.refuted, notice);
  }
}
