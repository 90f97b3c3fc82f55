/*
 * The value that `compareAndSet` expects. One value has many forms in bytes: JSON may have different whitespace or another order of fields,
 * a codec may read older forms, and one that encrypts never writes the same bytes twice. So bytes that differ are compared by what they
 * decode to.
 */
import { copyBytes, ownBytes } from "@holdfast/environment/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { type Codec, encodeWith } from "./codecs.ts";
import { type Likeness, likenessOf } from "./same-value.ts";

/** The calls of a store that compares only bytes, for one key and one new value. */
export interface ByteSwap {
  readonly get: () => Promise<Uint8Array | undefined>;
  readonly swap: (expected: Uint8Array) => Promise<boolean>;
}

/** An expected value of `compareAndSet`. */
export interface Expected {
  /** True if these bytes hold the expected value; undefined stands for a missing item. @throws TypeError if that cannot be told. */
  isMetBy(stored: Uint8Array | undefined): boolean;
  /** Swaps if the item holds the expected value. */
  swapIn(store: ByteSwap): Promise<boolean>;
}

/** Wraps the expected value of `compareAndSet`; undefined means that the item must be missing. */
export function expectationOf<T>(codec: Codec<T>, expected: T | undefined): Expected | undefined {
  if (expected === undefined) return undefined;
  try {
    return new Expectation(codec, encodeWith(codec, expected));
  } catch (refusal) {
    return new UnwritableExpectation(codec, { expected, refusal });
  }
}

/** An expected value. It is kept in bytes, so the caller may change its object after the call. */
export class Expectation<T> implements Expected {
  readonly #codec: Codec<T>;
  readonly #bytes: Uint8Array;

  constructor(codec: Codec<T>, encoded: string | Uint8Array) {
    this.#codec = codec;
    this.#bytes = ownBytes("expected", encoded);
  }

  isMetBy(stored: Uint8Array | undefined): boolean {
    if (stored === undefined) return false;
    if (equalBytes(stored, this.#bytes)) return true;
    const likeness = this.#likenessOf(stored);
    if (likeness === "same" || likeness === "different") return likeness === "same";
    // With a deterministic codec, different bytes mean different values, even if the instances do not show the
    // difference.
    if (equalBytes(this.#rewritten(this.#bytes), this.#bytes)) return false;
    if (likeness === "alike") return true;
    throw new TypeError(
      "expected cannot be compared: its bytes vary, and it holds an instance that hides its state; give the class a method toJSON, or use a transaction",
    );
  }

  /** Retries while the stored bytes differ from the tried ones, but decode to the expected value. */
  async swapIn({ get, swap }: ByteSwap): Promise<boolean> {
    for (let bytes: Uint8Array | undefined = this.#bytes; !(await swap(bytes));) {
      bytes = await get();
      if (bytes === undefined || !this.isMetBy(bytes)) return false;
    }
    return true;
  }

  /**
   * Re-encodes the stored value before comparing. The expected value went through the codec too, which may normalize
   * it, as JSON does with a Date.
   */
  #likenessOf(stored: Uint8Array): Likeness {
    let found: T, wanted: T;
    try {
      const rewritten = this.#rewritten(stored);
      if (equalBytes(rewritten, this.#bytes)) return "same";
      [found, wanted] = [this.#decode(rewritten), this.#decode(this.#bytes)];
    } catch {
      // A value that the codec cannot decode or encode differs from the expected one, which it has just encoded.
      return "different";
    }
    return likenessOf(found, wanted);
  }

  #rewritten(bytes: Uint8Array): Uint8Array {
    return ownBytes("the result of encode", this.#codec.encode(this.#decode(bytes)));
  }

  #decode(bytes: Uint8Array): T {
    return this.#codec.decode(this.#codec.isBorrowing === true ? bytes : copyBytes(bytes));
  }
}

/**
 * An expected value that its codec cannot encode, but may have decoded, such as JSON with a number that became Infinity or with very
 * deep nesting. Unless the item holds that value, the caller gets the encoding error.
 */
class UnwritableExpectation<T> implements Expected {
  readonly #codec: Codec<T>;
  readonly #given: { readonly expected: T; readonly refusal: unknown };

  constructor(codec: Codec<T>, given: { readonly expected: T; readonly refusal: unknown }) {
    this.#codec = codec;
    this.#given = given;
  }

  isMetBy(stored: Uint8Array | undefined): true {
    if (stored === undefined || !this.#isIn(stored)) throw this.#given.refusal;
    return true;
  }

  async swapIn({ get, swap }: ByteSwap): Promise<boolean> {
    for (;;) {
      const bytes = await get();
      if (this.isMetBy(bytes) && bytes !== undefined && (await swap(bytes))) return true;
    }
  }

  #isIn(stored: Uint8Array): boolean {
    try {
      return likenessOf(this.#codec.decode(copyBytes(stored)), this.#given.expected) === "same";
    } catch {
      // Bytes that the codec cannot decode do not hold the expected value.
      return false;
    }
  }
}
