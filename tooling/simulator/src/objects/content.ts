/*
 * The bytes of simulated objects. Each write has a tag, and its bytes follow from the tag and the offset. So a judge needs no copy of
 * them, and bytes of another write or from another offset never pass.
 */

/** The bytes of one put, one append, or one version at the origin. */
export interface Content {
  /** Unique in a run. The first four bytes hold it. */
  readonly tag: number;
  readonly size: number;
}

/** Bytes of the tag, and so the least size. */
export const TAG_BYTES = 4;

/** Odd, so no word occurs twice in one content. */
const STRIDE = 0x9e37_79b1;

/** The range `start..end` of a content. */
export function generateBytes({ tag, size }: Content, start: number = 0, end: number = size): Uint8Array {
  const first = start >>> 2;
  const words = new Int32Array(Math.ceil(end / 4) - first);
  for (let index = 0; index < words.length; index++) words[index] = tag + Math.imul(first + index, STRIDE);
  return new Uint8Array(words.buffer, start % 4, end - start);
}

/** The tag of the content that begins at `offset`. */
export function tagAt(bytes: Uint8Array, offset: number): number {
  const word = new Int32Array(1);
  new Uint8Array(word.buffer).set(bytes.subarray(offset, offset + TAG_BYTES));
  return word[0] ?? 0;
}

/** True if `bytes` are exactly the range `start..end` of a content. */
export function isRangeOf(
  bytes: Uint8Array,
  content: Content,
  { start = 0, end = content.size }: Partial<ByteRange> = {},
): boolean {
  return Buffer.compare(bytes, generateBytes(content, start, end)) === 0;
}

/** `end` is exclusive. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}
