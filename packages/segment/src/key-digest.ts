/*
 * The digest of a segment's keys. It stands in the footer, and tells which keys a damaged data block held.
 *
 * Keys fall into buckets by the hash of the filter. A bucket has their number and the sum of a second hash. Without the keys of the sound
 * blocks, the numbers and sums of the lost keys remain. Some candidates are the lost keys of a bucket if both figures match. A wrong choice
 * matches once in 2^32 tries, as a wrong block does its checksum. The filter alone proves nothing: one absent key in a hundred passes it.
 */
import { KEY_BYTES } from "@holdfast/wire-format/stable";
import type { KeyProbe } from "./key-probe.ts";

const BUCKET_COUNT = 128;

/** The number of keys modulo 2^16, and their sum modulo 2^32. */
const BUCKET_BYTES = 6;

/** Bytes of a digest. */
export const KEY_DIGEST_BYTES: number = BUCKET_COUNT * BUCKET_BYTES;

/** Choices that are tried in one bucket. It bounds the time, and the chance of a wrong match. */
const CHOICES_MAX = 4096;

/** Both hashes of a key. */
export interface KeyHashes {
  readonly hash: number;
  readonly summand: number;
}

/** Numbers and sums of a set of keys. */
export class KeyDigest {
  readonly bytes: Uint8Array = new Uint8Array(KEY_DIGEST_BYTES);
  readonly #view: DataView = new DataView(this.bytes.buffer);

  /** @param stored - Copied. */
  constructor(stored?: Uint8Array) {
    if (stored !== undefined) this.bytes.set(stored);
  }

  /** Adds a key with `step` 1, and takes it out with −1. */
  change(hash: number, summand: number, step: 1 | -1): void {
    const at = bucketOf(hash) * BUCKET_BYTES;
    this.#view.setUint16(at, this.#view.getUint16(at, true) + step, true);
    this.#view.setUint32(at + 2, this.#view.getUint32(at + 2, true) + step * summand, true);
  }

  /** The number of keys in the bucket of this hash. */
  countAt(hash: number): number {
    return this.#view.getUint16(bucketOf(hash) * BUCKET_BYTES, true);
  }

  /** Those of the distinct candidates that make up whole buckets. */
  match<Candidate extends KeyHashes>(candidates: Iterable<Candidate>): readonly Candidate[] {
    const buckets: Candidate[][] = Array.from({ length: BUCKET_COUNT }, () => []);
    for (const candidate of candidates) buckets[bucketOf(candidate.hash)]?.push(candidate);
    return buckets.flatMap((own, bucket) =>
      choose(own, { count: this.countAt(bucket), sum: this.#view.getInt32(bucket * BUCKET_BYTES + 2, true) }),
    );
  }
}

/** The bucket of a key with this hash. */
export function bucketOf(hash: number): number {
  return hash % BUCKET_COUNT;
}

/** Both hashes of the key in a probe. */
export function hashesOf({ hash, view, tailLength }: KeyProbe): KeyHashes {
  return { hash, summand: summandOf(view, 0, view, KEY_BYTES, tailLength) };
}

/** The second hash, with the rounds and the finish of XXH32. It differs in kind from `hashKey`, so that no two keys collide in both. */
export function summandOf(
  view: DataView,
  offset: number,
  tails: DataView,
  tailOffset: number,
  tailLength: number,
): number {
  let hash = tailLength;
  for (let at = 0; at < KEY_BYTES; at += 4) hash = round(hash, view.getInt32(offset + at));
  let at = 0;
  for (; at + 4 <= tailLength; at += 4) hash = round(hash, tails.getInt32(tailOffset + at));
  for (; at < tailLength; at += 1) hash = round(hash, tails.getUint8(tailOffset + at));
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca77);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae3d);
  return hash ^ (hash >>> 16);
}

function round(hash: number, word: number): number {
  const sum = (hash + Math.imul(word, 0x85ebca77)) | 0;
  return Math.imul((sum << 13) | (sum >>> 19), 0x9e3779b1);
}

interface Wanted {
  readonly count: number;
  readonly sum: number;
}

/** So many candidates with this sum; none if no such choice is found. */
function choose<C extends KeyHashes>(candidates: readonly C[], { count, sum }: Wanted): readonly C[] {
  const surplus = candidates.length - count;
  if (surplus < 0) return [];
  if (count <= surplus) return search(candidates, { count, sum }) ?? [];
  const total = candidates.reduce((partial, { summand }) => (partial + summand) | 0, 0);
  const others = search(candidates, { count: surplus, sum: (total - sum) | 0 });
  return others === undefined ? [] : candidates.filter((candidate) => !others.includes(candidate));
}

function search<C extends KeyHashes>(candidates: readonly C[], wanted: Wanted): C[] | undefined {
  let triesLeft = CHOICES_MAX;
  const from = (first: number, { count, sum }: Wanted): C[] | undefined => {
    if (count === 0) {
      triesLeft -= 1;
      return sum === 0 ? [] : undefined;
    }
    for (let index = first; index + count <= candidates.length; index += 1) {
      const candidate = candidates[index];
      if (candidate === undefined || triesLeft === 0) break;
      const rest = from(index + 1, { count: count - 1, sum: (sum - candidate.summand) | 0 });
      if (rest !== undefined) return [candidate, ...rest];
    }
    return undefined;
  };
  return from(0, wanted);
}
