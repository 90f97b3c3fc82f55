/* The keys of the objects tree: one byte for the section, big-endian words of 8 bytes, then perhaps text (docs/internals/formats/objects.md). */

/** The first byte of a key. */
export const ObjectSection = {
  totals: 0,
  counts: 1,
  store: 2,
  droppedStore: 3,
  draft: 4,
  dropped: 5,
  chunk: 6,
  use: 7,
  name: 8,
  object: 9,
  missing: 10,
} as const;

/** Bytes of a name that one key holds. The rest of a longer name is in a further table. */
export const NAME_PART_BYTES = 176;

const WORD_BYTES = 8;

// A view of each new key would cost more than the search for it.
const wordBytes = new Uint8Array(WORD_BYTES);
const wordView = new DataView(wordBytes.buffer);

/** Builds and reads keys. */
export const ObjectKey = {
  /** The key of these words and this text. */
  of(section: number, words: readonly (number | bigint)[] = [], text: ArrayLike<number> = []): Uint8Array {
    const key = new Uint8Array(1 + WORD_BYTES * words.length + text.length);
    key[0] = section;
    words.forEach((word, index) => {
      wordView.setBigUint64(0, BigInt(word));
      key.set(wordBytes, 1 + WORD_BYTES * index);
    });
    key.set(text, key.length - text.length);
    return key;
  },

  /** One word of a key. @throws RangeError when the key is too short. */
  word(key: Uint8Array, index: number): bigint {
    return new DataView(key.buffer, key.byteOffset, key.length).getBigUint64(1 + WORD_BYTES * index);
  },

  /** The bytes behind the first `wordCount` words. */
  text(key: Uint8Array, wordCount: number): Uint8Array {
    return key.subarray(1 + WORD_BYTES * wordCount);
  },
} as const;
