/*
 * The errors of an item store. After a "fenced" error or a failed journal write the store is unusable: every later call fails with the same
 * error.
 */
import {
  errorClass,
  type ErrorClass,
  type ErrorOf,
  firstCause,
  HoldfastError,
  isError,
  pathOperand,
  suggestedCommand,
} from "@holdfast/environment/internal";
import { lostItemsText, lostRowsOf } from "./lost-items.ts";
import { LIFETIME_BYTES, LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { ITEM_VALUE_BYTES_MAX } from "../types/operation.ts";

/** A key is empty or longer than the limit. */
export class KeyTooLongError extends HoldfastError<
  "ERR_HOLDFAST_KEY_TOO_LONG",
  { readonly lengthBytes: number; readonly maxBytes: number }
> {
  static override readonly name: string = "KeyTooLongError";

  /** @param argument - The name of the argument that held the key. */
  constructor(lengthBytes: number, maxBytes: number, argument: string = "key") {
    const subject = argument === "key" ? "this one" : `"${argument}"`;
    super(
      "ERR_HOLDFAST_KEY_TOO_LONG",
      "usage",
      `a key must have 1 to ${maxBytes} bytes, but ${subject} ${lengthBytes === 0 ? "is empty" : `has ${lengthBytes}`}`,
      { lengthBytes, maxBytes },
    );
  }
}

/** A value is longer than the limit. */
export class ValueTooLongError extends HoldfastError<
  "ERR_HOLDFAST_VALUE_TOO_LONG",
  { readonly lengthBytes: number; readonly maxBytes: number }
> {
  static override readonly name: string = "ValueTooLongError";

  /** @param field - The field at which encoding stopped. `lengthBytes` is then the length up to that field. */
  constructor(lengthBytes: number, maxBytes: number, field?: string) {
    const remedy = largerVolumeFor(lengthBytes, maxBytes);
    const length = field === undefined ? `${lengthBytes}${remedy}` : `${lengthBytes} or more up to ${field}`;
    const isVolumeSmall = remedy !== "";
    super(
      "ERR_HOLDFAST_VALUE_TOO_LONG",
      "usage",
      `a value has at most ${maxBytes} bytes${isVolumeSmall ? " on this volume" : ""}, this one has ${length}`,
      { lengthBytes, maxBytes },
    );
  }
}

/** A hint for the end of the message if a larger volume would accept the value; otherwise empty. */
function largerVolumeFor(lengthBytes: number, maxBytes: number): string {
  if (maxBytes > ITEM_VALUE_BYTES_MAX)
    return lengthBytes <= LONG_VALUE_BYTES_MAX ? ": volumes of 160 MiB or more take values of 16 MiB" : "";
  return lengthBytes <= ITEM_VALUE_BYTES_MAX && maxBytes < ITEM_VALUE_BYTES_MAX - LIFETIME_BYTES
    ? ": volumes of 256 MiB or more take values of 1 MiB"
    : "";
}

/** A transaction does not fit into one journal entry, or exceeds the limit of pending calls, so it cannot be committed atomically. */
export class TransactionTooLargeError extends HoldfastError<
  "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
  { readonly lengthBytes: number; readonly maxBytes: number; readonly callsMax?: number }
> {
  static override readonly name: string = "TransactionTooLargeError";

  constructor(lengthBytes: number, maxBytes: number, callsMax?: number) {
    super(
      "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
      "usage",
      callsMax === undefined
        ? `a transaction takes at most ${maxBytes} bytes of journal, this one takes ${lengthBytes} or more: split it`
        : `this transaction counts as more than the ${callsMax} calls that may be pending with this size of the JavaScript heap: split it`,
      { lengthBytes, maxBytes, ...(callsMax !== undefined && { callsMax }) },
    );
  }
}

/** The queue of transactions that wait for the journal is full, or the pending calls have reached their limit. */
export class CommitQueueFullError extends HoldfastError<
  "ERR_HOLDFAST_COMMIT_QUEUE_FULL",
  { readonly queuedBytes: number; readonly maxBytes: number; readonly callsMax?: number }
> {
  static override readonly name: string = "CommitQueueFullError";

  constructor(queuedBytes: number, maxBytes: number, callsMax?: number) {
    super(
      "ERR_HOLDFAST_COMMIT_QUEUE_FULL",
      "retry",
      callsMax === undefined
        ? `${queuedBytes} bytes of transactions are waiting for the journal, but at most ${maxBytes} are allowed`
        : `at most ${callsMax} calls may be pending with this size of the JavaScript heap, and some count several times: await calls before you make more`,
      { queuedBytes, maxBytes, ...(callsMax !== undefined && { callsMax }) },
    );
  }
}

/** An optimistic transaction conflicted with other writes in every attempt. It wrote nothing. */
export interface ConflictError extends ErrorOf<"ERR_HOLDFAST_CONFLICT", { attempts: number }> {}
export const ConflictError: ErrorClass<ConflictError> = errorClass(
  { name: "ConflictError", code: "ERR_HOLDFAST_CONFLICT", category: "conflict" },
  ({ attempts }) => `the transaction conflicted with other writes in each of ${attempts} attempts`,
);

/** The volume reused space that held old items which a long scan still needed. */
export interface ScanExpiredError extends ErrorOf<"ERR_HOLDFAST_SCAN_EXPIRED"> {}
export const ScanExpiredError: ErrorClass<ScanExpiredError> = errorClass(
  { name: "ScanExpiredError", code: "ERR_HOLDFAST_SCAN_EXPIRED", category: "retry" },
  () =>
    "the volume needed the space of items that were replaced since this scan began: scan again, scan a snapshot, or grow the volume",
);

/** A journal write failed, and the outcome of its transactions is unknown. The store accepts no further calls. */
export interface JournalWriteError extends ErrorOf<
  "ERR_HOLDFAST_JOURNAL_WRITE",
  { epoch: bigint; block: bigint }
> {}
export const JournalWriteError: ErrorClass<JournalWriteError> = errorClass(
  { name: "JournalWriteError", code: "ERR_HOLDFAST_JOURNAL_WRITE", category: "io" },
  ({ epoch, block }, options) =>
    `writing the journal failed at block ${block} in epoch ${epoch}${firstCause(options?.cause)}; the outcome of that commit is unknown: read the keys to find out`,
);

/** A write was under way, and this process could not find out whether it took effect. */
export class OutcomeUnknownError extends HoldfastError<
  "ERR_HOLDFAST_OUTCOME_UNKNOWN",
  { readonly term: bigint }
> {
  static override readonly name: string = "OutcomeUnknownError";

  constructor(term: bigint, options?: ErrorOptions, what: string = `sent to the server of term ${term}`) {
    super(
      "ERR_HOLDFAST_OUTCOME_UNKNOWN",
      "io",
      `a write was ${what}, and its outcome is unknown${firstCause(options?.cause)}: read the keys to find out`,
      { term },
      options,
    );
  }
}

/** Acknowledged entries in this member's journal were overwritten. The store has ended. */
export interface JournalLostError extends ErrorOf<
  "ERR_HOLDFAST_JOURNAL_LOST",
  { epoch: bigint; block: bigint }
> {}
export const JournalLostError: ErrorClass<JournalLostError> = errorClass(
  { name: "JournalLostError", code: "ERR_HOLDFAST_JOURNAL_LOST", category: "corruption" },
  ({ block }) =>
    `block ${block} no longer holds the journal data that this process wrote: another state of the volume was copied over it; stop every process on it and find out who did that`,
);

/** An acknowledged journal entry is damaged: a later entry proves that it was once complete. */
export class JournalDamagedError extends HoldfastError<
  "ERR_HOLDFAST_JOURNAL_DAMAGED",
  { readonly epoch: bigint; readonly block: bigint }
> {
  static override readonly name: string = "JournalDamagedError";

  /** The message without the remedy. */
  readonly reason: string;

  /** @param url - The volume, for the command that the message suggests. */
  constructor(what: string, epoch: bigint, block: bigint, url: string = "URL") {
    const reason = `the journal is damaged: ${what}`;
    const command = suggestedCommand(["holdfast", "repair", pathOperand(url)]);
    super(
      "ERR_HOLDFAST_JOURNAL_DAMAGED",
      "corruption",
      `${reason}; run "${command}", which gives up the lost writes and lists them (with --dry-run it only lists them)`,
      { epoch, block },
    );
    this.reason = reason;
  }
}

/** A read needs a damaged part of a segment that the newest manifest lists. */
export interface ManifestDamagedError extends ErrorOf<"ERR_HOLDFAST_MANIFEST_DAMAGED", { version: bigint }> {}
export const ManifestDamagedError: ErrorClass<ManifestDamagedError> = errorClass(
  { name: "ManifestDamagedError", code: "ERR_HOLDFAST_MANIFEST_DAMAGED", category: "corruption" },
  (_, options) =>
    `the volume is damaged${damageText(options?.cause)}; "holdfast repair --dry-run" lists what is lost, and "holdfast repair" gives it up`,
);

/** The free extents for new segments are too small for one item, or a flush would need too many of them. Freeing space resolves this. */
export interface SpaceFragmentedError extends ErrorOf<
  "ERR_HOLDFAST_SPACE_FRAGMENTED",
  { lengthBlocks: number; wantedBlocks: number }
> {}
export const SpaceFragmentedError: ErrorClass<SpaceFragmentedError> = errorClass(
  { name: "SpaceFragmentedError", code: "ERR_HOLDFAST_SPACE_FRAGMENTED", category: "retry" },
  ({ lengthBlocks, wantedBlocks }) =>
    `${wantedBlocks} blocks are needed, but only ${lengthBlocks} consecutive blocks are free: delete data, or release quarantined space`,
);

/** A call was made after the store was closed. */
export interface StoreClosedError extends ErrorOf<"ERR_HOLDFAST_STORE_CLOSED"> {}
export const StoreClosedError: ErrorClass<StoreClosedError> = errorClass(
  { name: "StoreClosedError", code: "ERR_HOLDFAST_STORE_CLOSED", category: "usage" },
  () => "the item store is closed",
);

function damageText(cause: unknown): string {
  const items = lostRowsOf(cause)?.items;
  const keys = items === undefined ? "" : `, which concerns ${lostItemsText(items)}`;
  return isError(cause) ? `: ${cause.message}${keys}` : "";
}
