/*
 * Counts the writes of a batch or a transaction while they are encoded, so that input far beyond the limit is refused before it fills
 * the memory. The count is a lower bound, and its limit is that of all volumes. The commit makes the exact check.
 */
import { isBytes, wrongType } from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { KEY_BYTES, KEY_BYTES_MAX } from "@holdfast/wire-format/internal";
import { TransactionTooLargeError } from "../errors/store-errors.ts";
import {
  ENTRY_MARGIN_BYTES,
  JOURNAL_ENTRY_BYTES_MAX,
  JOURNAL_ITEM_BYTES,
} from "../journal/journal-format.ts";
import { pendingCalls, WEIGHTS } from "../metering/pending-calls.ts";

/** A write with an encoded value. Its fields may be unchecked. */
interface EncodedWrite {
  readonly key?: unknown;
  readonly value?: unknown;
}

/** The size of the writes that one batch or one attempt of a transaction holds. */
export class WriteSize {
  #bytes = 0;
  #refusal: TransactionTooLargeError | undefined;

  /** @throws {@link TransactionTooLargeError} beyond the limit, and in each later call. */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > JOURNAL_ENTRY_BYTES_MAX) this.#refusal ??= farTooLarge(this.#bytes);
    this.check();
  }

  remove(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** @throws {@link TransactionTooLargeError} if a write was refused. The others must not commit without it. */
  check(): void {
    if (this.#refusal !== undefined) throw this.#refusal;
  }
}

/** A lower bound of a write's bytes in the journal. An overlong key or value counts only up to its limit, so it gets its own error. */
export function leastWriteBytes({ key, value }: EncodedWrite): number {
  const tailBytes = Math.max(0, Math.min(lengthOf(key), KEY_BYTES_MAX) - KEY_BYTES);
  return JOURNAL_ITEM_BYTES + tailBytes + Math.min(lengthOf(value), LONG_VALUE_BYTES_MAX);
}

/** Encodes the argument `changes` of a batch. @throws {@link TransactionTooLargeError} as soon as no volume could take them, or if they are too many. */
export function encodeChanges<Given, Encoded extends EncodedWrite>(
  changes: readonly Given[],
  encode: (change: Given, index: number) => Encoded,
): Encoded[] {
  if (!Array.isArray(changes)) throw wrongType("changes", "an array", changes);
  const size = new WriteSize();
  // The fixed part of all changes counts first, because short changes take far more memory than journal.
  size.add(changes.length * JOURNAL_ITEM_BYTES);
  const tooMany = pendingCalls.tooLarge(changes.length * WEIGHTS.change);
  if (tooMany !== undefined) throw tooMany;
  // Unlike `map`, `Array.from` does not skip the holes of a sparse array.
  return Array.from(changes, (change: Given, index) => {
    const encoded = encode(change, index);
    size.add(leastWriteBytes(encoded) - JOURNAL_ITEM_BYTES);
    return encoded;
  });
}

/** The error for writes that were counted only until they exceeded the limit of all volumes. */
export function farTooLarge(leastBytes: number): TransactionTooLargeError {
  return new TransactionTooLargeError(leastBytes, JOURNAL_ENTRY_BYTES_MAX - ENTRY_MARGIN_BYTES);
}

function lengthOf(bytes: unknown): number {
  return typeof bytes === "string" || isBytes(bytes) ? bytes.length : 0;
}
